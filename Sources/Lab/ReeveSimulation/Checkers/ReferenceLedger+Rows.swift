import ReeveModel

extension ReferenceLedger {
  /// All tasks with the same job ID.
  struct LedgerJob: Sendable {
    var parts: [LedgerPart]
    var isOpen: Bool
    var isStopped = false
    /// The number of new series.
    var seriesCount = 0
    /// The tasks that depend on the whole job.
    var dependents: [Int] = []

    var count: Int { parts.reduce(0) { $0 + $1.layout.count } }
    var tasks: [Int] { parts.flatMap { Array($0.tasks) } }
  }

  /// Tasks that were submitted together.
  struct LedgerPart: Sendable {
    var spec: JobSpec
    var layout: TaskLayout
    var firstTask: Int
    var tasks: Range<Int> { firstTask..<firstTask + layout.count }
  }

  /// A dependency on some tasks or on a whole job, with the condition that all of them must meet.
  struct LedgerDependency: Sendable {
    var targets: [Int]
    var wholeJob: JobID?
    /// Whether a failure counts only when all targets have ended.
    var awaitsEnd = false
    var kind: DependencyKind

    var condition: DependencyKind.Condition { kind.condition }
  }

  /// The members of a gang's last attempt.
  struct LedgerGang: Sendable {
    let first: AttemptID
    let nodes: [NodeNumber]
    var started: Set<AttemptID> = []
    var ends: [AttemptID: TaskEnd] = [:]

    var attempts: [AttemptID] { nodes.indices.map { first.advanced(by: $0) } }
  }

  struct LedgerTask: Sendable {
    var job: JobID
    var part: JobNumber
    var user: String
    /// Empty for the tasks of frameworks.
    var role: String
    var isOfFramework: Bool
    var templateIndex: Int
    /// Equal for tasks of equal shapes.
    var shapeIndex: Int
    /// The longest chain of dependent tasks that the task begins. `nil`: unknown.
    var chain: Float?
    /// The template, with the resources that the task requests now.
    var template: TaskTemplate { didSet { amounts = template.shape.amounts } }
    /// The template of its last attempt.
    var assignedTemplate: TaskTemplate { didSet { assignedAmounts = assignedTemplate.shape.amounts } }
    /// The resources of both templates. They are stored, because computed properties copy the whole task.
    var amounts: ResourceSet
    var assignedAmounts: ResourceSet
    /// The last journaled size of its last attempt. `nil`: it has its request.
    var size: Resources?
    var edges: [LedgerDependency]
    var dependents: [Int] = []
    var priority: Int32
    var isHeld = false
    /// Whether all dependencies were met at some time in this series.
    var wasReady = false
    /// Whether the task may wait in the queue, because it was tried before or its array is limited.
    var mayWait = false
    var series = 0
    var state: TaskState
    var attempt = AttemptID.none
    /// The number of nodes that were lost while the task ran.
    var losses = 0 { didSet { runsAlone = losses + 1 >= Limits.defaultNodeLosses } }
    /// Whether the task needs a node for itself, because it has lost several.
    var runsAlone = false
    var preemptions = 0
    var retries = 0
    /// The last lost attempt. `none`: there is none, or a later attempt has ended.
    var missing = AttemptID.none
    var isCancelOrdered = false
    /// Whether the current attempt is being stopped for a requeue, or because its inputs have changed.
    var isRestartOrdered = false
    /// Whether an attempt of the task was lost or returned.
    var wasRequeued = false
    var reason = FailureReason.none

    var isEndOrdered: Bool { isCancelOrdered || isRestartOrdered }
    var heldAmounts: ResourceSet {
      var amounts = assignedAmounts
      amounts.standard = size ?? amounts.standard
      return amounts
    }
    /// The amounts that its next attempt adds to limits, and those of its last one.
    var limitedAmounts: ResourceSet { amounts.withMaximum(of: template) }
    var limitedUse: ResourceSet { heldAmounts.withMaximum(of: assignedTemplate) }
    var readsData: Bool { !template.inputs.isEmpty }
    var shape: Shape {
      var shape = template.shape
      if runsAlone { shape.placement.isExclusive = true }
      return shape
    }

    mutating func requeue() {
      state = .queued
      wasRequeued = true
    }

    mutating func lose(_ attempt: AttemptID) {
      if state == .running { losses += 1 }
      // The task then waits for a node of its own, and others of its shape may overtake it.
      if runsAlone { mayWait = true }
      missing = attempt
      requeue()
    }
  }
}

extension ResourceSet {
  /// Limits count the memory to which a task can grow. An exclusive one has its node from the start.
  fileprivate func withMaximum(of template: borrowing TaskTemplate) -> ResourceSet {
    guard !template.placement.isExclusive else { return self }
    var amounts = self
    amounts.standard.memory = Swift.max(standard.memory, template.memoryMax ?? 0)
    return amounts
  }
}

extension JournalEntry {
  /// The tasks that get an attempt. `nil`: the entry is no assignment.
  var assignedTasks: [TaskNumber]? {
    switch self {
    case .assigned(_, _, let tasks): tasks
    case .gangAssigned(let task, _, _): [task]
    default: nil
    }
  }
}
