package import ReeveModel

// Prolog and epilog. Each prolog is followed by an epilog, and the attempt has its resources during both.
// The rack hears of its end or refusal only afterwards, so that it counts these resources, too.
extension AgentCore {
  /// Turns both programs on, and continues the work of an earlier agent.
  /// - Parameters:
  ///   - unfinished: the attempts that still need their epilog, with their owners.
  ///   - ended: the attempts with a result that follows as an event.
  ///   - failure: a failure that the master hasn't confirmed.
  package mutating func useHooks(unfinished: [AttemptID: String], ended: Set<AttemptID>, failure: String?) {
    var table = HookTable()
    for (attempt, user) in unfinished.sorted(by: { $0.key < $1.key }) {
      table.recover(attempt, of: user, isRunning: attempts[attempt] != nil)
      if attempts[attempt] == nil, !ended.contains(attempt) { _ = table.withdraw(attempt) }
    }
    if let failure { table.failures = [(HookFailure(.epilog), failure)] }
    hooks = table
    reportHookFailure()
    checkOrphans()
  }

  mutating func hookEnded(_ attempt: AttemptID, _ outcome: HookOutcome, at now: Now) {
    // This comes first, because it withdraws all launches that could get the attempt's resources.
    if case .failed(let problem) = outcome {
      let task = attempts[attempt]?.task
      hooks?.recordFailure(problem, of: attempt, task: task)
      reportHookFailure()
    }
    switch (hooks?.finish(attempt, outcome), outcome) {
    case (.prolog(let spawn)?, .rejected(let message)): abandon(spawn, .couldNotStart, message, at: now)
    case (.prolog(let spawn)?, .passed): prepareAgain(spawn, at: now)
    case (.epilog(let end?)?, _): if attempts[attempt] != nil { recordEnd(end, at: now) }
    default: withdraw(attempt)
    }
    // The task moves on at once, because the epilog may hang on a broken node.
    if case .failed = outcome, case .epilog(nil)? = hooks?[attempt], let task = attempts[attempt]?.task,
      hooks?.takenBack.insert(attempt).inserted == true
    {
      outbox.refuse(TaskAttempt(attempt: attempt, task: task))
    }
    checkOrphans()
    startWaiting(at: now)
  }

  /// Starts the epilog of an attempt that has ended.
  /// - Returns: whether the result waits for it. That of an orphan can't, because a registration must have it.
  ///   Nor can that of an interrupted node, because the master must know its files before the machine ends.
  mutating func awaitsEpilog(_ end: TaskEnd, at now: Instant) -> Bool {
    guard let phase = hooks?[end.attempt] else { return false }
    let isWaiting = attempts[end.attempt] != nil && record.interruption == nil
    if case .prepared = phase {
      hooks?.beginEpilog(of: end, at: now)
      if isWaiting { outbox.announce(end, at: now) }
    }
    attempts.retire(end.attempt)
    if record.interruption != nil {
      hooks?.orphans.insert(end.attempt)
      checkOrphans()
    }
    return isWaiting
  }

  private mutating func checkOrphans() {
    let hasOrphans = hooks?.orphans.isEmpty == false
    checked(.earlierEpilogs, hasOrphans ? "waiting for the epilog of earlier tasks" : nil)
  }

  /// Returns a launch that has its resources to the rack, now or after its epilog.
  mutating func withdraw(_ attempt: AttemptID) {
    guard let task = attempts[attempt]?.task else { return }
    guard hooks?.withdraw(attempt) != true else { return attempts.retire(attempt) }
    _ = attempts.end(attempt)
    if hooks?.takenBack.remove(attempt) == nil { outbox.refuse(TaskAttempt(attempt: attempt, task: task)) }
  }

  /// Leaves the withdrawn launches out of a registration.
  mutating func omitWithdrawn(from registration: inout NodeRegistration) {
    guard let unstarted = hooks?.unstarted else { return }
    let withdrawn = Set(unstarted.filter { attempts[$0] != nil })
    registration.running.removeAll { withdrawn.contains($0.start.attempt) }
    hooks?.takenBack = withdrawn
    hooks?.waits.beginSession()
  }

  /// Ends the failures that the master has answered. After a drain, that keeps tasks away.
  mutating func endHookFailures(where isAnswered: (HookFailure) -> Bool) {
    hooks?.failures.removeAll { isAnswered($0.cause) }
    reportHookFailure()
    if hooks?.failures.isEmpty == true { turn.fetches.append(.hook(.forgetFailure)) }
  }

  private mutating func reportHookFailure() {
    let failure = hooks?.failures.first
    record.hookFailure = failure?.cause
    checked(.hook, failure?.problem)
  }
}
