/// The state of a task.
@usableFromInline package enum TaskState: UInt8, Sendable, CaseIterable {
  /// Waits for its dependencies.
  case blocked
  /// Waits for its turn and for resources.
  case queued
  /// Assigned to a rack. The assignment is journaled before the launch is sent.
  case assigned
  /// An attempt has started on a node.
  case running
  case succeeded
  case failed
  case cancelled
  /// Not needed, because the task depended on a failure that didn't happen.
  case skipped

  /// All allowed transitions.
  ///
  /// `assigned → queued`: the rack returned the task. `assigned` or `running → queued`: the node was lost, or
  /// the task is retried after a failure. Failed, cancelled and skipped tasks start again when a user retries
  /// them, and so do completed ones whose files are lost. Their queued dependents are then blocked again.
  package static let transitions: [TaskState: Set<TaskState>] = [
    .blocked: [.queued, .failed, .cancelled, .skipped],
    .queued: [.blocked, .assigned, .failed, .cancelled],
    .assigned: [.queued, .running, .succeeded, .failed, .cancelled],
    .running: [.queued, .succeeded, .failed, .cancelled],
    .succeeded: [.blocked],
    .failed: [.blocked, .queued],
    .cancelled: [.blocked, .queued],
    .skipped: [.blocked, .queued],
  ]

  /// `transitions` as a bit set per state, for the hot path.
  private static let transitionMasks: [UInt8] = allCases.map { from in
    (transitions[from] ?? []).reduce(0) { $0 | 1 << $1.rawValue }
  }

  package func canBecome(_ next: TaskState) -> Bool {
    Self.transitionMasks[Int(rawValue)] & 1 << next.rawValue != 0
  }

  @inlinable package var isTerminal: Bool { rawValue >= TaskState.succeeded.rawValue }
  /// Whether an attempt of the task may hold resources.
  package var hasAttempt: Bool { self == .assigned || self == .running }

  /// The state as shown to users. `phase` is more precise.
  package var shown: String {
    switch self {
    case .blocked, .queued, .assigned: "pending"
    case .running: "running"
    case .succeeded: "completed"
    case .failed: "failed"
    case .cancelled, .skipped: "cancelled"
    }
  }

  package var phase: String { "\(self)" }
}
