import Glibc
package import ReeveAPI
package import ReeveModel

extension Reeve_Api_V1_Forecast {
  /// The start and the end for people. Without a time for the start, the end would only repeat the reason.
  package func sentences(at now: WallTime) -> [String] {
    let condition = " if nothing more urgent arrives"
    guard hasStart else { return hasEnd ? [end.sentence("End", condition: condition, at: now)] : [] }
    let first = start.sentence("Start", condition: condition, at: now)
    return start.hasLikelyTime && hasEnd ? [first, end.sentence("End", at: now)] : [first]
  }

  package func adviceText(at now: WallTime) -> String {
    let text = advice.map { "With `\($0.command)`, it starts \($0.start.phrase(at: now)).\n" }.joined()
    guard untriedChangeCount == 0 else {
      return text + "There was no time to try \(Amounts.count(Int(untriedChangeCount), "change")).\n"
    }
    guard text.isEmpty else { return text }
    return hasStart
      ? "Found no smaller request that starts it much earlier.\n" : "Advice is only for waiting tasks.\n"
  }

  package var adviceFields: [Field] {
    let rows: [Value] = advice.map {
      .object([Field("command", .text($0.command)), Field("start", .time($0.start.likelyTime.wall))])
    }
    return [Field("advice", .list(rows)), Field("untriedChanges", .integer(untriedChangeCount))]
  }

  package var fields: [Field] {
    [
      Field("start", hasStart ? .object(start.fields) : .null),
      Field("end", hasEnd ? .object(end.fields) : .null), Field("nodes", .strings(nodes)),
    ]
  }
}

extension Reeve_Api_V1_ForecastTime {
  package var fields: [Field] {
    [
      Field("likely", .time(likelyTime.wall)), Field("late", .time(lateTime.wall)),
      Field("obstacle", .word(obstacle.shown)), Field("notBefore", .time(notBeforeTime.wall)),
      Field("blockingTask", .word(blockingTask)),
    ]
  }

  /// The likely time, such as `at about 14:10`. Empty: unknown.
  package func phrase(at now: WallTime) -> String {
    guard !hasLikelyTime else { return clock(likelyTime.wall, at: now).map { "at about \($0)" } ?? "now" }
    return clock(notBeforeTime.wall, at: now).map { "not before \($0)" } ?? ""
  }

  /// The likely time and the late bound. Empty: unknown.
  func range(condition: String = "", at now: WallTime) -> String {
    let bound = clock(lateTime.wall, roundsUp: true, at: now).map { "by \($0)\(condition)" } ?? ""
    return [phrase(at: now), bound].filter { !$0.isEmpty }.joined(separator: ", ")
  }

  fileprivate func sentence(_ event: String, condition: String = "", at now: WallTime) -> String {
    let times = range(condition: condition, at: now)
    guard times.isEmpty else { return "\(event)s \(times)." }
    let reason =
      switch obstacle {
      case .unknownRunTime:
        "\(blockingTask.isEmpty ? "a task" : blockingTask) has no time limit"
      case .needsChange: "waiting isn't enough"
      default: "the latest forecast doesn't cover it"
      }
    return "\(event) unknown: \(reason)."
  }

  /// The local time, with seconds if it is near, and with the date unless it is today. `nil`: it isn't in the future.
  private func clock(_ time: WallTime, roundsUp: Bool = false, at now: WallTime) -> String? {
    func text(_ seconds: Int, _ format: String) -> String {
      var (seconds, parts, bytes) = (seconds, tm(), [UInt8](repeating: 0, count: 32))
      localtime_r(&seconds, &parts)
      let count = strftime(&bytes, bytes.count, format, &parts)
      return String(decoding: bytes[..<count], as: UTF8.self)
    }
    let (seconds, present) = (Int(time.microseconds / 1_000_000), Int(now.microseconds / 1_000_000))
    guard seconds > present + 1 else { return nil }
    let (unit, format) = seconds < present + 600 ? (1, "%T") : (60, "%R")
    let shown = roundsUp ? seconds + unit : seconds
    return text(shown, text(shown, "%F") == text(present, "%F") ? format : "\(format) on %F")
  }
}
