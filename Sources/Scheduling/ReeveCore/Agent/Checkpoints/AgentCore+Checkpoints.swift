import ReeveModel

extension AgentCore {
  mutating func scheduleCheckpoints(of attempt: AttemptID, at now: Instant) {
    guard let rule = attempts[attempt]?.checkpoint, let row = attempts[attempt] else { return }
    checkpoints.start(attempt, rule, isSavedElsewhere: row.isSavedElsewhere, at: now)
  }

  /// Stops an attempt. If its task continues elsewhere, a last checkpoint is saved first.
  mutating func end(_ command: KillCommand, at now: Instant, into effects: inout [AgentEffect]) {
    let shouldContinue = command.reason.leavesUnfinished
    guard let grace = attempts.kill(command.attempt, command.reason) else {
      // The task won't continue, so that its state isn't needed.
      if !shouldContinue, checkpoints.stopWaiting(command.attempt) {
        end(command.attempt, for: command.reason, at: now, &effects)
      }
      return
    }
    guard shouldContinue, checkpoints.has(command.attempt) else {
      return effects.append(.kill(command.attempt, command.reason, grace: self.grace(grace, at: now)))
    }
    if let signal = checkpoints.close(command.attempt, at: now) {
      effects.append(warn(command.attempt, with: signal))
    }
    guard let start = record.maintenance.start else { return }
    // After a short notice, the save gets at least half of the remaining time.
    let end = max(start - grace, now + .microseconds((start - now).microseconds / 2))
    let save = max(end - TimeNeed.saveTime, now + .microseconds((end - now).microseconds / 2))
    checkpoints.limitStopDelay(command.attempt, saveBy: save, endBy: end)
  }

  mutating func makeCheckpoints(at now: Instant, into effects: inout [AgentEffect]) {
    for (attempt, action) in checkpoints.takeDue(at: now) {
      switch action {
      case .warn(let signal): effects.append(warn(attempt, with: signal))
      case .save: effects.append(.save(attempt))
      case .end: end(attempt, for: attempts[attempt]?.kill ?? .none, at: now, &effects)
      }
    }
  }

  /// The effect for the signal of an attempt's time limit or checkpoint.
  func warn(_ attempt: AttemptID, with signal: Int32) -> AgentEffect {
    let warnings = [attempts[attempt]?.warning, attempts[attempt]?.checkpoint?.warning]
    return warnings.contains { $0?.signal == signal && $0?.isForCommand == true }
      ? .signal(attempt, TaskSignal(number: UInt8(clamping: signal), to: .command))
      : .warn(attempt, signal: signal)
  }

  /// Sends a delayed kill command.
  private func end(
    _ attempt: AttemptID,
    for reason: FailureReason,
    at now: Instant,
    _ effects: inout [AgentEffect]
  ) {
    if let row = attempts[attempt] {
      effects.append(.kill(attempt, reason, grace: grace(row.grace, at: now)))
    }
  }
}
