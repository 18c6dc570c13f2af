import ReeveModel

/// The maintenance windows of a node.
struct MaintenanceSchedule: Sendable {
  /// Sorted by start. Past ones stay until the master removes them, because the clock may be set back.
  var windows: [Range<WallTime>] = []
  /// The start of the current or next window, as of this turn.
  fileprivate(set) var start: Instant?
  fileprivate(set) var nextDeadline: Instant?
  fileprivate(set) var hasBegun = false

  func window(at now: Now) -> Range<WallTime>? { windows.first { now.machineWall < $0.upperBound } }

  func admits(_ template: TaskTemplate, at now: Now) -> Bool {
    window(at: now).map { now.boot + template.timeNeed.span < now.instant(showing: $0.lowerBound) } ?? true
  }
}

// The node empties itself for its maintenance windows. This needs neither a rack scheduler nor a leader.
extension AgentCore {
  mutating func adopt(_ windows: [Range<WallTime>], into effects: inout [AgentEffect]) {
    guard windows != record.maintenance.windows else { return }
    record.maintenance.windows = windows
    effects.append(.storeWindows(windows))
  }

  mutating func followMaintenance(at now: Now, into effects: inout [AgentEffect]) {
    let window = record.maintenance.window(at: now)
    guard window != nil || record.maintenance.start != nil else { return }
    let hasBegun = window?.contains(now.machineWall) ?? false
    record.maintenance.start = window.map { now.instant(showing: $0.lowerBound) }
    record.maintenance.nextDeadline = window.map {
      now.nextCheck(for: hasBegun ? $0.upperBound : $0.lowerBound)
    }
    if hasBegun != record.maintenance.hasBegun {
      record.maintenance.hasBegun = hasBegun
      let problemAfterwards = !hasBegun && record.doubtProbe() ? "health check after maintenance" : nil
      checked(.maintenance, hasBegun ? "maintenance" : problemAfterwards)
      // Some attempts may have got their whole grace period before the window was planned.
      for attempt in attempts.names where hasBegun {
        if let kill = attempts[attempt]?.kill, kill != .none {
          effects.append(.kill(attempt, kill, grace: .zero))
        }
      }
    }
    // No stop takes a day, so a distant window needs no pass over the attempts.
    if let start = record.maintenance.start, start - now.boot < .seconds(86_400) {
      stopAttempts(before: start, at: now)
    }
  }

  /// Stops each attempt as late as possible. Its limit is read each time, since it can rise.
  private mutating func stopAttempts(before start: Instant, at now: Now) {
    for attempt in attempts.names {
      guard let row = attempts[attempt], row.kill == .none else { continue }
      let stop = start - TimeNeed.stopTime(grace: row.grace, row.checkpoint)
      guard stop <= now.boot else {
        record.maintenance.nextDeadline = record.maintenance.nextDeadline.map { min($0, stop) }
        continue
      }
      let runTime = row.isStarted ? attempts.runTime(of: attempt, at: now) : .zero
      if let limit = row.timeLimit, now.boot + limit - runTime < start { continue }
      kill(KillCommand(attempt: attempt, reason: .preempted), at: now)
      stopUnwantedFetches()
    }
  }
}
