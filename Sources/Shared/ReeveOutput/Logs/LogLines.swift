/// The output of one stream of a task, divided into lines to select and to mark them.
package struct LogLines: Sendable {
  /// Selects and marks the lines.
  package struct Format: Sendable {
    /// Precedes each line.
    package var prefix = ""
    /// `nil`: all lines.
    package var pattern: LinePattern?
    /// Selects the lines that begin with `RANK: `, and removes that label. `nil`: all lines.
    package var rank: Int?
    /// The number of selected lines to keep of the existing output. `nil`: all lines.
    package var tail: Int?
    /// Whether other output can come between two calls, so that only complete lines may be printed.
    package var isShared = false

    package init() {}

    package var isFiltering: Bool { pattern != nil || rank != nil }
  }

  private let format: Format
  private let prefix: [UInt8]
  private let rankLabel: [UInt8]?
  private var tailLines: LastLines?
  /// The beginning of an incomplete line.
  private var partialLine: [UInt8] = []
  /// Whether a carriage return has ended the last line.
  private var isAfterReturn = false
  /// Number of lines that the pattern has selected.
  package private(set) var count = 0

  /// Longer lines are divided, so that binary output doesn't fill the memory.
  private static let lineMax = 1 << 20

  package init(_ format: Format) {
    self.format = format
    prefix = Array(format.prefix.utf8)
    rankLabel = format.rank.map { Array("\($0): ".utf8) }
    tailLines = format.tail.map { LastLines($0) }
  }

  /// Whether bytes can be printed as they come.
  private var isPlain: Bool { prefix.isEmpty && !format.isFiltering && !format.isShared }

  /// Each state of a progress bar becomes a line if lines are shared. Otherwise the bar would appear at its end.
  private func endsLine(_ byte: UInt8) -> Bool {
    byte == UInt8(ascii: "\n") || byte == UInt8(ascii: "\r") && format.isShared && rankLabel == nil
  }

  /// Takes the next part of the stream.
  /// - Returns: the text to print now.
  package mutating func consume(_ bytes: [UInt8]) -> [UInt8] {
    if isPlain, tailLines == nil { return bytes }
    var outputBytes: [UInt8] = []
    var start = bytes.startIndex
    while let end = bytes[start...].firstIndex(where: endsLine) {
      partialLine += bytes[start..<end]
      let isReturn = bytes[end] == UInt8(ascii: "\r")
      // A carriage return makes no empty line, and neither does a line feed after it.
      if !partialLine.isEmpty || !isReturn && !isAfterReturn {
        select(partialLine + [UInt8(ascii: "\n")], into: &outputBytes)
      }
      isAfterReturn = isReturn && (isAfterReturn || !partialLine.isEmpty)
      partialLine.removeAll(keepingCapacity: true)
      start = end + 1
    }
    partialLine += bytes[start...]
    if partialLine.count > Self.lineMax { end(into: &outputBytes) }
    return outputBytes
  }

  /// Returns the last lines of the existing output. All later ones are printed at once.
  package mutating func release() -> [UInt8] {
    guard var lines = tailLines.take() else { return [] }
    if isPlain, !partialLine.isEmpty {
      lines.append(partialLine)
      partialLine = []
    }
    return lines.inOrder
  }

  /// Returns what is left at the end of the stream.
  package mutating func end() -> [UInt8] {
    var outputBytes: [UInt8] = []
    if !isPlain { end(into: &outputBytes) }
    return outputBytes + release()
  }

  /// Ends an incomplete line.
  private mutating func end(into outputBytes: inout [UInt8]) {
    guard !partialLine.isEmpty else { return }
    select(partialLine + [UInt8(ascii: "\n")], into: &outputBytes)
    partialLine = []
  }

  private mutating func select(_ line: [UInt8], into outputBytes: inout [UInt8]) {
    var line = line
    if let rankLabel {
      // `srun --label` aligns its numbers.
      let labelled = line.drop { $0 == UInt8(ascii: " ") }
      guard labelled.starts(with: rankLabel) else { return }
      line = Array(labelled.dropFirst(rankLabel.count))
    }
    if let pattern = format.pattern, !pattern.matches(line: line) { return }
    count += 1
    guard tailLines == nil else {
      tailLines?.append(prefix + line)
      return
    }
    outputBytes += prefix
    outputBytes += line
  }
}

/// The last lines of a longer text.
private struct LastLines {
  private let linesMax: Int
  private var lines: [[UInt8]] = []
  /// The place of the oldest line.
  private var oldestLineIndex = 0

  init(_ limit: Int) { self.linesMax = limit }

  mutating func append(_ line: [UInt8]) {
    guard linesMax > 0 else { return }
    guard lines.count == linesMax else { return lines.append(line) }
    lines[oldestLineIndex] = line
    oldestLineIndex = (oldestLineIndex + 1) % linesMax
  }

  var inOrder: [UInt8] { Array((lines[oldestLineIndex...] + lines[..<oldestLineIndex]).joined()) }
}
