/// A task with an attempt, as recorded in the journal.
package struct ActiveTask: Hashable, Sendable {
  package var attempt: AttemptID
  package var job: JobNumber
  package var template: TemplateNumber
  package var rack: RackNumber
  /// Number 0: not started yet.
  package var node: NodeNumber
  package var started: WallTime
  /// Why the attempt is being stopped. This reason overrides the one in its result. `.none`: it isn't.
  package var killReason: FailureReason
  /// Set when the attempt starts.
  package var placement = PlacementReason.unknown
  package var hasStarted: Bool { node.rawValue != 0 }
  /// The reason that the node gets for `killReason`. It keeps the checkpoint only of a requeued task.
  package var reasonOnNode: FailureReason {
    killReason == .requeued || killReason == .none ? killReason : .cancelled
  }

  package init(attempt: AttemptID, job: JobNumber, template: TemplateNumber, rack: RackNumber) {
    self.attempt = attempt
    self.job = job
    self.template = template
    self.rack = rack
    node = NodeNumber(0)
    started = .none
    killReason = .none
  }

  /// Records the start of the attempt.
  package mutating func start(_ start: TaskStart) {
    node = start.node
    started = start.started
    placement = start.placement
  }
}

/// Earlier attempts of an unfinished task.
package struct RetryState: Hashable, Sendable {
  /// Attempts before the current one, except those returned before they started.
  package var attempts: UInt16 = 0
  /// Number of started attempts that were lost with their node.
  package var losses: UInt8 = 0
  /// Number of retries after failures.
  package var retries: UInt16 = 0
  /// Start of the last retry delay: a failure, or the report of a lost attempt.
  package var retriedAt = WallTime.none
  /// The time up to which the last lost attempt is in the usage sums.
  package var lostAt = WallTime.none
  /// The size of the last lost attempt. `nil`: it had its request.
  package var lostSize: AttemptSize?
  package var reason = FailureReason.none
  package var status: Int32 = 0
  /// Number of preemptions.
  package var preemptions: UInt8 = 0
  /// The task that caused the last preemption. Number 0: unknown.
  package var preemptor = TaskNumber(0)
  /// The last attempts, oldest first.
  package var pastAttempts: [PastAttempt] = []

  package init() {}

  package mutating func recordAttempt(_ attempt: PastAttempt) {
    if pastAttempts.count == PastAttempt.rememberedMax { pastAttempts.removeFirst() }
    pastAttempts.append(attempt)
  }

  /// Delay before the next attempt, counted from `retriedAt`.
  package func delay(by rule: RetryRule) -> TimeSpan {
    // The node doesn't know why the attempt is gone. If the task is the cause, the next node has some time.
    if reason == .exitUnknown, losses > 0 { return RetryRule().wait(after: UInt16(losses) - 1) }
    return retries > 0 ? rule.wait(after: retries - 1) : .zero
  }

  /// The attempt that was lost with its node, if it is the last one. It may return with the node.
  package var missing: PastAttempt? {
    guard let last = pastAttempts.last, last.reason == .nodeLost, last.ended == .none else { return nil }
    return last
  }

  /// Whether the command of an earlier attempt may have started.
  package var mayHaveRun: Bool { runCount > 0 }

  /// The number of earlier attempts whose command may have started.
  package var runCount: Int {
    max(0, Int(attempts) - pastAttempts.count { $0.reason == .dataMissing || $0.reason == .dataUnavailable })
  }

  /// Keeps the missing attempt from being resumed.
  package mutating func abandonMissing(for reason: FailureReason) {
    if missing != nil { pastAttempts[pastAttempts.count - 1].reason = reason }
  }

  /// Records an attempt as lost with its node.
  package mutating func lose(_ attempt: PastAttempt) {
    attempts &+= 1
    // An attempt that never started can't have harmed its node.
    if attempt.node != NodeNumber(0), losses < .max { losses += 1 }
    recordAttempt(attempt)
  }

  /// Removes the missing attempt from the record because its node returned with it.
  package mutating func resume() {
    guard let missing else { preconditionFailure("no attempt is missing") }
    pastAttempts.removeLast()
    lostAt = .none
    lostSize = nil
    attempts &-= 1
    if missing.node != NodeNumber(0), losses > 0 { losses -= 1 }
  }
}
