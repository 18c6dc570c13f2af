/// A part of the master's state at one position of the journal.
///
/// All parts in order give the same state as replaying the journal up to that position. Counts, sums and
/// reverse dependencies are left out because they can be computed from the rest.
package enum SnapshotPart: Hashable, Sendable {
  /// The first part. It occurs once.
  case head(SnapshotHead)
  /// Jobs in the order of their numbers, before all tasks.
  case jobs([SnapshotJob])
  /// Tasks with an attempt, in the order of their numbers.
  case active([NumberedTask<ActiveTask>])
  /// The members of a task in `active`.
  case gang(TaskNumber, GangRecord)
  /// Retry states of unfinished tasks, in the order of their numbers.
  case setbacks([NumberedTask<RetryState>])
  /// Tasks that wait for a lost node, in the order of their numbers.
  case awaited([NumberedTask<NodeNumber>])
  /// The starts of the current attempts that have units with IDs.
  case unitGrants([TaskStart])
  /// Tasks whose result their framework hasn't acknowledged, in the order of their numbers.
  case unacknowledged([NumberedTask<UnacknowledgedEnd>])
  /// Outputs that other tasks may refer to, in the order of their tasks' numbers.
  case outputs(OutputRecords)
  /// Cancelled tasks with their users, in the order of their numbers.
  case cancellations([CommandRecord])
  /// The receipts of one user, oldest first.
  case receipts([CommandReceipt])
  /// In the order in which each job has read its files.
  case dataSetPins(DataSetPins)
  case dataSetRecord(DataSetRecord)
  /// Changes that create the schedules.
  case schedules([ScheduleChange])
  /// Pools with their machines. A cluster that never had a pool or a limit lacks this part.
  case pools(PoolSnapshot)
  /// Channels, events and messages, after all jobs.
  case messages(MessageChange)
  /// Nodes with unsynced or lost files of tasks, in the order of their numbers.
  case writes([SnapshotWrites])
}

/// A value that belongs to one task.
package struct NumberedTask<Value: Hashable & Sendable>: Hashable, Sendable {
  package var task: TaskNumber
  package var value: Value

  package init(task: TaskNumber, value: Value) {
    self.task = task
    self.value = value
  }
}

/// The small tables of the state, and the sizes of the large ones.
package struct SnapshotHead: Hashable, Sendable {
  package var term: Term
  /// The number of the next attempt in this term.
  package var nextAttempt: UInt64
  package var lastGeneration: Generation
  package var policy: PolicySetting
  package var runTimes: ObservedRunTimes
  /// Racks in the order of their numbers.
  package var racks: [RackOwnership]
  package var nodes: [SnapshotNode]
  /// Frameworks in the order of their numbers.
  package var frameworks: [SnapshotFramework]
  /// Roles, sorted by name.
  package var roles: [Role]
  package var jobCount: Int
  package var taskCount: Int
  package var activeCount: Int
  /// The last number that was assigned as a job's ID.
  package var lastJobID: UInt64
  /// When the last journal entry was written.
  package var wall: WallTime
  /// Tokens, invitations and joined nodes, sorted by ID.
  package var credentials: [CredentialRecord] = []
  /// Names of removed nodes, sorted.
  package var blockedNames: [String] = []
  /// The changes that restore the limits of users.
  package var limits: [LimitChange] = []
  /// In the order of their numbers.
  package var resizedTemplates: [ResizedTemplate] = []
  /// In the order of the tasks' numbers.
  package var repeats: [NumberedTask<RepeatRecord>] = []
  /// The next numbers. The tables lack some lower ones.
  package var nextJob = JobNumber(1)
  package var nextTask = TaskNumber(1)
  package var nextTemplate = TemplateNumber(0)
  package var nextFramework = FrameworkNumber(1)
  package var removed = RemovedJobs()
  /// Tasks that ended without success.
  package var unsuccessful: [FailureReason: Int] = [:]
  package var ledger = UsageLedger()
  package var version = ReleaseVersion.baseline

  package init(
    term: Term,
    nextAttempt: UInt64,
    lastGeneration: Generation,
    policy: PolicySetting,
    runTimes: ObservedRunTimes,
    racks: [RackOwnership],
    nodes: [SnapshotNode],
    frameworks: [SnapshotFramework] = [],
    roles: [Role] = [],
    jobCount: Int,
    taskCount: Int,
    activeCount: Int,
    lastJobID: UInt64 = 0,
    wall: WallTime
  ) {
    self.term = term
    self.nextAttempt = nextAttempt
    self.lastGeneration = lastGeneration
    self.policy = policy
    self.runTimes = runTimes
    self.racks = racks
    self.nodes = nodes
    self.frameworks = frameworks
    self.roles = roles
    self.jobCount = jobCount
    self.taskCount = taskCount
    self.activeCount = activeCount
    self.lastJobID = lastJobID
    self.wall = wall
  }
}

/// A node in the registry.
package struct SnapshotNode: Hashable, Sendable {
  package var node: RegisteredNode
  package var rack: RackNumber
  package var isLost: Bool
  package var lostBefore: AttemptID
  package var movedBefore: AttemptID
  package var resetBefore: AttemptID
  package var incarnation: UInt64
  package var isReturning: Bool
  package var isForgotten: Bool
  package var drain: Drain?
  package var windows: [MaintenanceWindow]
  /// Whether the node stays in its rack, even if its agent names another one.
  package var isKept: Bool

  package init(
    node: RegisteredNode,
    rack: RackNumber,
    isLost: Bool,
    lostBefore: AttemptID,
    movedBefore: AttemptID,
    resetBefore: AttemptID,
    incarnation: UInt64,
    isReturning: Bool,
    isForgotten: Bool,
    drain: Drain?,
    windows: [MaintenanceWindow] = [],
    isKept: Bool
  ) {
    self.node = node
    self.rack = rack
    self.isLost = isLost
    self.lostBefore = lostBefore
    self.movedBefore = movedBefore
    self.resetBefore = resetBefore
    self.incarnation = incarnation
    self.isReturning = isReturning
    self.isForgotten = isForgotten
    self.drain = drain
    self.windows = windows
    self.isKept = isKept
  }
}

package struct SnapshotFramework: Hashable, Sendable {
  package var framework: SubscribedFramework
  /// `nil`: the framework hasn't ended.
  package var end: FrameworkEnd?

  package init(framework: SubscribedFramework, end: FrameworkEnd?) {
    self.framework = framework
    self.end = end
  }
}

package struct SnapshotJob: Hashable, Sendable {
  package var job: SubmittedJob
  package var ended: WallTime
  /// When an open job was closed.
  package var closed: WallTime
  /// Why the whole job was stopped. `.none`: a user closed it.
  package var closedFor: FailureReason
  package var states: TaskStates
  /// Priorities that differ from those of the templates.
  package var priorities: [RunLengthMap<Int32>.ValueRun]
  package var unstartedEnds: [RunLengthMap<UnstartedEnd>.ValueRun]
  /// Templates of tasks with other resources than submitted.
  package var resized: [RunLengthMap<TemplateNumber>.ValueRun]
  /// Whether ended tasks of the job were retried.
  package var hasRetriedEndedTasks: Bool
  /// The first free attempt when the job last ended.
  package var attemptAfterEnd: AttemptID
  package var lastEnd: LastEnd
  package var reasons: FailureReasons
  package var locality: LocalityCounts
  package var usage: UsageSum
  package var requeues: UInt32
  package var archivedAdditions = ArchivedAdditions()

  package init(
    job: SubmittedJob,
    ended: WallTime,
    closed: WallTime = .none,
    closedFor: FailureReason = .none,
    states: TaskStates,
    priorities: [RunLengthMap<Int32>.ValueRun] = [],
    unstartedEnds: [RunLengthMap<UnstartedEnd>.ValueRun] = [],
    resized: [RunLengthMap<TemplateNumber>.ValueRun] = [],
    hasRetriedEndedTasks: Bool = false,
    attemptAfterEnd: AttemptID = .none,
    lastEnd: LastEnd = LastEnd(),
    reasons: FailureReasons = [],
    usage: UsageSum = UsageSum(),
    requeues: UInt32 = 0,
    locality: LocalityCounts = LocalityCounts()
  ) {
    self.job = job
    self.ended = ended
    self.closed = closed
    self.closedFor = closedFor
    self.states = states
    self.priorities = priorities
    self.unstartedEnds = unstartedEnds
    self.resized = resized
    self.hasRetriedEndedTasks = hasRetriedEndedTasks
    self.attemptAfterEnd = attemptAfterEnd
    self.lastEnd = lastEnd
    self.reasons = reasons
    self.locality = locality
    self.usage = usage
    self.requeues = requeues
  }
}

/// Result of the task in a job that ended last.
package struct LastEnd: Hashable, Sendable {
  package var reason = FailureReason.none
  /// The exit code, or the negated signal number.
  package var status: Int32 = 0

  package init(reason: FailureReason = .none, status: Int32 = 0) {
    self.reason = reason
    self.status = status
  }
}

/// The end of tasks that had no attempt.
package struct UnstartedEnd: Hashable, Sendable {
  package var reason: FailureReason
  package var at: WallTime

  package init(_ reason: FailureReason, at wall: WallTime) {
    self.reason = reason
    at = wall
  }
}
