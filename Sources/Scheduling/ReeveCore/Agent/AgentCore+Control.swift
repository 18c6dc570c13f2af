import ReeveModel

// Signals and suspensions. A suspended attempt keeps its resources, and gets no warnings and no checkpoints.
extension AgentCore {
  mutating func apply(_ control: AttemptControl, at now: Now, into effects: inout [AgentEffect]) {
    let attempt = control.attempt
    switch control.action {
    case .signal(let signal):
      if attempts[attempt] != nil { effects.append(.signal(attempt, signal)) }
    case .setSuspended(true):
      // A repeat has an effect, too, because an earlier agent may have died halfway.
      guard let suspension = attempts.suspend(attempt, at: now) else { return }
      checkpoints.end(attempt)
      effects.append(.setSuspension(attempt, suspension))
    case .setSuspended(false): resume(attempt, at: now.boot, into: &effects)
    }
  }

  /// The effect for the signal of an attempt's time limit or checkpoint.
  func warn(_ attempt: AttemptID, with signal: Int32) -> AgentEffect {
    let warnings = [attempts[attempt]?.warning, attempts[attempt]?.checkpoint?.warning]
    return warnings.contains { $0?.signal == signal && $0?.isForCommand == true }
      ? .signal(attempt, TaskSignal(number: UInt8(clamping: signal), to: .command))
      : .warn(attempt, signal: signal)
  }

  /// Lets an attempt continue if it is suspended.
  mutating func resume(_ attempt: AttemptID, at now: Instant, into effects: inout [AgentEffect]) {
    guard let suspension = attempts.resume(attempt, at: now) else { return }
    scheduleCheckpoints(of: attempt, at: now)
    effects.append(.setSuspension(attempt, suspension))
  }
}
