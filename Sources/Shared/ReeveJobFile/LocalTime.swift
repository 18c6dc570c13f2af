import Glibc
import ReeveModel

/// A date and a time of day in the time zone of this process.
struct LocalTime {
  private var fields = tm()

  /// How a day is written: `2026-12-24`, or `tomorrow`.
  enum DayForm { case date, word }

  init(_ time: WallTime) {
    var seconds = time_t(time.microseconds / 1_000_000)
    localtime_r(&seconds, &fields)
  }

  /// Sets the day. `nil`: the text is no day.
  mutating func setDay(_ text: Substring) -> DayForm? {
    if text == "today" { return .word }
    if text == "tomorrow" {
      addDay()
      return .word
    }
    let parts = text.split(separator: "-", omittingEmptySubsequences: false)
    guard parts.map(\.utf8.count) == [4, 2, 2], let year = Self.wholeNumber(parts[0]),
      let month = Self.wholeNumber(parts[1]), (1...12).contains(month), let day = Self.wholeNumber(parts[2])
    else { return nil }
    fields.tm_year = year - 1_900
    fields.tm_mon = month - 1
    fields.tm_mday = day
    return .date
  }

  mutating func addDay() {
    // At noon, no change to or from summer time can lead to another day.
    var next = fields
    next.tm_mday = next.tm_mday + 1
    next.tm_hour = 12
    next.tm_isdst = -1
    mktime(&next)
    fields.tm_year = next.tm_year
    fields.tm_mon = next.tm_mon
    fields.tm_mday = next.tm_mday
  }

  /// Names that Slurm has for hours.
  private static let hoursByName: [String: Int32] = [
    "midnight": 0, "elevenses": 11, "noon": 12, "fika": 15, "teatime": 16,
  ]

  /// Sets the time of day from `18:30`, `18:30:15`, `6:30pm` or `noon`. `false`: the text is none.
  mutating func setClock(_ text: String) -> Bool {
    if let hour = Self.hoursByName[text] {
      fields.tm_hour = hour
      fields.tm_min = 0
      fields.tm_sec = 0
      return true
    }
    let isHalf = text.hasSuffix("am") || text.hasSuffix("pm")
    let parts = text.dropLast(isHalf ? 2 : 0).split(separator: ":", omittingEmptySubsequences: false)
    let numbers = parts.compactMap(Self.wholeNumber)
    guard numbers.count == parts.count, (2...3).contains(parts.count),
      numbers.dropFirst().allSatisfy({ $0 < 60 }),
      isHalf ? (1...12).contains(numbers[0]) : numbers[0] < 24
    else { return false }
    fields.tm_hour = isHalf ? numbers[0] % 12 + (text.hasSuffix("pm") ? 12 : 0) : numbers[0]
    fields.tm_min = numbers[1]
    fields.tm_sec = parts.count > 2 ? numbers[2] : 0
    return true
  }

  /// Removes a zone such as `z`, `+01:00` or `-0500` from the end of a time of day.
  /// - Returns: Seconds east of Greenwich. `nil`: there is no zone.
  static func takeOffset(from clock: inout String) -> Int? {
    if clock.last == "z" {
      clock.removeLast()
      return 0
    }
    guard let sign = clock.lastIndex(where: { $0 == "+" || $0 == "-" }) else { return nil }
    let digits = clock[sign...].dropFirst().filter { $0 != ":" }
    guard digits.count == 4, let number = wholeNumber(digits[...]), number / 100 < 15, number % 100 < 60
    else {
      return nil
    }
    let seconds = Int(number / 100 * 3_600 + number % 100 * 60)
    let isWest = clock[sign] == "-"
    clock.removeSubrange(sign...)
    return isWest ? -seconds : seconds
  }

  /// - Parameter offset: Seconds east of Greenwich. `nil`: the time is local.
  /// - Returns: `nil` if the month has no such day, or the time is before 1970.
  func wallTime(offset: Int?) -> WallTime? {
    var actual = fields
    actual.tm_isdst = -1
    let seconds = if let offset { timegm(&actual) - offset } else { mktime(&actual) }
    guard seconds > 0, actual.tm_mday == fields.tm_mday else { return nil }
    return WallTime(microseconds: Int64(seconds) * 1_000_000)
  }

  private static func wholeNumber(_ text: Substring) -> Int32? {
    text.utf8.allSatisfy { (0x30...0x39).contains($0) } ? Int32(text) : nil
  }
}
