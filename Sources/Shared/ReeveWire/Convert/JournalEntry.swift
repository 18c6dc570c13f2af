import FoundationEssentials
package import ReeveModel

extension Reeve_V1_Fact {
  package init(_ model: JournalEntry) {
    self.init()
    switch model {
    case .termBegan(let term): termBegan.term = term.rawValue
    case .versionSet(let version): versionSet = version.number
    case .jobSubmitted(let job): jobSubmitted = Reeve_V1_JobSubmitted(job)
    case .assigned(let rack, let first, let tasks): assigned = .init(tasks, first: first, rack: rack)
    case .gangAssigned(let task, let first, let nodes): gangAssigned = .init(task, first: first, nodes: nodes)
    case .membersStarted(let starts): membersStarted = Reeve_V1_StartColumns(starts)
    case .membersEnded(let ends): membersEnded = Reeve_V1_EndColumns(ends)
    case .returned(let attempts): returned = Reeve_V1_AttemptColumns(attempts)
    case .lost(let attempts, let wall): lost = .init(attempts, at: wall)
    case .started(let starts): started = Reeve_V1_StartColumns(starts)
    case .resumed(let starts): resumed = Reeve_V1_StartColumns(starts)
    case .ended(let ends): ended = Reeve_V1_EndColumns(ends)
    case .retried(let ends): retried = Reeve_V1_EndColumns(ends)
    case .calledOff(let runs, let reason, let wall): calledOff = .init(runs, reason, at: wall)
    case .endOrdered(let tasks, let reason): endOrdered = .init(tasks, reason)
    case .held(let runs): held = Reeve_V1_TaskRuns(runs)
    case .released(let runs): released = Reeve_V1_TaskRuns(runs)
    case .prioritySet(let runs, let priority): prioritySet = .init(runs, priority)
    case .seriesBegan(let runs): seriesBegan = Reeve_V1_TaskRuns(runs)
    case .resized(let runs, let change): resized = .init(runs, change)
    case .repeatsCounted(let rows): repeatsCounted = Reeve_V1_RepeatColumns(rows)
    case .policySet(let setting): policySet = Reeve_V1_PolicySet(setting)
    case .jobClosed(let job, let reason, let wall): jobClosed = .init(job, reason, at: wall)
    case .frameworkSubscribed(let framework): frameworkSubscribed = Reeve_V1_SubscribedFramework(framework)
    case .frameworkRemoved(let number, let end):
      frameworkRemoved.framework = number.rawValue
      frameworkRemoved.end = Reeve_V1_FrameworkEnd(end)
    case .endsAcknowledged(let tasks): endsAcknowledged.tasks = tasks.map { $0.rawValue }
    case .roleSet(let role): roleSet = Reeve_V1_Role(role)
    case .limitChanged(let change): limitChanged = Reeve_V1_LimitChange(change)
    case .scheduleChanged(let change): scheduleChanged = Reeve_V1_ScheduleChange(change)
    case .roleForgotten(let name): roleForgotten.name = name
    case .rackGranted(let grant): rackGranted = Reeve_V1_RackGranted(grant)
    case .nodePlaced(let node, let rack): nodePlaced = Reeve_V1_NodePlaced(node, in: rack)
    case .nodeMarked(let node, let isLost): nodeMarked = .init(node, isLost: isLost)
    case .nodeReset(let node, let incarnation):
      nodeReset.node = node.rawValue
      nodeReset.incarnation = incarnation
    case .nodeAwaited(let attempts): nodeAwaited = Reeve_V1_LostColumns(attempts)
    case .nodeReturned(let tasks): nodeReturned.tasks = tasks.map { $0.rawValue }
    case .windowsSet(let node, let windows):
      windowsSet.node = node.rawValue
      windowsSet.windows = windows.map { Reeve_V1_MaintenanceWindow($0) }
    case .nodeDrained(let node, let drain): nodeDrained = .init(node, drain)
    case .dataSetsPinned(let pins): dataSetsPinned = Reeve_V1_DataSetPins(pins)
    case .dataSetRecorded(let record): dataSetRecorded = Reeve_V1_DataSetRecord(record)
    case .filesRecorded(let task, let files, let lineage):
      filesRecorded = Reeve_V1_FilesRecorded(files, lineage, of: task)
    case .jobAmended(let amendment): jobAmended = Reeve_V1_JobAmended(amendment)
    case .filesDeleted(let job): filesDeleted = job.rawValue
    case .jobsArchived(let jobs): jobsArchived.jobs = jobs.map { $0.rawValue }
    // The job was encoded before, for the archive.
    case .jobUnarchived(let job): jobUnarchived = Data((try? encodeArchivedJob(job)) ?? [])
    case .jobsForgotten(let jobs): jobsForgotten.jobs = jobs.map { $0.rawValue }
    case .nodeResumed(let node): nodeResumed.node = node.rawValue
    case .nodeKept(let node, let isKept): nodeKept = .init(node, isKept: isKept)
    case .nodeForgotten(let node): nodeForgotten.node = node.rawValue
    case .writesSettled(let node, let writes): writesSettled = .init(node, writes)
    case .accessChanged(let change): accessChanged = Reeve_V1_AccessChange(change)
    case .receiptIssued(let receipt, let changes): receiptIssued = .init(receipt, changes: changes)
    case .commanded(let record): commanded = Reeve_V1_CommandRecord(record)
    case .poolChanged(let change): poolChanged = Reeve_V1_PoolChange(change)
    case .messagesChanged(let change): messagesChanged = Reeve_V1_MessageChange(change)
    }
  }
}

extension JournalEntry {
  package init(wire: Reeve_V1_Fact) throws(WireError) {
    switch wire.fact {
    case .termBegan(let began): self = .termBegan(try Term("term_began.term", wire: began.term))
    case .versionSet(let number): self = .versionSet(ReleaseVersion(number: number))
    case .jobSubmitted(let job):
      self = .jobSubmitted(try part("job_submitted", job, SubmittedJob.init(wire:)))
    case .assigned(let row): self = try part("assigned", row, JournalEntry.init(assigned:))
    case .gangAssigned(let gang): self = try JournalEntry(gang: gang)
    case .membersStarted(let rows): self = .membersStarted(try [TaskStart]("members_started", wire: rows))
    case .membersEnded(let columns): self = .membersEnded(try [TaskEnd]("members_ended", wire: columns))
    case .returned(let columns): self = .returned(try [TaskAttempt]("returned", wire: columns))
    case .lost(let row):
      self = try .lost([TaskAttempt]("lost", wire: row.attempts), at: WallTime("lost", wire: row.wallMicros))
    case .started(let columns): self = .started(try [TaskStart]("started", wire: columns))
    case .resumed(let columns): self = .resumed(try [TaskStart]("resumed", wire: columns))
    case .ended(let columns): self = .ended(try [TaskEnd]("ended", wire: columns))
    case .retried(let columns): self = .retried(try [TaskEnd]("retried", wire: columns))
    case .calledOff(let unstartedEnds): self = try JournalEntry(calledOff: unstartedEnds)
    case .endOrdered(let ordered): self = try JournalEntry(ordered: ordered)
    case .held(let runs): self = .held(try [TaskRange]("held", wire: runs))
    case .released(let runs): self = .released(try [TaskRange]("released", wire: runs))
    case .prioritySet(let set):
      self = .prioritySet(try [TaskRange]("priority_set.tasks", wire: set.tasks), set.priority)
    case .seriesBegan(let runs): self = .seriesBegan(try [TaskRange]("series_began", wire: runs))
    case .resized(let row):
      self = .resized(try [TaskRange]("resized.tasks", wire: row.tasks), try ResourceChange(wire: row.change))
    case .repeatsCounted(let columns): self = .repeatsCounted(try [NumberedTask<RepeatRecord>](wire: columns))
    case .policySet(let set): self = .policySet(try part("policy_set", set, PolicySetting.init(wire:)))
    case .jobClosed(let closedJob): self = try JournalEntry(closed: closedJob)
    case .frameworkSubscribed(let framework): self = try JournalEntry(subscribed: framework)
    case .frameworkRemoved(let removed):
      self = .frameworkRemoved(FrameworkNumber(removed.framework), try FrameworkEnd(wire: removed.end))
    case .endsAcknowledged(let list):
      self = .endsAcknowledged(try [TaskNumber]("ends_acknowledged.tasks", wire: list.tasks))
    case .roleSet(let role): self = .roleSet(try part("role_set", role, Role.init(wire:)))
    case .limitChanged(let change): self = .limitChanged(try LimitChange(wire: change))
    case .scheduleChanged(let change): self = .scheduleChanged(try ScheduleChange(wire: change))
    case .roleForgotten(let forgotten): self = .roleForgotten(forgotten.name)
    case .rackGranted(let row): self = .rackGranted(try part("rack_granted", row, RackOwnership.init(wire:)))
    case .nodePlaced(let row):
      self = .nodePlaced(try part("node_placed", row, RegisteredNode.init(placed:)), RackNumber(row.rack))
    case .nodeMarked(let markedNode): self = .nodeMarked(NodeNumber(markedNode.node), lost: markedNode.lost)
    case .nodeReset(let row): self = .nodeReset(NodeNumber(row.node), incarnation: row.incarnation)
    case .nodeAwaited(let columns): self = .nodeAwaited(try [LostAttempt]("node_awaited", wire: columns))
    case .nodeReturned(let row): self = .nodeReturned(try .init("node_returned.tasks", wire: row.tasks))
    case .windowsSet(let row):
      self = .windowsSet(NodeNumber(row.node), try parts("windows", row.windows, MaintenanceWindow.init))
    case .nodeDrained(let row): self = try JournalEntry(drained: row)
    case .dataSetsPinned(let pins): self = .dataSetsPinned(try DataSetPins(wire: pins))
    case .dataSetRecorded(let record): self = .dataSetRecorded(try DataSetRecord(wire: record))
    case .filesRecorded(let row): self = try JournalEntry(files: row)
    case .jobAmended(let amended): self = .jobAmended(try JobAmendment(wire: amended))
    case .filesDeleted(let job): self = .filesDeleted(JobNumber(job))
    case .jobsArchived(let list): self = .jobsArchived(list.jobs.map { JobNumber($0) })
    case .jobUnarchived(let bytes): self = .jobUnarchived(try ArchivedJob(encoded: [UInt8](bytes)))
    case .jobsForgotten(let list): self = .jobsForgotten(list.jobs.map { JobNumber($0) })
    case .nodeResumed(let resumed): self = .nodeResumed(NodeNumber(resumed.node))
    case .nodeKept(let keptNode): self = .nodeKept(NodeNumber(keptNode.node), keptNode.kept)
    case .nodeForgotten(let forgotten): self = .nodeForgotten(NodeNumber(forgotten.node))
    case .writesSettled(let row):
      self = .writesSettled(NodeNumber(row.node), try NodeWrites("writes_settled.writes", wire: row.writes))
    case .accessChanged(let change): self = .accessChanged(try AccessChange("access_changed", wire: change))
    case .commanded(let record): self = .commanded(try CommandRecord(wire: record))
    case .receiptIssued(let row): self = try JournalEntry(issued: row)
    case .poolChanged(let change): self = .poolChanged(try PoolChange("pool_changed", wire: change))
    case .messagesChanged(let change): self = .messagesChanged(try MessageChange(wire: change))
    case nil: throw WireError("fact", "missing, or unknown to this version")
    }
  }

  private init(ordered: Reeve_V1_EndOrdered) throws(WireError) {
    let tasks = try [TaskNumber]("end_ordered.tasks", wire: ordered.tasks)
    self = .endOrdered(tasks, try FailureReason("end_ordered.reason", number: ordered.reason))
  }

  private init(drained: Reeve_V1_NodeDrained) throws(WireError) {
    let drain = try part("node_drained.drain") { () throws(WireError) in try Drain(wire: drained.drain) }
    self = .nodeDrained(NodeNumber(drained.node), drain)
  }

  private init(issued: Reeve_V1_ReceiptIssued) throws(WireError) {
    self = .receiptIssued(try CommandReceipt(wire: issued.receipt), changes: Int(issued.changes))
  }

  private init(subscribed: Reeve_V1_SubscribedFramework) throws(WireError) {
    self = .frameworkSubscribed(
      try part("framework_subscribed") { () throws(WireError) in try SubscribedFramework(wire: subscribed) }
    )
  }

  private init(closed: Reeve_V1_JobClosed) throws(WireError) {
    let wall = try WallTime("job_closed.wall_micros", wire: closed.wallMicros)
    let reason = try FailureReason("job_closed.reason", number: closed.reason)
    self = .jobClosed(JobNumber(closed.job), reason, at: wall)
  }

  private init(calledOff: Reeve_V1_CalledOff) throws(WireError) {
    self = .calledOff(
      try [TaskRange]("called_off.tasks", wire: calledOff.tasks),
      try FailureReason("called_off.reason", number: calledOff.reason),
      at: try WallTime("called_off.wall_micros", wire: calledOff.wallMicros)
    )
  }

  private init(assigned: Reeve_V1_Assigned) throws(WireError) {
    let tasks = try [TaskNumber]("tasks", wire: assigned.tasks)
    let (_, overflow) = assigned.firstAttempt.addingReportingOverflow(UInt64(tasks.count))
    guard !overflow else { throw WireError("first_attempt", "too large for \(tasks.count) attempts") }
    self = .assigned(RackNumber(assigned.rack), first: AttemptID(assigned.firstAttempt), tasks: tasks)
  }
}

extension Array where Element == TaskNumber {
  fileprivate init(_ field: String, wire: [UInt64]) throws(WireError) {
    try check(field, wire, bits: Limits.numberBits)
    self = wire.map { TaskNumber($0) }
  }
}

extension Reeve_V1_TaskRuns {
  init(_ runs: [TaskRange]) {
    self.init()
    firsts = runs.map { $0.first.rawValue }
    counts = runs.map(\.count)
  }
}

extension Array where Element == TaskRange {
  init(_ field: String, wire: Reeve_V1_TaskRuns) throws(WireError) {
    let firsts = wire.firsts
    let counts = wire.counts
    try part(field) { () throws(WireError) in
      try check("counts", length: counts.count, is: firsts.count)
      try check("firsts", firsts, bits: Limits.numberBits)
    }
    self = firsts.indices.map { TaskRange(first: TaskNumber(firsts[$0]), count: counts[$0]) }
  }
}

extension FailureReason {
  /// Creates the field's name only for errors. Columns of reasons are on the hot path.
  init(_ field: @autoclosure () -> String, number: UInt32) throws(WireError) {
    guard let reason = UInt8(exactly: number).flatMap(FailureReason.init(rawValue:)) else {
      throw WireError(field(), "unknown reason \(number)")
    }
    self = reason
  }
}

extension Reeve_V1_JobSubmitted {
  package init(_ submitted: SubmittedJob) {
    self.init()
    job = submitted.number.rawValue
    firstTask = submitted.firstTask.rawValue
    firstTemplate = submitted.firstTemplate.rawValue
    wallMicros = submitted.submitted.microseconds
    spec = Reeve_V1_JobSpec(submitted.spec)
    outerTargets = submitted.externalTargets.map { Reeve_V1_OuterTarget($0) }
    constraints = submitted.constraints.map { Reeve_V1_AttributeConstraint($0) }
    needsTimeLeft = submitted.needsTimeLeft
    term = submitted.term.rawValue
    serial = submitted.serial
    position = UInt64(submitted.position)
  }
}

extension Reeve_V1_OuterTarget {
  init(_ target: ExternalTarget) {
    self.init()
    job = target.job.rawValue
    first = target.first
    count = target.count
    verdict = UInt32(target.verdict.rawValue)
  }
}

extension ExternalTarget {
  init(wire: Reeve_V1_OuterTarget) throws(WireError) {
    self.init(job: JobNumber(wire.job), first: wire.first, count: wire.count)
    verdict = try FailureReason("outer_targets.verdict", number: wire.verdict)
  }
}

extension SubmittedJob {
  package init(wire: Reeve_V1_JobSubmitted) throws(WireError) {
    let spec = try part("spec") { () throws(WireError) in try JobSpec(wire: wire.spec) }
    let templates = spec.templates.count
    guard UInt64(wire.firstTemplate) + UInt64(templates) <= UInt64(UInt32.max) else {
      throw WireError("first_template", "\(wire.firstTemplate) is too large for the templates")
    }
    self.init(
      number: JobNumber(wire.job),
      firstTask: TaskNumber(try check("first_task", number: wire.firstTask)),
      firstTemplate: TemplateNumber(wire.firstTemplate),
      submitted: try WallTime("wall_micros", wire: wire.wallMicros),
      spec: spec,
      externalTargets: try wire.outerTargets.map(ExternalTarget.init(wire:)),
      constraints: wire.constraints.map { AttributeConstraint(wire: $0) },
      needsTimeLeft: wire.needsTimeLeft,
      term: Term(wire.term),
      serial: try check("serial", number: wire.serial)
    )
    position = Int(try check("position", number: wire.position))
  }
}

extension Reeve_V1_RackGranted {
  package init(_ grant: RackOwnership) {
    self.init()
    rack = grant.rack.rawValue
    name = grant.name
    incarnation = grant.incarnation
    generation = Reeve_V1_Generation(grant.generation)
    byOrder = grant.isSetByOperator
  }
}

extension RackOwnership {
  package init(wire: Reeve_V1_RackGranted) throws(WireError) {
    self.init(
      rack: RackNumber(wire.rack),
      name: wire.name,
      incarnation: wire.incarnation,
      generation: try Generation("generation", wire: wire.generation),
      isSetByOperator: wire.byOrder
    )
  }
}

extension Reeve_V1_Assigned {
  fileprivate init(_ numbers: [TaskNumber], first: AttemptID, rack: RackNumber) {
    self.init()
    self.rack = rack.rawValue
    firstAttempt = first.rawValue
    tasks = numbers.map { $0.rawValue }
  }
}

extension Reeve_V1_CalledOff {
  fileprivate init(_ runs: [TaskRange], _ reason: FailureReason, at wall: WallTime) {
    self.init()
    tasks = Reeve_V1_TaskRuns(runs)
    self.reason = UInt32(reason.rawValue)
    wallMicros = wall.microseconds
  }
}

extension Reeve_V1_JobClosed {
  fileprivate init(_ job: JobNumber, _ reason: FailureReason, at wall: WallTime) {
    self.init()
    self.job = job.rawValue
    self.reason = UInt32(reason.rawValue)
    wallMicros = wall.microseconds
  }
}

extension Reeve_V1_NodePlaced {
  init(_ placed: RegisteredNode, in rack: RackNumber) {
    self.init()
    node = placed.number.rawValue
    name = placed.name
    self.rack = rack.rawValue
    if placed.lowestGeneration != .none { since = Reeve_V1_Generation(placed.lowestGeneration) }
    isVirtual = placed.isVirtual
  }
}

extension RegisteredNode {
  init(placed wire: Reeve_V1_NodePlaced) throws(WireError) {
    self.init(
      number: NodeNumber(wire.node),
      name: wire.name,
      lowestGeneration: wire.hasSince ? try Generation("since", wire: wire.since) : .none,
      isVirtual: wire.isVirtual
    )
  }
}
