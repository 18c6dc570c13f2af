import CZstd

/// Compresses and decompresses data with zstd. The contexts take about 100 KiB each, so they are reused.
final class ChunkCompressor {
  /// The fastest regular level of zstd, because each write to the journal waits for the compression.
  private static let compressionLevel: Int32 = 1

  private let compressionContext: OpaquePointer
  private let decompressionContext: OpaquePointer

  init() {
    guard let packing = ZSTD_createCCtx(), let unpacking = ZSTD_createDCtx() else {
      fatalError("zstd could not allocate its contexts: the process is out of memory")
    }
    self.compressionContext = packing
    self.decompressionContext = unpacking
    ZSTD_CCtx_setParameter(packing, ZSTD_c_compressionLevel, Self.compressionLevel)
  }

  deinit {
    ZSTD_freeCCtx(compressionContext)
    ZSTD_freeDCtx(decompressionContext)
  }

  /// Compresses `source` to the beginning of `target`.
  /// - Returns: The compressed length, or `nil` if it doesn't fit.
  func pack(_ source: UnsafeRawBufferPointer, into target: UnsafeMutableRawBufferPointer) -> Int? {
    let length = ZSTD_compress2(
      compressionContext,
      target.baseAddress,
      target.count,
      source.baseAddress,
      source.count
    )
    return ZSTD_isError(length) == 0 ? length : nil
  }

  /// Decompresses `source`.
  /// - Returns: `nil` if the result doesn't have exactly `length` bytes.
  func unpack(_ source: UnsafeRawBufferPointer, length: Int) -> [UInt8]? {
    let bytes = [UInt8](unsafeUninitializedCapacity: length) { target, count in
      let unpacked = ZSTD_decompressDCtx(
        decompressionContext,
        target.baseAddress,
        length,
        source.baseAddress,
        source.count
      )
      count = ZSTD_isError(unpacked) == 0 ? unpacked : 0
    }
    return bytes.count == length ? bytes : nil
  }
}
