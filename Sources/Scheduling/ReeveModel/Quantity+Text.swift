extension Quantity {
  /// Formats a size in the largest unit that is exact with two decimals. `bytes` parses it back.
  package static func text(bytes: Int64) -> String {
    for (unit, shift) in [("EiB", 60), ("PiB", 50), ("TiB", 40), ("GiB", 30), ("MiB", 20), ("KiB", 10)] {
      let scale = Int64(1) << Int64(shift)
      guard bytes.magnitude >= UInt64(scale) else { continue }
      // Two decimals can show quarters of a binary unit, but no smaller binary fraction.
      if bytes % (scale / 4) == 0 {
        return hundredths(whole: bytes / scale, (bytes % scale) / (scale / 4) * 25) + unit
      }
    }
    return "\(bytes)B"
  }

  /// Formats a size for a message. If the exact form has more than four digits, it is rounded to one decimal.
  package static func text(bytes: Int64, rounding rule: FloatingPointRoundingRule) -> String {
    let units = [("EiB", 60), ("PiB", 50), ("TiB", 40), ("GiB", 30), ("MiB", 20), ("KiB", 10)]
    let exact = text(bytes: bytes)
    guard exact.utf8.prefix(while: { (0x30...0x39).contains($0) }).count > 4,
      let (unit, shift) = units.first(where: { bytes >> $0.1 > 0 })
    else { return exact }
    let tenths = Int64((Double(bytes) / Double(Int64(1) << shift) * 10).rounded(rule))
    return hundredths(whole: tenths / 10, tenths % 10 * 10) + unit
  }

  /// Formats a number of CPUs with its noun: `1 CPU`, `0.5 CPUs`.
  package static func words(cpuMillis: Int64) -> String {
    text(cpuMillis: cpuMillis) + (cpuMillis == 1_000 ? " CPU" : " CPUs")
  }

  /// Formats a number of cores: `2`, `0.5`, `0.125`.
  package static func text(cpuMillis: Int64) -> String {
    let (integerPart, remainder) = cpuMillis.magnitude.quotientAndRemainder(dividingBy: 1_000)
    return (cpuMillis < 0 ? "-" : "") + decimal(integerPart, remainder, digits: 3)
  }

  /// Formats a duration: `1h30m`, `2d`, `1m30.5s`, `250ms`, `0s`. `duration` parses it back.
  package static func text(_ span: TimeSpan) -> String {
    var remainder = span.microseconds.magnitude
    let sign = span.microseconds < 0 ? "-" : ""
    if remainder == 0 { return "0s" }
    if remainder < 1_000 { return "\(sign)\(remainder)us" }
    if remainder < 1_000_000 { return sign + decimal(remainder / 1_000, remainder % 1_000, digits: 3) + "ms" }
    var text = sign
    for (unit, scale) in [("d", 86_400_000_000), ("h", 3_600_000_000), ("m", UInt64(60_000_000))] {
      if remainder >= scale { text += "\(remainder / scale)\(unit)" }
      remainder %= scale
    }
    return remainder == 0
      ? text : text + decimal(remainder / 1_000_000, remainder % 1_000_000, digits: 6) + "s"
  }

  private static func hundredths(whole: Int64, _ remainder: Int64) -> String {
    (whole < 0 || remainder < 0 ? "-" : "") + decimal(whole.magnitude, remainder.magnitude, digits: 2)
  }

  /// Formats `integerPart` and `remainder` as a decimal. `remainder` has `digits` digits, and trailing zeros are dropped.
  private static func decimal(_ integerPart: UInt64, _ remainder: UInt64, digits: Int) -> String {
    if remainder == 0 { return "\(integerPart)" }
    var fraction = String(remainder)
    fraction = String(repeating: "0", count: digits - fraction.count) + fraction
    while fraction.last == "0" { fraction.removeLast() }
    return "\(integerPart).\(fraction)"
  }
}
