/// Run times of simulated tasks: a constant, a distribution or recorded times.
package enum RunTimes: Hashable, Sendable {
  case always(TimeSpan)
  case uniform(ClosedRange<TimeSpan>)
  case exponential(mean: TimeSpan)
  /// A random choice from the recorded times. Not empty.
  case recorded([TimeSpan])

  /// Parses `100ms`, `uniform:1s-5s`, `exponential:2s` or `trace:FILE`.
  ///
  /// - Parameters:
  ///   - text: the text to parse.
  ///   - field: the field that errors name.
  ///   - read: reads the recorded times from the file at a path.
  /// - Throws: `.invalid` with a correct example, or the error of `read`.
  package init(parsing text: String, field: String, reading read: (String) throws -> RunTimes) throws {
    let parts = text.split(separator: ":", maxSplits: 1).map(String.init)
    switch (parts.first, parts.count) {
    case ("uniform", 2):
      let ends = parts[1].split(separator: "-", omittingEmptySubsequences: false).map(String.init)
      guard ends.count == 2 else { throw Self.refusal(of: text, field) }
      let shortest = try Quantity.duration(ends[0], field: field)
      let longest = try Quantity.duration(ends[1], field: field)
      guard shortest <= longest else {
        throw Refusal(
          .invalid,
          field: field,
          "the range \(text.quoted) is descending",
          hint: "use \"uniform:\(ends[1])-\(ends[0])\""
        )
      }
      self = .uniform(shortest...longest)
    case ("exponential", 2): self = .exponential(mean: try Quantity.duration(parts[1], field: field))
    case ("trace", 2): self = try read(parts[1])
    case ("uniform", _), ("exponential", _), ("trace", _): throw Self.refusal(of: text, field)
    default:
      guard let first = text.utf8.first, first < UInt8(ascii: "A") else {
        throw Self.refusal(of: text, field)
      }
      self = .always(try Quantity.duration(text, field: field))
    }
  }

  private static func refusal(of text: String, _ field: String) -> Refusal {
    Refusal(
      .invalid,
      field: field,
      "invalid run time \(text.quoted)",
      hint: "use a form such as \"100ms\", \"uniform:1s-5s\", \"exponential:2s\" or \"trace:FILE\""
    )
  }

  package func draw(_ chance: inout SeededRandom) -> TimeSpan {
    switch self {
    case .always(let time): time
    case .uniform(let range):
      TimeSpan(
        microseconds: Int64.random(
          in: range.lowerBound.microseconds...range.upperBound.microseconds,
          using: &chance
        )
      )
    case .exponential(let mean):
      TimeSpan(microseconds: Int64(Double(mean.microseconds) * Self.exponential(&chance)))
    case .recorded(let times): times[Int.random(in: times.indices, using: &chance)]
    }
  }

  /// Draws from an exponential distribution with mean 1, without a logarithm.
  ///
  /// The method is from von Neumann, "Various Techniques Used in Connection With Random Digits" (1951).
  /// Uniform numbers are drawn as long as they descend. If the first is x, the number of draws is even with
  /// probability e^-x.
  private static func exponential(_ chance: inout SeededRandom) -> Double {
    var integerPart = 0.0
    while true {
      let first = chance.fraction()
      var last = first
      var draws = 1
      while true {
        let next = chance.fraction()
        draws += 1
        if next >= last { break }
        last = next
      }
      if draws.isMultiple(of: 2) { return integerPart + first }
      integerPart += 1
    }
  }
}
