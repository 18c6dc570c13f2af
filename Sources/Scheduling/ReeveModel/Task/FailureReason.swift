/// Why a task or an attempt failed. Codes are part of the API and never change their meaning.
package enum FailureReason: UInt8, Sendable, CaseIterable {
  case none = 0
  case exitCode = 1
  case signal = 2
  case timedOut = 3
  case outOfMemory = 4
  case outOfDisk = 5
  case couldNotStart = 6
  case nodeLost = 7
  case dependencyFailed = 8
  case cancelled = 9
  /// The exit status is unknown because the supervisor died, alone or with its machine.
  case exitUnknown = 10
  /// The task was stopped or never started because too many tasks of its job failed.
  case jobStopped = 11
  /// The task depended on a failure that didn't happen.
  case notNeeded = 12
  /// The attempt was stopped to make room for another task, or for a drain.
  case preempted = 13
  /// The attempt was stopped because its machine was taken away.
  case interrupted = 14
  /// The member of a gang was stopped because another one ended. No task has this reason.
  case gangStopped = 15
  /// The attempt was stopped because a user has requeued its task. This uses no retry.
  case requeued = 16
  /// No node has one of the inputs, or the task succeeded without writing a declared output. Or a power cut
  /// has hit one of its dependencies.
  case dataMissing = 20
  /// Nodes have the inputs, but no complete copy could be read.
  case dataUnavailable = 21
  /// The attempt was stopped because a task that it reads from gave other results. Its task is requeued and
  /// uses no retry.
  case inputChanged = 22
  /// The driver couldn't bring the task's image to the node.
  case imageMissing = 30
  /// The driver couldn't run the task.
  case driverFailed = 31

  /// The value of `reason` for scripts.
  package var code: String {
    switch self {
    case .none: ""
    case .exitCode: "exit-code"
    case .signal: "signal"
    case .timedOut: "timed-out"
    case .outOfMemory: "out-of-memory"
    case .outOfDisk: "out-of-disk"
    case .couldNotStart: "could-not-start"
    case .nodeLost: "node-lost"
    case .dependencyFailed: "dependency-failed"
    case .cancelled: "cancelled"
    case .exitUnknown: "exit-unknown"
    case .jobStopped: "job-stopped"
    case .notNeeded: "not-needed"
    case .preempted: "preempted"
    case .interrupted: "interrupted"
    case .gangStopped: "gang-stopped"
    case .requeued: "requeued"
    case .dataMissing: "data-missing"
    case .dataUnavailable: "data-unavailable"
    case .inputChanged: "input-changed"
    case .imageMissing: "image-missing"
    case .driverFailed: "driver-failed"
    }
  }

  package init?(code: String) {
    guard let reason = Self.allCases.first(where: { $0.code == code && $0 != .none }) else { return nil }
    self = reason
  }

  /// Whether a retry can help. False for cancelled and skipped tasks, and for those that never ran.
  package var mayBeRetried: Bool {
    switch self {
    case .none, .dependencyFailed, .cancelled, .jobStopped, .notNeeded, .gangStopped, .inputChanged,
      .requeued:
      false
    case .exitCode, .signal, .timedOut, .outOfMemory, .outOfDisk, .couldNotStart, .nodeLost, .exitUnknown,
      .preempted, .interrupted, .dataMissing, .dataUnavailable, .imageMissing, .driverFailed:
      true
    }
  }

  /// Whether the command never ran, so that the attempt has no output.
  package var precedesStart: Bool { self == .couldNotStart || self == .imageMissing }

  /// Whether an agent reports the attempt as lost with its node.
  ///
  /// Either the node was shut down, or the supervisor died and the exit status is unknown.
  package var isNodeLoss: Bool { self == .nodeLost || self == .exitUnknown }

  /// Whether a task can continue from its last state after being stopped for this reason.
  ///
  /// `outOfMemory` is included because a node may lack memory for a task that has grown. If the kernel kills
  /// a task for that, no command is sent and its state may be inconsistent.
  package var leavesUnfinished: Bool { isEviction || self == .timedOut || self == .outOfMemory }

  /// Whether the attempt had to leave its node without a fault of its own.
  package var isEviction: Bool { self == .preempted || self == .interrupted || self == .requeued }

  /// Whether the master has stopped the attempt in order to run its task again. A cancel replaces this reason.
  package var isRestart: Bool { self == .requeued || self == .inputChanged }

  /// The final state of a task that ended for this reason.
  package var outcome: TaskState {
    switch self {
    case .none: .succeeded
    case .cancelled, .jobStopped: .cancelled
    case .notNeeded: .skipped
    default: .failed
    }
  }
}

/// A set of reasons, with one bit for each raw value.
package struct FailureReasons: OptionSet, Hashable, Sendable {
  package let rawValue: UInt64

  package init(rawValue: UInt64) { self.rawValue = rawValue }
  package init(_ reason: FailureReason) { rawValue = reason == .none ? 0 : 1 << reason.rawValue }
}
