/// The five fields of a crontab line. It knows only the times that a clock shows, and no time zones.
package struct CronLine: Hashable, Sendable {
  package let text: String
  /// The allowed values of each field, as bits.
  private var masks: [UInt64] = []
  /// As in Vixie's cron, one of both fields for days suffices, unless one starts with `*`.
  private var needsBothDays = true
  /// Whether the minute or the hour starts with `*`. Debian's cron tells intervals from fixed times in this way.
  private(set) var isInterval = false

  private typealias Column = (noun: String, values: ClosedRange<Int>, names: String)
  private static let columns: [Column] = [
    ("minute", 0...59, ""), ("hour", 0...23, ""), ("day of the month", 1...31, ""),
    ("month", 1...12, "jan feb mar apr may jun jul aug sep oct nov dec"),
    ("day of the week", 0...7, "sun mon tue wed thu fri sat"),
  ]
  private static let macros = [
    "@hourly": "0 * * * *", "@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@weekly": "0 0 * * 0",
    "@monthly": "0 0 1 * *", "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *",
  ]
  private static let monthLengths = [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
  private static let bytesMax = 512

  package init(_ line: String) throws(Refusal) {
    let words = line.utf8.count > Self.bytesMax ? [] : line.split { $0 == " " || $0 == "\t" }
    text = words.joined(separator: " ")
    let fields = (Self.macros[text] ?? text).lowercased().split(separator: " ")
    guard fields.count == Self.columns.count else {
      let hint = "write minute, hour, day, month and day of the week, such as '0 2 * * mon-fri', or @daily"
      throw Refusal(.invalid, field: "cron", "invalid cron line \(line.quoted)", hint: hint)
    }
    for (field, column) in zip(fields, Self.columns) {
      guard let mask = Self.mask(of: field, column) else {
        let range = "\(column.values.lowerBound) to \(column.values.upperBound)"
        let hint = "use \(range), in a form such as 5, 1,3, 1-5, */2 or 1-5/2"
        throw Refusal(.invalid, field: "cron", "invalid \(column.noun) \(String(field).quoted)", hint: hint)
      }
      masks.append(mask)
    }
    // Sunday is 0 or 7.
    masks[4] |= masks[4] >> 7
    isInterval = fields[0].first == "*" || fields[1].first == "*"
    needsBothDays = fields[2].first == "*" || fields[4].first == "*"
    let longestMonth = (1...12).filter { allows(Int64($0), in: 3) }.map { Self.monthLengths[$0 - 1] }.max()
    if needsBothDays, masks[2].trailingZeroBitCount > longestMonth ?? 0 {
      let problem = "the cron line \(text.quoted) never matches"
      throw Refusal(.invalid, field: "cron", problem, hint: "choose a day that the month has")
    }
  }

  private static func mask(of field: Substring, _ column: Column) -> UInt64? {
    let values = column.values
    let names = column.names.split(separator: " ")
    var mask: UInt64 = 0
    for item in field.split(separator: ",", omittingEmptySubsequences: false) {
      let parts = item.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
      let ends = parts[0].split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
      var bounds: [Int] = ends.map {
        Int($0) ?? names.firstIndex(of: $0)?.advanced(by: values.lowerBound) ?? -1
      }
      if parts[0] == "*" { bounds = [values.lowerBound, values.upperBound] }
      if ends.dropFirst().first == "sun", bounds[1] == 0, bounds[0] > 0 { bounds[1] = 7 }
      guard let step = parts.count == 1 ? 1 : Int(parts[1]), (1...values.count).contains(step),
        bounds.allSatisfy(values.contains), parts.count <= bounds.count, let last = bounds.last,
        bounds[0] <= last
      else { return nil }
      for value in stride(from: bounds[0], through: last, by: step) { mask |= 1 << UInt64(value) }
    }
    return mask
  }

  private func allows(_ value: Int64, in field: Int) -> Bool { masks[field] >> UInt64(value) & 1 == 1 }

  /// The first match after a time. Both are seconds since the clock showed 1970.
  /// - Complexity: Some thousand steps at most, for a 29 February on one day of the week.
  func next(after seconds: Int64) -> Int64 {
    var minute = max(0, seconds) / 60 + 1
    while true {
      let day = minute / 1_440
      let date = CivilDate(daysSince1970: day)
      let isDate = allows(date.day, in: 2)
      let isWeekday = allows((day + 4) % 7, in: 4)
      if !allows(date.month, in: 3) {
        minute = (day + max(1, 29 - date.day)) * 1_440
      } else if !(needsBothDays ? isDate && isWeekday : isDate || isWeekday) {
        minute = (day + 1) * 1_440
      } else if !allows(minute / 60 % 24, in: 1) {
        minute += 60 - minute % 60
      } else if !allows(minute % 60, in: 0) {
        let later: UInt64 = masks[0] >> UInt64(minute % 60)
        minute += min(Int64(later.trailingZeroBitCount), 60 - minute % 60)
      } else {
        return minute * 60
      }
    }
  }
}
