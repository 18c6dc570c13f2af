/// Formats amounts for people, rounded to about three digits. Scripts get exact amounts.
package enum Amounts {
  /// Formats bytes: `0`, `512B`, `64MiB`, `1.5GiB`.
  package static func size(_ bytes: Int64) -> String {
    if bytes == 0 { return "0" }
    let sign = bytes < 0 ? "-" : ""
    var amount = Double(bytes.magnitude)
    var unit = "B"
    for next in ["KiB", "MiB", "GiB", "TiB", "PiB", "EiB"] where amount >= 1_023.95 {
      amount /= 1_024
      unit = next
    }
    return sign + decimal(amount, whole: unit == "B" || amount >= 99.95) + unit
  }

  /// Formats a part of a size. A common unit is written once: `3.1/5.9GiB`, `512MiB/2GiB`.
  package static func size(_ part: Int64, of total: Int64) -> String {
    let first = size(part)
    let second = size(total)
    let number = first.prefix { !$0.isLetter }
    let hasSameUnit = first[number.endIndex...] == second.drop { !$0.isLetter }
    return "\(hasSameUnit ? String(number) : first)/\(second)"
  }

  /// Formats a duration: `350ms`, `4.2s`, `12m05s`, `3h10m`, `2d04h`.
  package static func span(_ span: TimeSpan) -> String {
    let millis = max(0, span.milliseconds)
    if millis < 1_000 { return "\(millis)ms" }
    if millis < 59_950 { return decimal(Double(millis) / 1_000, whole: false) + "s" }
    let seconds = (millis + 500) / 1_000
    if seconds < 3_600 { return "\(seconds / 60)m\(twoDigits(seconds % 60))s" }
    if seconds < 86_400 { return "\(seconds / 3_600)h\(twoDigits(seconds / 60 % 60))m" }
    return "\(seconds / 86_400)d\(twoDigits(seconds / 3_600 % 24))h"
  }

  /// Formats a count: `1,234,567`.
  package static func count(_ number: Int) -> String {
    let digits = Array(String(number.magnitude))
    var text = number < 0 ? "-" : ""
    for (i, digit) in digits.enumerated() {
      if i > 0, (digits.count - i) % 3 == 0 { text += "," }
      text.append(digit)
    }
    return text
  }

  package static func count(_ number: Int, _ noun: String) -> String {
    "\(count(number)) \(noun)\(number == 1 ? "" : "s")"
  }

  private static func twoDigits(_ number: Int64) -> String { number < 10 ? "0\(number)" : "\(number)" }

  /// Formats an amount of at least 0, with one decimal unless that is zero.
  ///
  /// Written by hand, because this target doesn't link the C library.
  package static func decimal(_ amount: Double, whole: Bool) -> String {
    if whole { return String(Int64(amount + 0.5)) }
    let tenths = Int64(amount * 10 + 0.5)
    return tenths % 10 == 0 ? "\(tenths / 10)" : "\(tenths / 10).\(tenths % 10)"
  }
}
