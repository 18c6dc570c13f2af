import ReeveModel

// The node drains itself, because its machine is about to be taken away. This needs no rack scheduler.
//
// As in a drain with a deadline, attempts with a checkpoint leave at once, and the others may still finish.
extension AgentCore {
  /// Plans the end of all attempts. A second notice counts only if its deadline is earlier.
  mutating func interrupt(_ cause: String, within time: TimeSpan, at now: Now) {
    var schedule = InterruptionSchedule(cause, within: time, at: now)
    if let earlierInterruption = record.interruption {
      guard schedule.deadline < earlierInterruption.deadline else { return }
      if earlierInterruption.step != .killed { schedule.step = earlierInterruption.step }
    }
    record.interruption = schedule
    healthChanged()
    for end in hooks?.ends ?? [] where attempts[end.attempt] != nil { recordEnd(end, at: now) }
    for attempt in attempts.names {
      guard let row = attempts[attempt] else { continue }
      // An attempt that hasn't started has no progress to lose.
      let leavesNow = checkpoints.has(attempt) || !row.isStarted
      let stop = leavesNow ? now.boot : schedule.stopBy(grace: row.grace)
      schedule.stops.insert(attempt, at: stop)
      if !leavesNow, let warning = row.warning {
        schedule.warnings.insert(attempt, at: stop - warning.before)
      }
    }
    record.interruption = schedule
  }

  /// Returns the node to service. Attempts that are being stopped still end.
  mutating func withdrawInterruption() {
    guard record.interruption != nil else { return }
    record.interruption = nil
    healthChanged()
  }

  mutating func handedOver() {
    guard record.interruption?.step == .handingOver else { return }
    record.interruption?.step = .handedOver
    healthChanged()
  }

  /// Warns, stops and kills the attempts whose time has come, and starts the hand-over after the last one.
  mutating func followInterruption(at now: Instant, into effects: inout [AgentEffect]) {
    guard var schedule = record.interruption, [.draining, .killed].contains(schedule.step) else { return }
    for attempt in schedule.warnings.takeDue(at: now, where: { attempts[$0]?.kill == FailureReason.none }) {
      if let warning = attempts[attempt]?.warning { effects.append(warn(attempt, with: warning.signal)) }
    }
    for attempt in schedule.stops.takeDue(at: now, where: { attempts[$0] != nil }) {
      end(KillCommand(attempt: attempt, reason: .interrupted), at: now, into: &effects)
      let stop = schedule.stopBy(grace: attempts[attempt]?.grace ?? .zero)
      checkpoints.limitStopDelay(attempt, saveBy: schedule.saveBy, endBy: stop)
    }
    // After the hand-over, the agent may exit, which would cut an epilog short.
    if attempts.count == 0, hooks?.orphans.isEmpty != false {
      schedule.step = .handingOver
      effects.append(.handOver)
    } else if schedule.step == .draining, schedule.killAt <= now {
      // Some attempts may have got their whole grace period before the notice.
      schedule.step = .killed
      for attempt in attempts.names {
        effects.append(.kill(attempt, attempts[attempt]?.kill ?? .interrupted, grace: .zero))
      }
    }
    record.interruption = schedule
  }

  /// The grace period of an attempt that is stopped now.
  func grace(_ requestedGrace: TimeSpan, at now: Instant) -> TimeSpan {
    let grace = record.interruption?.limit(grace: requestedGrace, at: now) ?? requestedGrace
    return record.maintenance.start.map { min(grace, max(.zero, $0 - now)) } ?? grace
  }
}
