/// Finds the beginning of a stream's last lines. It reads backwards, so that long output costs no more.
package struct LineSearch: Sendable {
  /// The position at which the lines begin, once `next` is `nil`.
  package private(set) var start: UInt64 = 0
  private let size: UInt64
  /// The end of the part that hasn't been read.
  private var end: UInt64
  /// Number of line beginnings that are still to be found.
  private var missingLineCount: Int

  private static let chunkBytes: UInt64 = 64 << 10

  /// - Parameters:
  ///   - lines: the number of lines, at least 1.
  ///   - size: the size of the stream in bytes.
  package init(lines: Int, size: UInt64) {
    self.size = size
    end = size
    missingLineCount = lines
  }

  /// The range to read next. `nil`: the search is over.
  package var next: Range<UInt64>? {
    guard missingLineCount > 0, end > 0 else { return nil }
    return end - min(end, Self.chunkBytes)..<end
  }

  /// Searches the bytes of the last range. If its beginning was discarded, they start at a later position.
  package mutating func scan(at bytes: [UInt8], from start: UInt64) {
    guard let range = next else { return }
    end = range.lowerBound
    for i in bytes.indices.reversed() where bytes[i] == UInt8(ascii: "\n") {
      let following = start + UInt64(i) + 1
      guard following <= range.upperBound, following < size else { continue }
      missingLineCount -= 1
      guard missingLineCount == 0 else { continue }
      self.start = following
      return
    }
  }
}
