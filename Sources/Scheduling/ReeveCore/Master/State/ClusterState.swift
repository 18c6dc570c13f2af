package import ReeveModel

/// State of the master that follows from the journal alone.
///
/// `apply` decides nothing: this leader or an earlier one made each decision before it was journaled. Exit
/// codes and usage of attempts are in the history, not here.
package struct ClusterState: Equatable, Sendable {
  package private(set) var term = Term(0)
  /// The version in whose format the journal continues. A leader raises it to its own before it decides.
  package private(set) var version = ReleaseVersion.baseline
  package internal(set) var lastGeneration = Generation.none
  /// Number of the next attempt in this term.
  package internal(set) var nextAttempt: UInt64 = 1
  package private(set) var policy = PolicySetting()
  /// Observed run times for each kind of task.
  package internal(set) var runTimes = ObservedRunTimes()
  package internal(set) var jobs = JobTable()
  /// Current attempts of assigned and running tasks.
  package internal(set) var active: [TaskNumber: ActiveTask] = [:]
  /// The members of the gangs in `active`. There, a gang counts towards the rack of its first member.
  package internal(set) var gangs: [TaskNumber: GangRecord] = [:]
  package private(set) var retryStates: [TaskNumber: RetryState] = [:]
  /// Tasks that wait for a lost node to return with their attempt. Node 0: any lost node of the rack.
  package internal(set) var awaited: [TaskNumber: NodeNumber] = [:]
  /// The starts of the current attempts that have units with IDs. For a gang, that of its first member.
  var unitGrants: [TaskNumber: TaskStart] = [:]
  /// The files of tasks, and the values that other tasks refer to or may refer to later.
  package internal(set) var outputs = OutputTable()
  package internal(set) var templates = SparseArray<TaskTemplate>()
  var resizedTemplates = ResizedTemplates()
  var repeats: [TaskNumber: RepeatRecord] = [:]
  /// By the first part of each job.
  var pinnedVersions: [JobNumber: PinnedVersions] = [:]
  var inventories = InventoryTable()
  /// Kind of each template. Tasks of one kind are expected to run for about the same time.
  var kinds = SparseArray<TaskKind>()
  /// Resources and anti-affinity of each template, kept apart because whole templates are slow to copy.
  var holdings = SparseArray<NodeRegistry.Holding>()
  package internal(set) var registry = NodeRegistry()
  package internal(set) var frameworks = FrameworkTable()
  package private(set) var credentials = CredentialTable()
  package internal(set) var pools = PoolState()
  var cancellations = CancellationTable()
  var receipts = ReceiptTable()
  var messages = MessageTable()
  var writes = WriteTable()
  package internal(set) var ledger = UsageLedger()
  var limits = LimitTable()
  package internal(set) var schedules = ScheduleTable()
  /// Tasks that wait for a job through external dependencies.
  var externalDependents: [JobNumber: ExternalDependents] = [:]
  var singletons = SingletonTable()

  package init() {}

  /// Creates the state from the parts of a snapshot, which must be consistent.
  init(
    _ head: SnapshotHead,
    jobs: JobTable,
    active: [TaskNumber: ActiveTask],
    retryStates: [TaskNumber: RetryState],
    awaited: [TaskNumber: NodeNumber],
    outputs: OutputRecords,
    templates: SparseArray<TaskTemplate>,
    registry: NodeRegistry,
    frameworks: FrameworkTable
  ) {
    term = head.term
    version = head.version
    lastGeneration = head.lastGeneration
    nextAttempt = head.nextAttempt
    policy = head.policy
    runTimes = head.runTimes
    ledger = head.ledger
    self.jobs = jobs
    self.active = active
    self.awaited = awaited
    self.templates = templates
    self.registry = registry
    self.frameworks = frameworks
    credentials = CredentialTable(records: head.credentials, blockedNames: head.blockedNames)
    for (task, retryState) in retryStates { changeRetryState(of: task) { $0 = retryState } }
    insertOutputs(outputs)
    for template in head.resizedTemplates { resizedTemplates.add(template) }
    for row in head.repeats { repeats[row.task] = row.value }
    noteTemplates(templates.numbers)
    for i in jobs.jobs.indices where jobs.jobs[i].spec.hasDependencies {
      singletons.add(jobs.jobs[i].number, in: jobs)
      noteExternalDependencies(of: jobs.jobs[i])
      recountUnmet(of: jobs.jobs[i].number)
    }
  }

  /// Applies a journal entry.
  package mutating func apply(_ entry: JournalEntry) {
    var queued: [TaskRange] = []
    apply(entry, queued: &queued)
  }

  /// Applies a journal entry. Tasks that it made ready, or moved in the queue, are added to `queued`.
  package mutating func apply(_ entry: JournalEntry, queued: inout [TaskRange]) {
    switch entry {
    case .termBegan(let term): begin(term)
    case .versionSet(let raised): version = raised
    case .jobSubmitted(let job): add(job, queued: &queued)
    case .jobAmended(let amendment): amend(amendment, queued: &queued)
    case .assigned(let rack, let first, let tasks): assign(tasks, to: rack, from: first)
    case .gangAssigned(let task, let first, let nodes): assignGang(task, to: nodes, from: first)
    case .membersStarted(let starts): beginMembers(starts)
    case .membersEnded(let ends): for end in ends { gangs[end.task]?.recordEnd(end) }
    case .returned(let attempts): for a in attempts { putBack(a.task, lost: false, queued: &queued) }
    case .lost(let attempts, let wall): for a in attempts { lose(a.task, at: wall, queued: &queued) }
    case .nodeAwaited(let attempts): for a in attempts { awaited[a.name.task] = a.node }
    case .nodeReturned(let tasks): for task in tasks { awaited[task] = nil }
    case .started(let starts): begin(starts, queued: &queued)
    case .resumed(let starts): for start in starts { resume(start, queued: &queued) }
    case .ended(let ends): endAttempts(ends) { $0.finish($1, queued: &queued) }
    case .retried(let ends): endAttempts(ends) { $0.retry($1, queued: &queued) }
    case .calledOff(let runs, let reason, let wall):
      callOff(runs, UnstartedEnd(reason, at: wall), queued: &queued)
    case .endOrdered(let tasks, let reason): for task in tasks { orderEnd(of: task, reason) }
    case .held(let runs): for run in runs { jobs.setHeld(true, run) }
    case .released(let runs): endHolds(of: runs, queued: &queued)
    case .prioritySet(let runs, let priority):
      for (job, indexRanges) in jobs.taskIndices(of: runs) { jobs[job].setPriority(priority, indexRanges) }
      queued += runs
    case .seriesBegan(let runs): beginSeries(of: runs, queued: &queued)
    case .repeatsCounted(let rows): for row in rows { repeats[row.task] = row.value }
    case .resized(let runs, let change): resize(runs, by: change)
    case .policySet(let policy): self.policy = policy
    case .frameworkSubscribed(let framework): subscribe(framework, queued: &queued)
    case .frameworkRemoved(let number, let end):
      frameworks.remove(number, end) { jobs[jobs.job(of: $0)].framework == number }
    case .endsAcknowledged(let tasks): for task in tasks { frameworks.acknowledge(task) }
    case .limitChanged(let change): apply(change)
    case .scheduleChanged(let change): schedules.apply(change)
    case .roleSet(let role): frameworks.set(role)
    case .roleForgotten(let name): frameworks.forgetRole(name)
    case .jobClosed(let job, let reason, let wall):
      jobs.close(job, reason, at: wall)
      finishIfOver(job)
      releaseSingleton(after: job, queued: &queued)
      releaseWaitingForAll(of: job, queued: &queued)
    case .filesDeleted(let job): jobs[job].spec.files.isDeleted = true
    case .filesRecorded(let task, let files, let lineage): record(files, lineage, of: task)
    case .dataSetsPinned(let pins): pin(pins)
    case .dataSetRecorded(let record): inventories.apply(record)
    case .jobsArchived(let heads): remove(heads)
    case .jobsForgotten(let heads): forgetJobs(heads)
    case .jobUnarchived(let job): insert(job)
    case .rackGranted(let grant):
      registry.grant(grant)
      lastGeneration = max(lastGeneration, grant.generation)
    case .nodePlaced(let node, let rack): place(node, in: rack)
    case .nodeMarked(let node, let isLost): mark(node, lost: isLost)
    case .nodeReset(let node, let incarnation):
      registry.reset(node, incarnation: incarnation, before: firstFreeAttempt)
    case .nodeDrained(let node, let drain): self.drain(node, drain)
    case .windowsSet(let node, let windows): registry.setWindows(windows, of: node)
    case .nodeResumed(let node): registry.drain(node, nil)
    case .nodeKept(let node, let isKept): registry.setKept(node, isKept)
    case .nodeForgotten(let node): forgetNode(node)
    case .writesSettled(let node, let reported): writes.settle(reported, of: node, in: jobs)
    case .poolChanged(let change): pools.apply(change)
    case .messagesChanged(let change): messages.apply(change)
    case .accessChanged(let change): credentials.apply(change)
    case .receiptIssued(let receipt, _): receipts.add(receipt)
    case .commanded(let record): cancellations.set(record.user, of: record.cancelled, in: jobs)
    }
  }

  private mutating func subscribe(_ framework: SubscribedFramework, queued: inout [TaskRange]) {
    let isNew = framework.number == frameworks.next
    frameworks.subscribe(framework)
    guard isNew else { return }
    var job = framework.openJob(before: jobs.nextTask, nextTemplate)
    // Like a resumed job, it takes over the ID from its predecessor.
    if job.spec.id != framework.info.id {
      job.spec.files.id = job.spec.id
      job.spec.id = framework.info.id
    }
    add(job, queued: &queued)
  }

  private mutating func forgetNode(_ node: NodeNumber) {
    registry.reset(node, incarnation: 0, before: firstFreeAttempt)
    registry.forget(node)
    pools.files.forget(node)
    inventories.forget(node)
    writes.settle(nil, of: node, in: jobs)
  }

  private mutating func endHolds(of runs: [TaskRange], queued: inout [TaskRange]) {
    limits.endHolds(of: runs)
    for (part, _) in jobs.taskIndices(of: runs) {
      limits.bars.prologHolds[jobs[part].head] = nil
      // A later job with its name may have started meanwhile.
      guard jobs[part].spec.isSingleton else { continue }
      blockUnready(in: part)
      releaseSingleton(after: part, queued: &queued)
    }
    for run in runs { jobs.setHeld(false, run) }
    queued += runs
  }

  private mutating func callOff(_ runs: [TaskRange], _ end: UnstartedEnd, queued: inout [TaskRange]) {
    for (job, indexRanges) in jobs.taskIndices(of: runs) {
      endUnstarted(indexRanges, of: job, end, queued: &queued)
    }
  }

  /// Changes the earlier attempts of a task, and counts their size.
  mutating func changeRetryState(of task: TaskNumber, _ body: (inout RetryState?) -> Void) {
    var retryState = retryStates.removeValue(forKey: task)
    let earlierBytes = retryState?.storedBytes ?? 0
    body(&retryState)
    if let retryState { retryStates[task] = retryState }
    let growth = (retryState?.storedBytes ?? 0) - earlierBytes
    if growth != 0 { jobs.addBytes(growth, to: jobs.job(of: task)) }
  }

  private mutating func begin(_ term: Term) {
    precondition(term > self.term, "term \(term) does not follow \(self.term)")
    jobs.begin(term, after: self.term)
    messages.recordEvent(.newLeader, of: UInt32(clamping: term.rawValue))
    self.term = term
    nextAttempt = 1
  }

  private mutating func add(_ job: SubmittedJob, queued: inout [TaskRange]) {
    precondition(
      job.firstTask == jobs.nextTask && job.firstTemplate == nextTemplate,
      "numbers of \(job.spec.id)"
    )
    let number = job.number
    let job = jobs.shareEnvironment(of: identified(job))
    guard let head = job.spec.addition.isEmpty ? number : jobs[job.spec.id, of: job.spec.user] else {
      preconditionFailure("\(job.spec.id) is not there to be added to")
    }
    if job.spec.hasFiles, head == number, let resumed = jobs[job.spec.id, of: job.spec.user] {
      jobs.renumber(resumed)
    }
    jobs.append(Job(job, head: head, framework: frameworks.framework(ofJob: head)))
    templates.append(contentsOf: job.templates)
    noteNewTemplates()
    singletons.add(number, in: jobs)
    noteExternalDependencies(of: jobs[number])
    if job.spec.hasFiles { completeReusedTasks(of: number) }
    recountUnmet(of: number)
    if jobs[number].counts.unfinished == 0 { jobs[number].latestEndTime = job.submitted }
    recordSubmission(of: number)
    finishIfOver(number)
    let allIndices = 0..<jobs[number].count
    if jobs[number].counts[.blocked] > 0 {
      var ready: [TaskRange] = []
      queueIfReady(allIndices, of: number, queued: &ready)
    }
    if job.spec.isHeld {
      jobs[number].setHeld(true, allIndices)
      for run in job.spec.files.reused.runs { jobs[number].setHeld(false, run.indices) }
    } else {
      queued += jobs[number].runs(in: allIndices) { state, _ in state == .queued }
    }
  }
}
