import Foundation
import Glibc
import Logging
import ReeveCore
import ReeveModel

// Reads the system's time zone files (RFC 8536). The C library knows only one zone at a time.
extension ZoneRules {
  /// Only the changes of these years are journaled.
  private static let years: ClosedRange<Int32> = 2020...2150

  init(loading name: String) throws(Refusal) {
    let directory = ProcessInfo.processInfo.environment["TZDIR"] ?? "/usr/share/zoneinfo"
    // This also excludes `..`, `localtime`, and the zones with leap seconds in `right`.
    let isName =
      name.utf8.count <= 64 && name.utf8.allSatisfy { (0x21...0x7e).contains($0) }
      && name.split(separator: "/", omittingEmptySubsequences: false).allSatisfy {
        $0.first?.isUppercase == true
      }
    let file = isName ? FileManager.default.contents(atPath: "\(directory)/\(name)") : nil
    guard let rules = name == Self.utc.name ? Self.utc : file.flatMap({ Self.parse([UInt8]($0), name: name) })
    else {
      let hint = "use a name such as Europe/Berlin, from the package tzdata on the master's machine"
      throw Refusal(.invalid, field: "time_zone", "unknown time zone \(name.quoted)", hint: hint)
    }
    self = rules
  }

  private static func parse(_ bytes: [UInt8], name: String) -> ZoneRules? {
    func number(at start: Int, size: Int = 4) -> Int {
      bytes.dropFirst(start).prefix(size).reduce(0) { $0 << 8 | Int($1) }
    }
    func end(ofBlock start: Int, timeSize: Int) -> Int {
      let itemSizes = [1, 1, timeSize + 4, timeSize + 1, 6, 1]
      return itemSizes.indices.reduce(start + 44) { $0 + itemSizes[$1] * number(at: start + 20 + 4 * $1) }
    }
    let block = end(ofBlock: 0, timeSize: 4)
    let count = number(at: block + 32)
    let times = block + 44
    let footer = end(ofBlock: block, timeSize: 8)
    guard bytes.starts(with: "TZif".utf8), footer < bytes.count else { return nil }
    func offset(ofType type: Int) -> Int64 {
      Int64(Int32(truncatingIfNeeded: number(at: times + 9 * count + 6 * type)))
    }
    var rules = ZoneRules(name: name, offset: offset(ofType: 0))
    let period = start(ofMonth: 1, in: years.lowerBound)..<start(ofMonth: 13, in: years.upperBound)
    for i in 0..<count {
      let time = Int64(number(at: times + 8 * i, size: 8))
      let next = offset(ofType: Int(bytes[times + 8 * count + i]))
      if time < period.lowerBound { rules = ZoneRules(name: name, offset: next) }
      if period.contains(time) { rules.change(to: next, at: time) }
    }
    return rules.continued(by: String(decoding: bytes[footer...].dropFirst().dropLast(), as: UTF8.self))
  }

  /// Adds the later changes from a rule of POSIX, such as `CET-1CEST,M3.5.0,M10.5.0/3`.
  private func continued(by rule: String) -> ZoneRules? {
    let parts = rule.split(separator: ",")
    guard parts.count == 3 else { return self }
    // An abbreviation is either letters or in angle brackets. The offsets count westwards.
    let texts = parts[0].split(separator: "<").flatMap {
      $0.split(separator: ">", omittingEmptySubsequences: false).suffix(1)
    }
    let west = texts.flatMap { $0.split(whereSeparator: \.isLetter) }.compactMap(Self.seconds)
    guard let standard = west.first else { return nil }
    let summer = west.dropFirst().first ?? standard - 3_600
    var rules = self
    for year in Self.years {
      guard let start = Self.localTime(parts[1], in: year), let end = Self.localTime(parts[2], in: year)
      else { return nil }
      let pair: [(Int64, Int64)] = [(start + standard, -summer), (end + summer, -standard)]
      for (time, offset) in pair.sorted(by: <) { rules.change(to: offset, at: time) }
    }
    return rules
  }

  /// Evaluates `Mmonth.week.weekday/time`. Week 5 is the last one.
  private static func localTime(_ rule: Substring, in year: Int32) -> Int64? {
    let parts = rule.split(separator: "/", omittingEmptySubsequences: false)
    let numbers = parts[0].dropFirst().split(separator: ".").compactMap { UInt8($0) }.map { Int64($0) }
    guard numbers.count == 3, let time = seconds(parts.dropFirst().first ?? "2") else { return nil }
    let first = start(ofMonth: Int32(numbers[0]), in: year) / 86_400
    let firstWeekday: Int64 = (first + 4) % 7
    var day: Int64 = first + (numbers[2] + 7 - firstWeekday) % 7
    day += 7 * (numbers[1] - 1)
    if CivilDate(daysSince1970: day).month != numbers[0] { day -= 7 }
    return day * 86_400 + time
  }

  /// Parses hours with optional minutes and seconds, such as `-3:30`.
  private static func seconds(_ text: Substring) -> Int64? {
    var sum: Int64 = 0
    for (part, unit) in zip(text.split(separator: ":"), [3_600, 60, 1] as [Int64]) {
      guard let number = Int16(part) else { return nil }
      sum += Int64(number.magnitude) * unit
    }
    return text.first == "-" ? -sum : sum
  }

  private static func start(ofMonth month: Int32, in year: Int32) -> Int64 {
    var fields = tm()
    fields.tm_year = year - 1_900
    fields.tm_mon = month - 1
    fields.tm_mday = 1
    return Int64(timegm(&fields))
  }
}

extension MasterRuntime {
  /// Journals the zones that differ on this machine. A missing zone keeps the rules of an earlier leader.
  func updateZones(of table: ScheduleTable) {
    for (name, known) in table.zones {
      guard let rules = try? ZoneRules(loading: name) else {
        log.warning("time zone not found, keeping its stored rules", metadata: ["zone": "\(name)"])
        continue
      }
      if rules != known { post(.ordered(nextRequest(), .schedule(.updateZone(rules)), [])) }
    }
  }
}
