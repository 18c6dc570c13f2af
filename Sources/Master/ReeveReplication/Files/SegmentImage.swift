/// The bytes of a segment, and the frames in them.
struct SegmentImage {
  let header: SegmentHeader
  let seed: UInt32
  private let bytes: [UInt8]

  init(_ bytes: [UInt8]) throws(SegmentHeader.Flaw) {
    (header, seed) = try SegmentHeader.read(bytes)
    self.bytes = bytes
  }

  /// The length of the file. It can differ from the capacity in the header.
  var count: Int { bytes.count }

  /// The frame at `offset`. `nil`: there is no valid one with this position.
  func frame(at offset: Int, position: UInt64) -> Frame? {
    bytes.withUnsafeBytes { Frame(in: $0, at: offset, positions: position...position, seed: seed) }
  }

  /// The frame at `offset` with this position. If it is damaged, returns the next valid one with a position
  /// up to `last`.
  func frame(
    at offset: Int,
    position: UInt64,
    steppingOverThrough last: UInt64
  ) -> (offset: Int, frame: Frame)? {
    if let frame = frame(at: offset, position: position) { return (offset, frame) }
    return frame(behind: offset, after: position, through: last)
  }

  /// The next valid frame after `offset` with a position after `position` and up to `last`.
  func frame(
    behind offset: Int,
    after position: UInt64,
    through last: UInt64 = .max
  ) -> (offset: Int, frame: Frame)? {
    guard position < last else { return nil }
    // The range is limited to the positions that could fit into the segment. Random bytes are therefore
    // rarely mistaken for a frame.
    let positions = position + 1...min(last, position + 1 + UInt64(bytes.count / Frame.headerBytes))
    return bytes.withUnsafeBytes { bytes in
      var candidate = offset + Frame.alignment
      while candidate < bytes.count {
        if let frame = Frame(in: bytes, at: candidate, positions: positions, seed: seed) {
          return (candidate, frame)
        }
        candidate += Frame.alignment
      }
      return nil
    }
  }

  /// The offset of the last byte that isn't zero. `nil`: there is none from `offset` on.
  func lastWritten(from offset: Int) -> Int? {
    guard offset < bytes.count else { return nil }
    return bytes.withUnsafeBytes { bytes in
      var end = bytes.count
      while end - 8 >= offset, bytes.loadUnaligned(fromByteOffset: end - 8, as: UInt64.self) == 0 { end -= 8 }
      while end > offset, bytes[end - 1] == 0 { end -= 1 }
      return end > offset ? end - 1 : nil
    }
  }

  /// The payload of `frame`.
  /// - Returns: `nil` if its valid bytes can't be decompressed.
  func payload(of frame: Frame, compressor: ChunkCompressor) -> [UInt8]? {
    frame.payload(in: bytes, compressor)
  }
}
