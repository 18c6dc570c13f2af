import Crypto
import Glibc
import NIOCore
import NIOPosix

/// An open file that several parts of a transfer read or write at once.
final class TransferFile: Sendable {
  /// The bytes that each part keeps in memory. They fit into the cache of a processor.
  static let chunkBytes: Int64 = 256 << 10

  private let path: String
  private let descriptor: Int32

  init(_ path: String, flags: Int32) throws {
    self.path = path
    descriptor = open(path, flags | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw failure("open") }
  }

  deinit { if descriptor >= 0 { close(descriptor) } }

  private func failure(_ verb: String, code: Int32 = errno) -> CloudError {
    CloudError(.localFile, "can't \(verb) \(path): \(String(cString: strerror(code)))")
  }

  func size() throws -> Int64 {
    var status = stat()
    guard fstat(descriptor, &status) == 0 else { throw failure("read") }
    guard status.st_mode & S_IFMT == S_IFREG else {
      throw CloudError(.localFile, "\(path) isn't a regular file")
    }
    return Int64(status.st_size)
  }

  /// Removes up to one chunk from the start of `range`, and returns its bytes.
  func readChunk(from range: inout Range<Int64>) throws -> ByteBuffer {
    let offset = range.lowerBound
    let byteCount = Int(min(Int64(range.count), Self.chunkBytes))
    var buffer = ByteBuffer()
    let count = try buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: byteCount) { room in
      let count = pread(descriptor, room.baseAddress, byteCount, off_t(offset))
      guard count >= 0 else { throw failure("read") }
      guard count > 0 else { throw CloudError(.localFile, "\(path) has shrunk while it was read") }
      return count
    }
    range = range.dropFirst(count)
    return buffer
  }

  func digest(of range: Range<Int64>) throws -> SHA256Digest {
    var remainingRange = range
    var hash = SHA256()
    while !remainingRange.isEmpty {
      try Task.checkCancellation()
      try readChunk(from: &remainingRange).withUnsafeReadableBytes { hash.update(bufferPointer: $0) }
    }
    return hash.finalize()
  }

  func write(_ bytes: UnsafeRawBufferPointer, at offset: Int64) throws {
    var writtenBytes = 0
    while writtenBytes < bytes.count {
      let count = pwrite(
        descriptor,
        bytes.baseAddress?.advanced(by: writtenBytes),
        bytes.count - writtenBytes,
        off_t(offset) + writtenBytes
      )
      guard count > 0 else { throw failure("write") }
      writtenBytes += count
    }
  }
}

/// A range of a file as the body of a request.
struct UploadBody: AsyncSequence, AsyncIteratorProtocol, Sendable {
  let file: TransferFile
  var range: Range<Int64>

  func makeAsyncIterator() -> UploadBody { self }

  @concurrent mutating func next() async throws -> ByteBuffer? {
    guard !range.isEmpty else { return nil }
    // The HTTP client calls this on the shared threads, which a slow disk must not block.
    let (chunk, remainingRange) = try await NIOThreadPool.singleton.runIfActive { [self] in
      var remainingRange = range
      return (try file.readChunk(from: &remainingRange), remainingRange)
    }
    range = remainingRange
    return chunk
  }
}
