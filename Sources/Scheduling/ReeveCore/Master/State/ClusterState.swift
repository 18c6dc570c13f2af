package import ReeveModel

/// State of the master that follows from the journal alone.
///
/// `apply` decides nothing: this leader or an earlier one made each decision before it was journaled. Exit
/// codes and usage of attempts are in the history, not here.
package struct ClusterState: Equatable, Sendable {
  package private(set) var term = Term(0)
  package private(set) var lastGeneration = Generation.none
  /// Number of the next attempt in this term.
  package private(set) var nextAttempt: UInt64 = 1
  package private(set) var policy = PolicySetting()
  /// Observed run times for each kind of task.
  package private(set) var runTimes = ObservedRunTimes()
  package internal(set) var jobs = JobTable()
  /// Current attempts of assigned and running tasks.
  package private(set) var active: [TaskNumber: ActiveTask] = [:]
  package private(set) var retryStates: [TaskNumber: RetryState] = [:]
  /// Tasks that wait for a lost node to return with their attempt. Node 0: any lost node of the rack.
  package private(set) var awaited: [TaskNumber: NodeNumber] = [:]
  /// Outputs that other tasks refer to, or may refer to later.
  package internal(set) var outputs: [TaskNumber: TaskOutputs] = [:]
  package private(set) var templates: [TaskTemplate] = []
  /// Kind of each template. Tasks of one kind are expected to run for about the same time.
  private var kinds: [TaskKind] = []
  /// Resources and anti-affinity of each template, kept apart because whole templates are slow to copy.
  private var holdings: [NodeRegistry.Holding] = []
  package private(set) var registry = NodeRegistry()
  package private(set) var frameworks = FrameworkTable()
  package private(set) var credentials = CredentialTable()
  package internal(set) var pools = PoolState()
  var cancellations = CancellationTable()
  var writes = WriteTable()
  /// Tasks that wait for a job through external dependencies.
  var externalDependents: [JobNumber: ExternalDependents] = [:]

  package init() {}

  /// Creates the state from the parts of a snapshot, which must be consistent.
  init(
    _ head: SnapshotHead,
    jobs: JobTable,
    active: [TaskNumber: ActiveTask],
    retryStates: [TaskNumber: RetryState],
    awaited: [TaskNumber: NodeNumber],
    outputs: [TaskNumber: TaskOutputs],
    templates: [TaskTemplate],
    registry: NodeRegistry,
    frameworks: FrameworkTable
  ) {
    term = head.term
    lastGeneration = head.lastGeneration
    nextAttempt = head.nextAttempt
    policy = head.policy
    runTimes = head.runTimes
    self.jobs = jobs
    self.active = active
    self.retryStates = retryStates
    self.awaited = awaited
    self.outputs = outputs
    self.templates = templates
    self.registry = registry
    self.frameworks = frameworks
    credentials = CredentialTable(records: head.credentials, blockedNames: head.blockedNames)
    for job in jobs.jobs { noteTemplates(of: job.spec) }
    for i in jobs.jobs.indices where jobs.jobs[i].spec.hasDependencies {
      noteExternalDependencies(of: jobs.jobs[i])
      recountUnmet(of: jobs.jobs[i].number)
    }
  }

  private mutating func noteTemplates(of spec: JobSpec) {
    for template in spec.templates.withMemorySteps {
      kinds.append(TaskKind(of: template, in: spec))
      holdings.append(NodeRegistry.Holding(of: template))
    }
  }

  func kind(of template: TemplateNumber) -> TaskKind { kinds[template.index] }

  /// Current attempt of a task. `nil`: the given attempt has ended or isn't the current one.
  @inline(__always) package func current(_ task: TaskNumber, _ attempt: AttemptID) -> ActiveTask? {
    guard let activeTask = active[task], activeTask.attempt == attempt else { return nil }
    return activeTask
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
    case .jobSubmitted(let job): add(job, queued: &queued)
    case .assigned(let rack, let first, let tasks): assign(tasks, to: rack, from: first)
    case .returned(let attempts): for a in attempts { putBack(a.task, lost: false, queued: &queued) }
    case .lost(let attempts): for a in attempts { putBack(a.task, lost: true, queued: &queued) }
    case .nodeAwaited(let attempts): for a in attempts { awaited[a.name.task] = a.node }
    case .nodeReturned(let tasks): for task in tasks { awaited[task] = nil }
    case .started(let starts): for start in starts { begin(start) }
    case .resumed(let starts): for start in starts { resume(start) }
    case .ended(let ends):
      // The span avoids a copy of each element.
      let ends = ends.span
      for i in ends.indices { finish(ends[i], queued: &queued) }
    case .retried(let ends): for end in ends { retry(end, queued: &queued) }
    case .calledOff(let runs, let reason, let wall):
      for (job, indexRanges) in jobs.taskIndices(of: runs) {
        endUnstarted(indexRanges, of: job, UnstartedEnd(reason, at: wall), queued: &queued)
      }
    case .endOrdered(let tasks, let reason): for task in tasks { active[task]?.killReason = reason }
    case .held(let runs): for run in runs { jobs.setHeld(true, run) }
    case .released(let runs):
      for run in runs { jobs.setHeld(false, run) }
      queued += runs
    case .prioritySet(let runs, let priority):
      for (job, indexRanges) in jobs.taskIndices(of: runs) { jobs[job].setPriority(priority, indexRanges) }
      queued += runs
    case .roundBegan(let runs): beginRound(of: runs, queued: &queued)
    case .policySet(let policy): self.policy = policy
    case .frameworkSubscribed(let framework):
      let isNew = framework.number == frameworks.next
      frameworks.subscribe(framework)
      if isNew { add(framework.openJob(before: jobs.nextTask, nextTemplate), queued: &queued) }
    case .frameworkRemoved(let number, let end):
      frameworks.remove(number, end) { jobs[jobs.job(of: $0)].framework == number }
    case .endsAcknowledged(let tasks): for task in tasks { frameworks.acknowledge(task) }
    case .roleSet(let role): frameworks.set(role)
    case .roleForgotten(let name): frameworks.forgetRole(name)
    case .jobClosed(let job, let reason, let wall):
      jobs.close(job, reason, at: wall)
      dropOutputs(ofJobWith: job)
      releaseWaitingForAll(of: job, queued: &queued)
    case .rackGranted(let grant):
      registry.grant(grant)
      lastGeneration = max(lastGeneration, grant.generation)
    case .nodePlaced(let node, let rack): place(node, in: rack)
    case .nodeMarked(let node, let isLost): registry.mark(node, lost: isLost, before: firstFreeAttempt)
    case .nodeDrained(let node, let drain): registry.drain(node, drain)
    case .nodeResumed(let node): registry.drain(node, nil)
    case .nodeKept(let node, let isKept): registry.setKept(node, isKept)
    case .nodeForgotten(let node):
      registry.forget(node)
      pools.files.forget(node)
      settle(nil, of: node)
    case .writesSettled(let node, let reported): settle(reported, of: node)
    case .poolChanged(let change): pools.apply(change)
    case .accessChanged(let change): credentials.apply(change)
    case .commanded(let record): cancellations.set(record.user, of: record.cancelled, in: jobs)
    }
  }

  private mutating func begin(_ term: Term) {
    precondition(term > self.term, "term \(term) does not follow \(self.term)")
    self.term = term
    nextAttempt = 1
  }

  private mutating func add(_ job: SubmittedJob, queued: inout [TaskRange]) {
    precondition(
      job.firstTask == jobs.nextTask && job.firstTemplate == nextTemplate,
      "numbers of \(job.spec.id)"
    )
    let (number, job) = (job.number, jobs.shareEnvironment(of: job))
    guard let head = job.spec.addition.isEmpty ? number : jobs[job.spec.id] else {
      preconditionFailure("\(job.spec.id) is not there to be added to")
    }
    jobs.append(Job(job, head: head, framework: frameworks.framework(ofJob: head)))
    templates.append(contentsOf: job.templates)
    noteTemplates(of: job.spec)
    noteExternalDependencies(of: jobs[number])
    recountUnmet(of: number)
    if jobs[number].count == 0 { jobs[number].ended = job.submitted }
    let allIndices = 0..<jobs[number].count
    if jobs[number].counts[.blocked] > 0 {
      for taskIndex in allIndices where isReady(taskIndex, of: number) {
        jobs[number].move(taskIndex, to: .queued)
      }
    }
    if job.spec.isHeld {
      jobs[number].setHeld(true, allIndices)
    } else {
      queued += jobs[number].runs(in: allIndices) { state, _ in state == .queued }
    }
  }
}

// Attempts.
extension ClusterState {
  private mutating func assign(_ numbers: [TaskNumber], to rack: RackNumber, from first: AttemptID) {
    var attempt = first
    var job = JobNumber(0)
    // Consecutive tasks mostly share a template, so their resources are added up first.
    var (template, count) = (TemplateNumber(0), 0)
    for task in numbers {
      job = jobs.job(of: task, guess: job)
      let taskIndex = jobs[job].taskIndex(task)
      jobs.move(taskIndex, of: job, to: .assigned)
      let jobTemplate = jobs.template(at: taskIndex, of: job)
      active[task] = ActiveTask(attempt: attempt, job: job, template: jobTemplate, rack: rack)
      attempt = attempt.advanced(by: 1)
      if jobTemplate != template, count > 0 {
        hold(count, of: template, on: rack)
        count = 0
      }
      (template, count) = (jobTemplate, count + 1)
    }
    if count > 0 { hold(count, of: template, on: rack) }
    precondition(first.term == term && first.number >= nextAttempt, "attempt \(first) is not of term \(term)")
    nextAttempt = attempt.number
  }

  /// Adds the resources of new attempts of one template to the totals.
  private mutating func hold(_ count: Int, of template: TemplateNumber, on rack: RackNumber) {
    let job = jobs.job(of: template)
    registry[rack].hold(holdings[template.index], count)
    let resources = holdings[template.index].resources
    frameworks.hold(resources, times: count, jobs[job].framework)
    jobs.hold(resources, times: count, of: job)
  }

  private mutating func begin(_ start: TaskStart) {
    guard let activeIndex = active.index(forKey: start.task) else {
      preconditionFailure("task \(start.task) starts without an attempt")
    }
    active.values[activeIndex].start(start)
    let (job, rack) = (active.values[activeIndex].job, active.values[activeIndex].rack)
    jobs.move(jobs[job].taskIndex(start.task), of: job, to: .running)
    if !awaited.isEmpty { awaited[start.task] = nil }
    registry[rack].noteStart()
    moveResources(of: start.task, from: rack, to: registry[start.node].rack)
  }

  /// Gives a queued task its missing attempt back, which still runs on its node.
  private mutating func resume(_ start: TaskStart) {
    guard let missingAttempt = retryStates[start.task]?.missing, missingAttempt.attempt == start.attempt
    else {
      preconditionFailure("task \(start.task) misses no attempt \(start.attempt)")
    }
    let job = jobs.job(of: start.task)
    let (taskIndex, rack) = (jobs[job].taskIndex(start.task), registry[start.node].rack)
    retryStates[start.task]?.resume()
    if retryStates[start.task] == RetryState() { retryStates[start.task] = nil }
    jobs[job].setHeld(false, taskIndex..<taskIndex + 1)  // The task may have been held while it was queued.
    jobs.move(taskIndex, of: job, to: .assigned)
    let template = jobs.template(at: taskIndex, of: job)
    active[start.task] = ActiveTask(attempt: start.attempt, job: job, template: template, rack: rack)
    hold(1, of: template, on: rack)
    begin(start)
  }

  /// Assigns a node to a rack. Attempts on the node move with it.
  private mutating func place(_ node: RegisteredNode, in rack: RackNumber) {
    let isMoved = node.number < registry.nextNode && registry[node.number].rack != rack
    registry.place(node, in: rack)
    lastGeneration = max(lastGeneration, node.lowestGeneration)
    guard isMoved else { return }
    registry.noteMove(of: node.number, before: firstFreeAttempt)
    for (task, attempt) in active where attempt.node == node.number {
      moveResources(of: task, from: attempt.rack, to: rack)
    }
  }

  /// Moves the resources of a started attempt from one rack to another.
  private mutating func moveResources(of task: TaskNumber, from oldRack: RackNumber, to rack: RackNumber) {
    guard oldRack != rack, let attempt = active[task] else { return }
    registry[oldRack].release(holdings[attempt.template.index], hasStarted: true)
    registry[rack].hold(holdings[attempt.template.index], hasStarted: true)
    active[task]?.rack = rack
  }

  private mutating func putBack(_ task: TaskNumber, lost: Bool, queued: inout [TaskRange]) {
    let attempt = release(task)
    jobs[attempt.job].move(jobs[attempt.job].taskIndex(task), to: .queued)
    // Attempts that were returned before their start don't count as lost.
    if lost || attempt.hasStarted { retryStates[task, default: .init()].lose(PastAttempt(lost: attempt)) }
    queued.append(task)
  }

  private mutating func retry(_ end: TaskEnd, queued: inout [TaskRange]) {
    let attempt = release(end.task)
    jobs[attempt.job].move(jobs[attempt.job].taskIndex(end.task), to: .queued)
    var retryState = retryStates[end.task] ?? RetryState()
    retryState.attempts &+= 1
    if end.memoryStep > 0 {
      // The task needs more memory, so this doesn't count as a retry.
      let taskIndex = jobs[attempt.job].taskIndex(end.task)
      jobs[attempt.job].setMemoryStep(end.memoryStep, at: taskIndex)
    } else if end.reason.isEviction {
      // An eviction doesn't use a retry. Only preemptions by another task count towards the limit, not those
      // by a drain or a role.
      if end.preemptor != TaskNumber(0), retryState.preemptions < .max { retryState.preemptions += 1 }
      retryState.preemptor = end.preemptor
    } else if end.reason.isNodeLoss, templates[attempt.template.index].onNodeLoss != .fail {
      // An orderly shutdown of the node doesn't count as a loss.
      if end.reason == .exitUnknown {
        if retryState.losses < .max { retryState.losses += 1 }
        retryState.retriedAt = end.ended
      }
    } else {
      retryState.retries &+= 1
      retryState.retriedAt = end.ended
    }
    retryState.reason = end.reason
    retryState.status = end.status
    retryState.recordAttempt(PastAttempt(end, on: attempt.rack))
    retryStates[end.task] = retryState
    jobs.addLocality(of: end, to: attempt.job)
    queued.append(end.task)
  }

  private mutating func finish(_ end: TaskEnd, queued: inout [TaskRange]) {
    let attempt = release(end.task)
    let job = attempt.job
    let taskIndex = jobs[job].taskIndex(end.task)
    if jobs[job].framework != .batch {
      let unacknowledged = UnacknowledgedEnd(
        reason: end.reason,
        status: end.status,
        // The start of a short attempt may never have been reported.
        node: attempt.hasStarted ? attempt.node : end.node,
        attempt: attempt.attempt
      )
      frameworks.noteEnd(end.task, unacknowledged, of: jobs[job].framework)
    }
    if end.reason == .none, end.started != .none {
      runTimes.recordRunTime(end.runTime, of: kind(of: attempt.template))
    }
    if !retryStates.isEmpty { retryStates[end.task] = nil }
    if let detail = end.detail, !detail.outputs.isEmpty {
      let keptOutputs = referencedOutputs(detail.outputs, of: taskIndex, in: job)
      if !keptOutputs.isEmpty { outputs[end.task] = keptOutputs }
    }
    if !pools.table.isEmpty { noteFiles(after: end, of: attempt) }
    if end.epoch != .none { writes.add(end, at: taskIndex, of: job, in: jobs) }
    jobs.move(taskIndex, of: job, to: end.reason.outcome)
    jobs.noteLastEnd(LastEnd(reason: end.reason, status: end.status), of: job)
    jobs.addLocality(of: end, to: job)
    noteEnd(of: job, at: end.ended)
    release(after: taskIndex, of: job, queued: &queued)
    releaseOutside(after: taskIndex..<taskIndex + 1, of: job, queued: &queued)
  }

  /// Deletes unacknowledged results of tasks that run again.
  mutating func forgetEnds(of runs: [TaskRange]) {
    for run in runs {
      for number in run.first.rawValue..<run.end.rawValue { frameworks.acknowledge(TaskNumber(number)) }
    }
  }

  private mutating func endUnstarted(
    _ ranges: [Range<Int>],
    of job: JobNumber,
    _ end: UnstartedEnd,
    queued: inout [TaskRange]
  ) {
    jobs[job].noteUnstartedEnds(ranges, end)
    jobs[job].lastEnd = LastEnd(reason: end.reason)
    for taskIndices in ranges {
      for taskIndex in taskIndices {
        jobs[job].move(taskIndex, to: end.reason.outcome)
        if !retryStates.isEmpty { retryStates[jobs[job].task(taskIndex)] = nil }
        if jobs[job].framework != .batch {
          let unacknowledged = UnacknowledgedEnd(reason: end.reason)
          frameworks.noteEnd(jobs[job].task(taskIndex), unacknowledged, of: jobs[job].framework)
        }
        // Tasks end one by one. Otherwise an edge to the array would be met before its last task ends.
        release(after: taskIndex, of: job, queued: &queued)
      }
      jobs[job].setHeld(false, taskIndices)
      noteEnd(of: job, at: end.at)
      releaseOutside(after: taskIndices, of: job, queued: &queued)
    }
  }

  /// Removes the attempt of a task and frees its resources.
  private mutating func release(_ task: TaskNumber) -> ActiveTask {
    guard let attempt = active.removeValue(forKey: task) else {
      preconditionFailure("task \(task) has no attempt that could be over")
    }
    if !awaited.isEmpty { awaited[task] = nil }
    let holding = holdings[attempt.template.index]
    registry[attempt.rack].release(holding, hasStarted: attempt.hasStarted)
    frameworks.release(holding.resources, jobs[attempt.job].framework)
    jobs.release(holding.resources, of: attempt.job)
    return attempt
  }

  private mutating func noteEnd(of job: JobNumber, at wall: WallTime) {
    guard jobs[job].counts.unfinished == 0 else { return }
    jobs[job].ended = wall
    jobs[job].compact()
    jobs.noteEnd(of: job)
    dropOutputs(ofJobWith: job)
  }
}
