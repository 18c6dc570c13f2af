package import ReeveModel

/// Formats times by RFC 3339 in UTC.
///
/// Written by hand, because Foundation's formatter costs ten times as much at start-up alone.
package enum Timestamp {
  /// Formats a time, truncated to milliseconds: `2026-03-01T09:30:00.250Z`.
  package static func text(_ time: WallTime) -> String {
    let (second, micros) = floorDivide(time.microseconds, 1_000_000)
    let (day, secondOfDay) = floorDivide(second, 86_400)
    let date = CivilDate(daysSince1970: day)
    var text: [UInt8] = []
    text.reserveCapacity(24)
    append(date.year, digits: 4, "-", to: &text)
    append(date.month, digits: 2, "-", to: &text)
    append(date.day, digits: 2, "T", to: &text)
    append(secondOfDay / 3_600, digits: 2, ":", to: &text)
    append(secondOfDay / 60 % 60, digits: 2, ":", to: &text)
    append(secondOfDay % 60, digits: 2, ".", to: &text)
    append(micros / 1_000, digits: 3, "Z", to: &text)
    return String(decoding: text, as: UTF8.self)
  }

  private static func floorDivide(_ dividend: Int64, _ divisor: Int64) -> (Int64, Int64) {
    let (quotient, remainder) = dividend.quotientAndRemainder(dividingBy: divisor)
    return remainder < 0 ? (quotient - 1, remainder + divisor) : (quotient, remainder)
  }

  /// Appends a number with at least `digits` digits, followed by a separator.
  private static func append(_ number: Int64, digits: Int, _ mark: Unicode.Scalar, to text: inout [UInt8]) {
    append(number.magnitude, digits: digits, to: &text)
    text.append(UInt8(ascii: mark))
  }

  private static func append(_ number: UInt64, digits: Int, to text: inout [UInt8]) {
    if digits > 1 || number > 9 { append(number / 10, digits: digits - 1, to: &text) }
    text.append(UInt8(ascii: "0") + UInt8(number % 10))
  }
}
