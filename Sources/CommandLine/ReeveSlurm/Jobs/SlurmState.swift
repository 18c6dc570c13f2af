import ReeveAPI

/// Slurm's states with their long and short names. Reeve never has those after `timeout`, but filters name them.
enum SlurmState: String, CaseIterable, Sendable {
  case cancelled = "CANCELLED CA", completed = "COMPLETED CD", completing = "COMPLETING CG"
  case failed = "FAILED F"
  case nodeFail = "NODE_FAIL NF", outOfMemory = "OUT_OF_MEMORY OOM", pending = "PENDING PD"
  case preempted = "PREEMPTED PR", running = "RUNNING R", timeout = "TIMEOUT TO"
  case bootFail = "BOOT_FAIL BF", configuring = "CONFIGURING CF", deadline = "DEADLINE DL"
  case requeued = "REQUEUED RQ", requeueFed = "REQUEUE_FED RF", requeueHold = "REQUEUE_HOLD RH"
  case reservationHold = "RESV_DEL_HOLD RD", resizing = "RESIZING RS", revoked = "REVOKED RV"
  case signaling = "SIGNALING SI", specialExit = "SPECIAL_EXIT SE", stageOut = "STAGE_OUT SO"
  case stopped = "STOPPED ST", suspended = "SUSPENDED S"

  private static let names = Dictionary(
    uniqueKeysWithValues: allCases.map { ($0, $0.rawValue.split(separator: " ").map(String.init)) }
  )

  var name: String { Self.names[self]?[0] ?? "" }
  var shortName: String { Self.names[self]?[1] ?? "" }

  var hasEnded: Bool {
    switch self {
    case .cancelled, .completed, .failed, .nodeFail, .outOfMemory, .preempted, .timeout: true
    default: false
    }
  }

  /// Reads a long or short name in any case.
  init?(name: String) {
    guard let state = Self.names.first(where: { $0.value.contains(name.uppercased()) })?.key else {
      return nil
    }
    self = state
  }

  init(_ task: Reeve_Api_V1_TaskRecord) {
    self =
      switch (task.state, task.reason) {
      case (.running, _): task.stopping ? .completing : .running
      case (.completed, _): .completed
      case (.cancelled, _), (.failed, .dependencyFailed): .cancelled
      case (.failed, .timedOut): .timeout
      case (.failed, .outOfMemory): .outOfMemory
      case (.failed, .nodeLost), (.failed, .exitUnknown), (.failed, .interrupted): .nodeFail
      case (.failed, .preempted): .preempted
      case (.failed, _): .failed
      default: .pending
      }
  }

  /// Reads the names in a filter, which can include `all`.
  static func all(named names: [String]) throws -> Set<Self> {
    try names.reduce(into: []) { states, name in
      guard name.lowercased() != "all" else { return states.formUnion(allCases) }
      guard let state = Self(name: name) else {
        let valid = allCases.map(\.name).joined(separator: ",")
        throw SlurmError("Invalid job state specified: \(name)\nValid job states include: \(valid)")
      }
      states.insert(state)
    }
  }
}
