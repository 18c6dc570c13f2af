/// A job as users name it: `7`, `7_3`, `7_[1-3,9]`, or one of these with a step, as in `7.0`.
struct SlurmJobID: Hashable, Sendable {
  let text: String
  /// The number of a job, or of a started element of an array.
  let number: Int64
  /// `nil`: all elements.
  private(set) var indices: [ClosedRange<Int64>]?
  private(set) var step: String?

  /// A range with a step names each of its indices in the request.
  private static let steppedMax: Int64 = 100_000

  /// `nil`: the text is malformed.
  init?(_ word: some StringProtocol) {
    text = String(word)
    let jobAndStep = text.split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
    let parts = jobAndStep[0].split(separator: "_", maxSplits: 1, omittingEmptySubsequences: false)
    guard let number = Self.number(parts[0]), number > 0 else { return nil }
    self.number = number
    if jobAndStep.count == 2 {
      guard Self.number(jobAndStep[1]) != nil || ["batch", "extern"].contains(jobAndStep[1]) else {
        return nil
      }
      step = String(jobAndStep[1])
    }
    guard parts.count == 2, parts[1] != "*" else { return }
    let hasBrackets = parts[1].hasPrefix("[") && parts[1].hasSuffix("]")
    // `squeue` prints the limit of an array after a percent sign.
    let list = hasBrackets ? parts[1].dropFirst().dropLast().prefix { $0 != "%" } : parts[1]
    let ranges = list.split(separator: ",", omittingEmptySubsequences: false).map(Self.ranges)
    guard !ranges.contains([]) else { return nil }
    indices = Array(ranges.joined())
  }

  /// Splits a list at the commas and spaces outside of brackets.
  static func split(_ list: String) -> [String] {
    var isInBrackets = false
    return list.split { character in
      if character == "[" || character == "]" { isInBrackets = character == "[" }
      return !isInBrackets && (character == "," || character.isWhitespace)
    }.map(String.init)
  }

  /// Reads lists of IDs. `failure` makes the error for a malformed ID or an empty list.
  static func all(in lists: [String], failure: (String) -> SlurmError) throws -> [Self] {
    try lists.flatMap { split($0).isEmpty ? [$0] : split($0) }.map { word in
      guard let id = Self(word) else { throw failure(word) }
      return id
    }
  }

  private static func number(_ text: Substring) -> Int64? {
    text.first?.isNumber == true ? UInt32(text).map { Int64($0) } : nil
  }

  /// Reads `3`, `1-9` or `1-9:2`. Empty: the text is malformed.
  private static func ranges(_ text: Substring) -> [ClosedRange<Int64>] {
    let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
    let ends = parts[0].split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
    guard let low = number(ends[0]), let high = number(ends[ends.count - 1]), low <= high else { return [] }
    guard parts.count == 2 else { return [low...high] }
    guard let step = number(parts[1]), step > 0, (high - low) / step <= steppedMax else { return [] }
    return stride(from: low, through: high, by: Int(step)).map { $0...$0 }
  }
}
