import Glibc
package import ReeveAPI
package import ReeveModel

extension Reeve_Api_V1_Forecast {
  /// The start and the end for people. Without a time for the start, the end would only repeat the reason.
  package func sentences(at now: WallTime) -> [String] {
    guard let age = notableAge(at: now) else { return timeSentences(at: now) }
    return timeSentences(at: now) + ["This forecast is \(Amounts.span(age)) old."]
  }

  /// The age that people should hear of. `nil`: the forecast is recent, or has no times.
  package func notableAge(at now: WallTime) -> TimeSpan? {
    let age = TimeSpan(microseconds: now.microseconds - createTime.wall.microseconds)
    return hasCreateTime && age > .seconds(60) && (start.hasLikelyTime || end.hasLikelyTime) ? age : nil
  }

  private func timeSentences(at now: WallTime) -> [String] {
    guard hasStart else { return hasEnd ? [end.sentence("End", at: now)] : [] }
    let first = start.sentence("Start", at: now)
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
    guard !hasLikelyTime else { return phrase(for: likelyTime.wall, at: now) }
    return clock(notBeforeTime.wall, at: now).map { "probably after \($0)" } ?? ""
  }

  private func phrase(for time: WallTime, at now: WallTime) -> String {
    if let clock = clock(time, at: now) { return "at about \(clock)" }
    return time.microseconds > now.microseconds + 2_000_000 ? "within a minute" : "now"
  }

  /// Names the assumption behind each time. None is a bound: an early end can let a long task go first.
  private func phraseWithBasis(at now: WallTime) -> String {
    let likely = phrase(at: now)
    guard hasLikelyTime else { return likely }
    let late = hasLateTime ? phrase(for: lateTime.wall, at: now) : nil
    let limits = "if all tasks use their time limits"
    let estimate = likely == "now" ? likely : "\(likely) if run times are as observed"
    guard let late else { return estimate }
    guard late == likely else { return "\(estimate), or \(late) \(limits)" }
    return likely == "now" ? likely : "\(likely) \(limits)"
  }

  fileprivate func sentence(_ event: String, at now: WallTime) -> String {
    let times = phraseWithBasis(at: now)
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

  /// The error of a forecast grows with its distance. Each pair has a distance and the rounding up to it, in minutes.
  private static let precisions = [(15, 1), (120, 5), (720, 15)]

  /// The rounded local time, with the date unless it is today. `nil`: it is less than a minute away.
  private func clock(_ time: WallTime, at now: WallTime) -> String? {
    func local(_ seconds: Int) -> tm {
      var seconds = seconds
      var parts = tm()
      localtime_r(&seconds, &parts)
      return parts
    }
    func text(_ seconds: Int, _ format: String) -> String {
      var parts = local(seconds)
      var bytes = [UInt8](repeating: 0, count: 32)
      let count = strftime(&bytes, bytes.count, format, &parts)
      return String(decoding: bytes[..<count], as: UTF8.self)
    }
    let seconds = Int(time.microseconds / 1_000_000)
    let present = Int(now.microseconds / 1_000_000)
    guard seconds >= present + 60 else { return nil }
    let step = 60 * (Self.precisions.first { seconds - present < 60 * $0.0 }?.1 ?? 60)
    let offset = local(seconds).tm_gmtoff
    let shown = (seconds + offset + step / 2) / step * step - offset
    return text(shown, text(shown, "%F") == text(present, "%F") ? "%R" : "%R on %F")
  }
}
