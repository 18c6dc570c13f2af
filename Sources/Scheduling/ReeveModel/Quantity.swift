/// Parses amounts as users write them: sizes, cores and durations.
///
/// Quoted amounts need a unit. A bare number in a file means bytes, cores or seconds. Amounts are parsed
/// exactly and rounded up to bytes, thousandths of a core and microseconds. `JobSpec.validate` checks the
/// limits of a task later.
package enum Quantity {
  /// Parses a size in bytes: `512MiB`, `1.5 GiB`, `2G`, `100MB`, `7B`.
  ///
  /// `K M G T P E` alone or with `i` or `iB` are powers of 1024, with `B` alone powers of 1000. Case is
  /// ignored.
  package static func bytes(_ text: String, field: String) throws(Refusal) -> Int64 {
    guard let (amount, unit) = split(text) else { throw notASize(text, field) }
    if unit.isEmpty {
      throw Refusal(
        .invalid,
        field: field,
        "size \(text.quoted) has no unit",
        hint: "use \((text + "MiB").quoted) or \((text + "B").quoted)"
      )
    }
    guard let scale = scale(ofSizeUnit: unit) else { throw notASize(text, field) }
    return try bytes(amount, scale, valueText: text.quoted, field)
  }

  /// Parses an unquoted number from a file as bytes: `1048576`, `1e9`.
  package static func bytes(number text: String, field: String) throws(Refusal) -> Int64 {
    guard let amount = ExactDecimal(text) else { throw notASize(text, field) }
    return try bytes(amount, 1, valueText: text, field)
  }

  /// Parses a number of cores into thousandths: `2`, `0.5`, `500m`.
  package static func cpuMillis(_ text: String, field: String) throws(Refusal) -> Int64 {
    guard let (amount, unit) = split(text), unit.isEmpty || unit == "m" else {
      throw Refusal(.invalid, field: field, "invalid number of CPUs \(text.quoted)", hint: cpuExamples)
    }
    try refuseNegative(amount, text.quoted, field, cpuExamples)
    guard let millis = amount.scaled(by: unit == "m" ? 1 : 1_000), millis <= Limits.cpuMillis else {
      throw Refusal(
        .invalid,
        field: field,
        "\(text.quoted) is more than a million CPUs",
        hint: cpuExamples
      )
    }
    return millis
  }

  /// Rejects amounts below zero. Callers decide whether zero is valid.
  static func refuseNegative(
    _ amount: ExactDecimal,
    _ valueText: @autoclosure () -> String,
    _ field: String,
    _ examples: String
  ) throws(Refusal) {
    if amount.isNegative, !amount.isZero {
      throw Refusal(.invalid, field: field, "\(valueText()) is negative", hint: examples)
    }
  }

  /// Splits a text into a number and its unit. Spaces between them are dropped.
  static func split(_ text: String) -> (ExactDecimal, unit: String)? {
    var unparsed = Substring(text).utf8
    guard let amount = ExactDecimal(takenFrom: &unparsed) else { return nil }
    while unparsed.first == UInt8(ascii: " ") { unparsed.removeFirst() }
    return (amount, String(Substring(unparsed)))
  }

  private static let cpuExamples =
    "use a number such as 2 or 0.5, or thousandths such as 500m"
  private static let sizeExamples = "use a number with a unit, such as 512MiB, 1.5GiB or 100MB"

  private static func notASize(_ text: String, _ field: String) -> Refusal {
    Refusal(.invalid, field: field, "invalid size \(text.quoted)", hint: sizeExamples)
  }

  private static func bytes(
    _ amount: ExactDecimal,
    _ scale: Int64,
    valueText: @autoclosure () -> String,
    _ field: String
  ) throws(Refusal) -> Int64 {
    try refuseNegative(amount, valueText(), field, sizeExamples)
    guard let bytes = amount.scaled(by: scale), bytes <= Limits.bytes else {
      throw Refusal(.invalid, field: field, "size \(valueText()) is more than 1EiB", hint: sizeExamples)
    }
    return bytes
  }

  private static func scale(ofSizeUnit unit: String) -> Int64? {
    let unit = unit.lowercased()
    if unit == "b" { return 1 }
    guard let letter = unit.first, let power = "kmgtpe".firstIndex(of: letter) else { return nil }
    let step: Int64
    switch unit.dropFirst() {
    case "", "i", "ib": step = 1_024
    case "b": step = 1_000
    default: return nil
    }
    let count = "kmgtpe".distance(from: "kmgtpe".startIndex, to: power)
    return (0..<count).reduce(step) { scale, _ in scale * step }
  }
}
