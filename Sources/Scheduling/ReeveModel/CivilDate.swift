/// A day of the Gregorian calendar.
package struct CivilDate: Sendable {
  package let year: Int64
  package let month: Int64
  package let day: Int64

  /// Uses `civil_from_days` from Howard Hinnant's "chrono-Compatible Low-Level Date Algorithms".
  ///
  /// Years begin in March there, so that the leap day is the last day.
  package init(daysSince1970 days: Int64) {
    let era: Int64 = (days + 719_468 - (days < -719_468 ? 146_096 : 0)) / 146_097
    let dayOfEra: Int64 = days + 719_468 - era * 146_097
    let leapDays: Int64 = dayOfEra / 1_460 - dayOfEra / 36_524 + dayOfEra / 146_096
    let yearOfEra: Int64 = (dayOfEra - leapDays) / 365
    let firstDay: Int64 = 365 * yearOfEra + yearOfEra / 4 - yearOfEra / 100
    let shifted: Int64 = (5 * (dayOfEra - firstDay) + 2) / 153
    month = shifted < 10 ? shifted + 3 : shifted - 9
    year = yearOfEra + era * 400 + (shifted < 10 ? 0 : 1)
    day = dayOfEra - firstDay - (153 * shifted + 2) / 5 + 1
  }
}
