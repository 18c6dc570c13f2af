import Glibc
package import ReeveModel

/// Reads the earliest start of a task: `18:30`, `2026-12-24T18:30`, `tomorrow` or `now+2h`.
///
/// Times are local unless a zone follows, as in `2026-12-24T18:30Z`. Slurm's formats are accepted, too.
package enum BeginTime {
  /// - Returns: The time. It may be in the past.
  package static func parse(
    _ text: String,
    field: String,
    now: WallTime = BeginTime.currentTime()
  ) throws(Refusal) -> WallTime {
    let lowered = text.lowercased()
    let begin =
      lowered.hasPrefix("now") ? delayed(lowered.dropFirst(3), after: now) : dated(lowered, after: now)
    guard let begin else {
      throw Refusal(
        .invalid,
        field: field,
        "invalid begin time \(text.quoted)",
        hint: "use a time such as 18:30, 2026-12-24T18:30, tomorrow or now+2h"
      )
    }
    guard begin.microseconds - now.microseconds <= Limits.timeLimit.microseconds else {
      throw Refusal(
        .invalid,
        field: field,
        "begin time \(text.quoted) is more than ten years away",
        hint: "use an earlier time"
      )
    }
    return begin
  }

  /// The current time in whole seconds, so that tasks of a file with the same text have the same time.
  package static func currentTime() -> WallTime { WallTime(microseconds: Int64(time(nil)) * 1_000_000) }

  /// Slurm's units. Without one, the delay is in seconds.
  private static let secondsByUnit: [String: Int64] = [
    "": 1, "second": 1, "minute": 60, "hour": 3_600, "day": 86_400, "week": 604_800,
  ]

  /// Reads what follows `now`: nothing, or a delay such as `+2h`, `+60` or `+3days`.
  private static func delayed(_ text: Substring, after now: WallTime) -> WallTime? {
    if text.isEmpty { return now }
    guard text.first == "+" else { return nil }
    let delay = text.dropFirst()
    let digits = delay.prefix { $0.isASCII && $0.isNumber }
    var unit = delay.dropFirst(digits.count)
    if unit.count > 1, unit.last == "s" { unit.removeLast() }
    guard let seconds = secondsByUnit[String(unit)] else {
      return (try? Quantity.duration(String(delay), field: "")).map { later(now, $0.microseconds) }
    }
    guard (1...9).contains(digits.count), let count = Int64(digits) else { return nil }
    // Far more than the limit, and small enough for microseconds.
    return later(now, min(count * seconds, 1 << 40) * 1_000_000)
  }

  private static func later(_ time: WallTime, _ microseconds: Int64) -> WallTime {
    WallTime(microseconds: time.microseconds + microseconds)
  }

  /// Reads a day, a time or both. Without a day, it is the next time that the clock shows this.
  static func dated(_ text: String, after now: WallTime) -> WallTime? {
    var words = text.split(separator: " ")
    var time = LocalTime(now)
    if let first = words.first, first.dropFirst(10).first == "t" {
      words.replaceSubrange(0..<1, with: [first.prefix(10), first.dropFirst(11)])
    }
    let day = words.first.flatMap { time.setDay($0) }
    if day != nil { words.removeFirst() }
    // The time may have a part of its own, as in `4:30 pm`.
    var clock = words.joined()
    let offset = day == .date ? LocalTime.takeOffset(from: &clock) : nil
    guard !clock.isEmpty || day != nil && offset == nil, time.setClock(clock.isEmpty ? "midnight" : clock),
      let begin = time.wallTime(offset: offset)
    else { return nil }
    if day != nil || begin > now { return begin }
    time.addDay()
    return time.wallTime(offset: nil)
  }
}
