/// A record in the journal: an event or a decision, never a command. Replay applies it and decides nothing.
package enum JournalEntry: Hashable, Sendable {
  case termBegan(Term)
  /// Later entries may use the formats and features of this version.
  case versionSet(ReleaseVersion)
  case jobSubmitted(SubmittedJob)
  /// The tasks get consecutive attempts from `first` on. The rack owns them until it returns them.
  case assigned(RackNumber, first: AttemptID, tasks: [TaskNumber])
  /// The members of a gang get consecutive attempts from `first` on. That is also the attempt of the task.
  case gangAssigned(TaskNumber, first: AttemptID, nodes: [NodeNumber])
  /// After the last member of a gang, `started` follows for its task.
  case membersStarted([TaskStart])
  /// Members that ended, were lost or were returned. After the last one, an entry for their task follows.
  case membersEnded([TaskEnd])
  /// Attempts that a rack returned before they started.
  case returned([TaskAttempt])
  /// Attempts on lost nodes.
  case lost([TaskAttempt], at: WallTime)
  /// Attempts on lost nodes, whose tasks wait for the node to return.
  case nodeAwaited([LostAttempt])
  /// The awaited nodes are back, and the attempts still exist.
  case nodeReturned([TaskNumber])
  case started([TaskStart])
  /// Lost nodes returned with attempts of tasks that were requeued meanwhile. The attempts are current again.
  case resumed([TaskStart])
  /// Attempts whose end is the result of their task.
  case ended([TaskEnd])
  /// Failed attempts of tasks that will be retried.
  case retried([TaskEnd])
  /// Tasks that ended without an attempt.
  case calledOff([TaskRange], FailureReason, at: WallTime)
  /// Running or assigned tasks that must be stopped for this reason.
  case endOrdered([TaskNumber], FailureReason)
  /// The tasks don't start until they are released.
  case held([TaskRange])
  case released([TaskRange])
  case prioritySet([TaskRange], Int32)
  indirect case jobAmended(JobAmendment)
  /// Later attempts of the tasks request other resources.
  indirect case resized([TaskRange], ResourceChange)
  /// Ended tasks run again, because a user retries them or because of lost or changed files.
  case seriesBegan([TaskRange])
  /// The reasons for the series that has just begun.
  case repeatsCounted([NumberedTask<RepeatRecord>])
  case policySet(PolicySetting)
  /// A new framework, or new settings of a known one.
  indirect case frameworkSubscribed(SubscribedFramework)
  /// The framework has ended. A new one can get its ID.
  indirect case frameworkRemoved(FrameworkNumber, FrameworkEnd)
  /// The framework has acknowledged the results of these tasks.
  case endsAcknowledged([TaskNumber])
  case roleSet(Role)
  /// The role returns to its default settings.
  case roleForgotten(String)
  indirect case limitChanged(LimitChange)
  indirect case scheduleChanged(ScheduleChange)
  /// The job accepts no more tasks. A reason other than `.none` means that all its tasks were stopped.
  case jobClosed(JobNumber, FailureReason, at: WallTime)
  /// A user has deleted the files of the job.
  case filesDeleted(JobNumber)
  /// Adds or replaces records of a task's files, apart from its result. `nil`: its lineage stays.
  indirect case filesRecorded(TaskNumber, [WrittenFile], Lineage?)
  /// A job reads shared files for the first time.
  indirect case dataSetsPinned(DataSetPins)
  /// Replaces the inventory of a node's share.
  indirect case dataSetRecorded(DataSetRecord)
  /// Finished jobs leave the state. The leader's archive already has them.
  case jobsArchived([JobNumber])
  /// An archived job returns, because a request changes it or depends on it.
  indirect case jobUnarchived(ArchivedJob)
  /// A user has removed finished jobs from the state and from the archive.
  case jobsForgotten([JobNumber])
  case rackGranted(RackOwnership)
  case nodePlaced(RegisteredNode, RackNumber)
  case nodeMarked(NodeNumber, lost: Bool)
  /// The node may have no record of earlier starts, because it has a new disk or had a power cut.
  case nodeReset(NodeNumber, incarnation: UInt64)
  /// An operator took the node out of service, or put it back.
  case nodeDrained(NodeNumber, Drain)
  case nodeResumed(NodeNumber)
  /// Replaces the maintenance windows of a node. They are sorted by start.
  case windowsSet(NodeNumber, [MaintenanceWindow])
  /// Whether the node stays in its rack, even if its agent names another one.
  case nodeKept(NodeNumber, Bool)
  /// An operator removed the node. Its name may return as a new node.
  case nodeForgotten(NodeNumber)
  /// The node has synced files of ended tasks, or has lost them in a power cut.
  case writesSettled(NodeNumber, NodeWrites)
  case accessChanged(AccessChange)
  case commanded(CommandRecord)
  /// A command has succeeded. It has caused the last `changes` entries.
  indirect case receiptIssued(CommandReceipt, changes: Int)
  indirect case poolChanged(PoolChange)
  indirect case messagesChanged(MessageChange)
}

/// A job with its assigned numbers.
package struct SubmittedJob: Hashable, Sendable {
  package var number: JobNumber
  package var firstTask: TaskNumber
  package var firstTemplate: TemplateNumber
  package var submitted: WallTime
  package var spec: JobSpec
  /// The tasks that each of `spec.externalDependencies` refers to.
  package var externalTargets: [ExternalTarget]
  /// Constraints that apply to every task, in addition to its own.
  ///
  /// They come from the demand under which a framework accepted the offer.
  package var constraints: [AttributeConstraint]
  /// Whether tasks with a time limit need a node with that much time left.
  ///
  /// It is only set in clusters whose nodes can end, because each time limit then makes a shape of its own.
  package var needsTimeLeft: Bool
  /// The term of the submission, in snapshots and in the archive. The journal implies it, and has 0.
  package var term: Term
  /// The number that users see. The journal implies it, too.
  package var serial: UInt64
  /// The number of tasks in the earlier parts of an open job. The journal implies it, too.
  package var position = 0

  package init(
    number: JobNumber,
    firstTask: TaskNumber,
    firstTemplate: TemplateNumber,
    submitted: WallTime,
    spec: JobSpec,
    externalTargets: [ExternalTarget] = [],
    constraints: [AttributeConstraint] = [],
    needsTimeLeft: Bool = false,
    term: Term = Term(0),
    serial: UInt64 = 0
  ) {
    self.number = number
    self.firstTask = firstTask
    self.firstTemplate = firstTemplate
    self.submitted = submitted
    self.spec = spec
    self.externalTargets = externalTargets
    self.constraints = constraints
    self.needsTimeLeft = needsTimeLeft
    self.term = term
    self.serial = serial
  }

  /// The templates used to launch the tasks.
  package var templates: [TaskTemplate] {
    let hasGroups = spec.templates.contains { !$0.placement.antiAffinity.isEmpty }
    guard !constraints.isEmpty || needsTimeLeft || hasGroups else { return spec.templates }
    return spec.templates.map { template in
      var template = template
      template.placement = template.placement.owned(by: spec.user)
      template.constraints = (template.constraints + constraints).normalised
      return needsTimeLeft ? template.needingTimeLeft : template
    }
  }
}

/// Tasks that another job waits for, as a range of indices in their job.
///
/// An open job consists of several parts, each with its own number. `count` 0: the whole job, including tasks
/// added later.
package struct ExternalTarget: Hashable, Sendable {
  package var job: JobNumber
  package var first: UInt32
  package var count: UInt32
  /// Why the dependency isn't met, while the master's state lacks the target. `.none`: it is met then.
  package var verdict = FailureReason.none

  package init(job: JobNumber, first: UInt32, count: UInt32) {
    self.job = job
    self.first = first
    self.count = count
  }

  package init(_ indices: Range<Int>, of job: JobNumber) {
    self.init(job: job, first: UInt32(indices.lowerBound), count: UInt32(indices.count))
  }

  package static func whole(_ job: JobNumber) -> ExternalTarget {
    ExternalTarget(job: job, first: 0, count: 0)
  }

  package var isWhole: Bool { count == 0 }
  package var indices: Range<Int> { Int(first)..<Int(first) + Int(count) }
}

/// Consecutive tasks of one job.
package struct TaskRange: Hashable, Sendable {
  package var first: TaskNumber
  package var count: UInt32

  package init(first: TaskNumber, count: UInt32) {
    self.first = first
    self.count = count
  }

  /// The number after the last task.
  package var end: TaskNumber { TaskNumber(first.rawValue + UInt64(count)) }
}

extension [TaskRange] {
  /// Total number of tasks in all ranges.
  package var taskCount: Int { reduce(0) { $0 + Int($1.count) } }

  /// Appends a task. Extends the last range if the task follows it.
  package mutating func append(_ task: TaskNumber) {
    append(TaskRange(first: task, count: 1), joining: true)
  }

  /// Appends a range. With `joining`, extends the last range if `run` follows it.
  package mutating func append(_ run: TaskRange, joining: Bool) {
    if joining, let last = last, last.end == run.first {
      self[count - 1].count += run.count
    } else {
      append(run)
    }
  }
}

/// The assignment of a rack to a rack-scheduler process.
package struct RackOwnership: Hashable, Sendable {
  package var rack: RackNumber
  package var name: String
  package var incarnation: UInt64
  package var generation: Generation
  /// Whether an operator or the rack's nodes chose this process. Balancing then leaves the rack there.
  package var isSetByOperator: Bool

  package init(
    rack: RackNumber,
    name: String,
    incarnation: UInt64,
    generation: Generation,
    isSetByOperator: Bool = false
  ) {
    self.rack = rack
    self.name = name
    self.incarnation = incarnation
    self.generation = generation
    self.isSetByOperator = isSetByOperator
  }
}
