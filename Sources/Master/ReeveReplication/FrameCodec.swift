/// Encodes payloads as frames outside of files. Each is compressed, and has a position and a checksum.
package final class FrameCodec {
  private let compressor: ChunkCompressor
  private let seed: UInt32

  /// - Parameter cluster: The ID of the cluster. Frames of other clusters are invalid.
  package init(cluster: UInt128) {
    compressor = ChunkCompressor()
    seed = withUnsafeBytes(of: cluster.littleEndian) { CRC32C.checksum($0) }
  }

  /// - Throws: `JournalError` if the payload is too large for a frame.
  package func encode(_ payload: [UInt8], position: UInt64) throws -> [UInt8] {
    var writer = FrameWriter(compressor: compressor)
    try writer.load(payload)
    writer.stamp(position: position, seed: seed)
    return writer.frame
  }

  /// - Returns: `nil` if the frame is damaged or has another position.
  package func decode(_ frame: [UInt8], position: UInt64) -> [UInt8]? {
    frame.withUnsafeBytes { Frame(in: $0, at: 0, positions: position...position, seed: seed) }
      .flatMap { $0.payload(in: frame, compressor) }
  }
}
