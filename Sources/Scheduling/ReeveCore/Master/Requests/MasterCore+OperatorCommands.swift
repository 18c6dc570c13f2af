import ReeveModel

// Commands of users. They are journaled before they are answered, and each new leader repeats them until they
// are done.
extension MasterCore {
  mutating func apply(
    _ command: OperatorCommand,
    _ selectors: [TaskSelector],
    by user: String,
    for request: RequestNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    do throws(Refusal) {
      var record = CommandRecord(user: user, command: command.journalName)
      let countBefore = effects.count
      switch command {
      case .release, .priority, .resize:
        if !cluster.state.limits.records.isEmpty { try admit(command, of: try runs(selectors), by: user) }
      default: break
      }
      let holds = command == .hold ? try runs(selectors) : []
      let count = try apply(command, selectors, by: user, at: now, into: &effects)
      protectHolds(of: holds, by: user, into: &effects)
      if command == .cancel {
        record.cancelled = effects[countBefore...].cancelledTasks(in: cluster.state)
      }
      if effects[countBefore...].contains(where: \.isRecord) { noteActor(record, into: &effects) }
      effects.append(.obeyed(request, .success(count)))
    } catch { effects.append(.obeyed(request, .failure(error))) }
  }

  /// Applies a command. If a selector matches no task, nothing is changed.
  private mutating func apply(
    _ command: OperatorCommand,
    _ selectors: [TaskSelector],
    by user: String,
    at now: Now,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> Int {
    switch command {
    case .policy(let policy): return set(policy, at: now, into: &effects)
    case .policyChange(let change):
      return set(try change.applied(to: cluster.state.policy), at: now, into: &effects)
    case .role(let change): return try set(change, into: &effects)
    case .user(let change): return try set(change, at: now, into: &effects)
    case .schedule(let command): return try apply(command, by: user, at: now, into: &effects)
    case .forgetRole(let name): return try forgetRole(name, into: &effects)
    case .removeFramework(let id): return try removeFramework(id, at: now, into: &effects)
    case .drain(let nodes, let span, let reason):
      return try drain(nodes, within: span, reason: reason, by: user, at: now, into: &effects)
    case .windows(let nodes, let change):
      return try apply(change, to: nodes, by: user, at: now, into: &effects)
    case .resume(let nodes): return try resume(nodes, endsWindows: true, at: now, into: &effects)
    case .moveNodes(let nodes, let rack): return try moveNodes(nodes, to: rack, at: now, into: &effects)
    case .moveRack(let rack, let address): return try moveRack(rack, to: address, at: now, into: &effects)
    case .removeNode(let node): return try removeNode(node, at: now, into: &effects)
    case .acceptDataSet(let set, let node):
      commit(.dataSetRecorded(try cluster.acceptance(of: set, on: node)), into: &effects)
      return 1
    case .pools(let command): return try apply(command, at: now, into: &effects)
    case .channel(let command): return try apply(command, at: now, into: &effects)
    case .close: return try closeJobs(selectors, .none, at: now, into: &effects)
    case .complete: return try closeJobs(selectors, OpenJob.completion, at: now, into: &effects)
    case .cancel: return try cancelTasks(selectors, at: now, into: &effects)
    case .deleteFiles: return try deleteFiles(selectors, into: &effects)
    case .forget: return try forgetJobs(selectors, at: now, into: &effects)
    case .requeue(let alsoEnded): return try requeue(selectors, alsoEnded, by: user, at: now, into: &effects)
    case .signal(let signal): return try send(signal, to: try runs(selectors))
    case .hold: return hold(try runs(selectors), into: &effects)
    case .release: return release(try runs(selectors), into: &effects)
    case .priority(let priority): return prioritise(try runs(selectors), priority, into: &effects)
    case .resize(let change): return try resizePending(try runs(selectors), by: change, into: &effects)
    case .update(let update): return try apply(update, to: try runs(selectors), at: now, into: &effects)
    case .timeLimit(let limit):
      let running = runs(try runs(selectors)) { state, _ in state == .running }
      resize(running, by: ResourceChange(time: .to(limit.microseconds)), into: &effects)
      return running.taskCount
    case .retry(let alsoCancelled, let alsoCompleted, let change):
      for selector in selectors { try cluster.state.checkRetry(selector) }
      try cluster.state.checkNotReused(try runs(selectors.filter { !$0.job.isEmpty }))
      return try retry(
        try runs(selectors).filter { isOfQueue($0) && !isReused($0) },
        // If no job is called `nightly.17`, this is a task.
        areWholeJobs: selectors.allSatisfy { $0.isWholeJob && cluster.state.jobs[JobID($0.job)] != nil },
        isWanted: { $0 == .failed || alsoCancelled && $0 == .cancelled || alsoCompleted && $0 == .succeeded },
        change: change,
        at: now,
        into: &effects
      )
    }
  }

  private mutating func closeJobs(
    _ selectors: [TaskSelector],
    _ reason: FailureReason,
    at now: Now,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> Int {
    var heads: Set<JobNumber> = []
    for selector in selectors { heads.insert(try openJob(selector)) }
    let unfinished = heads.filter { state.jobs.counts(of: $0).unfinished > 0 }
    if reason == OpenJob.completion, let head = unfinished.min() {
      let problem =
        "job \"\(state.jobs[head].spec.id)\" can't count as completed, because it has unfinished tasks"
      throw Refusal(.conflict, field: "completed", problem, hint: "wait for them first")
    }
    return heads.sorted().reduce(0) { $0 + close($1, reason, at: now.wall, into: &effects) }
  }

  private mutating func deleteFiles(_ selectors: [TaskSelector], into effects: inout [MasterEffect])
    throws(Refusal) -> Int
  {
    let count = try state.checkDeletion(of: selectors)
    let jobs = Set(selectors.compactMap { cluster.state.jobs[JobID($0.job)] }).sorted()
    for job in jobs where !cluster.state.jobs[job].spec.files.isDeleted {
      commit(.filesDeleted(job), into: &effects)
    }
    releaseFiles(of: jobs.flatMap(cluster.state.jobs.deletable(with:)), into: &effects)
    return count
  }

  private mutating func cancelTasks(
    _ selectors: [TaskSelector],
    at now: Now,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> Int {
    let runs = try runs(selectors)
    // Open jobs are also closed. Otherwise they would never end.
    for head in selectors.compactMap(openHead) { _ = close(head, .cancelled, at: now.wall, into: &effects) }
    let count = end(runs, .cancelled, at: now.wall, into: &effects)
    // A framework would replace its cancelled tasks.
    for selector in selectors {
      if let framework = liveFramework(selector) {
        dismiss(framework, "was cancelled", at: now, into: &effects)
      }
    }
    return count
  }

  private mutating func requeue(
    _ selectors: [TaskSelector],
    _ alsoEnded: Bool,
    by user: String,
    at now: Now,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> Int {
    let selected = runs(try runs(selectors)) { state, _ in state.hasAttempt || alsoEnded && state.isTerminal }
    let tasks = try cluster.tasksToRequeue(among: selected)
    let retry = OperatorCommand.retry(alsoCancelled: true, alsoCompleted: true)
    let endedCount = alsoEnded ? try apply(retry, selectors, by: user, at: now, into: &effects) : 0
    orderEnd(of: tasks, .requeued, into: &effects)
    return tasks.count + endedCount
  }

  private mutating func send(_ signal: TaskSignal, to selected: [TaskRange]) throws(Refusal) -> Int {
    let tasks = try cluster.tasksToSignal(among: selected)
    for task in tasks { cluster.send(signal, to: task) }
    return tasks.count
  }

  func isOfQueue(_ run: TaskRange) -> Bool {
    cluster.state.jobs[cluster.state.jobs.job(of: run.first)].framework == .batch
  }

  /// All selected tasks, each once.
  private func runs(_ selectors: [TaskSelector]) throws(Refusal) -> [TaskRange] {
    var selected: [TaskRange] = []
    var names = EntryFinder()
    for selector in selectors {
      let runs = try cluster.state.select(selector, &names).get()
      if runs.isEmpty, openHead(selector) == nil, liveFramework(selector) == nil {
        throw cluster.state.noMatchingTasks(selector)
      }
      selected += runs
    }
    return selected.distinct
  }

  /// The framework whose job a selector names as a whole, unless it has ended.
  private func liveFramework(_ selector: TaskSelector) -> FrameworkNumber? {
    guard selector.isWholeJob, let head = cluster.state.jobs[JobID(selector.job)] else { return nil }
    let framework = cluster.state.jobs[head].framework
    return framework == .batch || cluster.state.frameworks[framework].isRemoved ? nil : framework
  }

  /// Open job that a selector names as a whole. `nil`: the selector means something else.
  private func openHead(_ selector: TaskSelector) -> JobNumber? {
    guard selector.isWholeJob, let head = cluster.state.jobs[JobID(selector.job)],
      cluster.state.jobs.open(head)?.isOpen == true, cluster.state.jobs[head].framework == .batch
    else { return nil }
    return head
  }

  /// Finds the job to close. Closed jobs are accepted, too, because the answer to an earlier command may have
  /// been lost.
  private func openJob(_ selector: TaskSelector) throws(Refusal) -> JobNumber {
    if let head = openHead(selector) { return head }
    guard let head = cluster.state.jobs[JobID(selector.job)] else { throw cluster.state.noJob(selector.job) }
    guard cluster.state.jobs[head].framework == .batch else {
      throw isOfFramework(cluster.state.jobs[head].spec.id)
    }
    guard selector.isWholeJob else {
      throw Refusal(
        .invalid,
        field: "job",
        "\(selector.description.quoted) isn't a whole job",
        hint: "name only the job to close it"
      )
    }
    guard cluster.state.jobs.open(head) != nil else {
      throw Refusal(
        .conflict,
        field: "job",
        "job \"\(selector.job)\" wasn't submitted with --open, so it can't be closed"
      )
    }
    return head
  }

  /// Closes an open job, so that no more tasks can be added. `reason`: why the whole job is stopped, or
  /// `.none`.
  /// - Returns: The number of tasks in the job.
  mutating func close(
    _ head: JobNumber,
    _ reason: FailureReason,
    at wall: WallTime,
    into effects: inout [MasterEffect]
  ) -> Int {
    guard cluster.state.jobs.open(head)?.isOpen == true else {
      return cluster.state.jobs.counts(of: head).total
    }
    commit(.jobClosed(head, reason, at: wall), into: &effects)
    markJobChanged(head)
    endDependents(head, at: wall, into: &effects)
    return cluster.state.jobs.counts(of: head).total
  }

  /// Selected tasks whose state satisfies a condition.
  func runs(_ runs: [TaskRange], where isWanted: (TaskState, _ isHeld: Bool) -> Bool) -> [TaskRange] {
    runs.flatMap { run in
      let job = cluster.state.jobs.job(of: run.first)
      return cluster.state.jobs[job].runs(in: cluster.state.jobs[job].taskIndices(run), where: isWanted)
    }
  }

  /// Ends tasks without an attempt at once. Other tasks are killed, and end when their attempt is over.
  /// - Returns: The number of tasks that hadn't ended and had no earlier command to end.
  mutating func end(
    _ selectedRanges: [TaskRange],
    _ reason: FailureReason,
    at wall: WallTime,
    into effects: inout [MasterEffect]
  ) -> Int {
    let tasksToKill = runs(selectedRanges) { state, _ in state.hasAttempt }.tasks.filter { task in
      cluster.state.active[task].map { $0.killReason == .none || $0.killReason.isRestart } ?? false
    }
    orderEnd(of: tasksToKill, reason, into: &effects)
    let waiting = runs(selectedRanges) { state, _ in !state.isTerminal && !state.hasAttempt }
    endUnstarted(waiting, reason, at: wall, into: &effects)
    return tasksToKill.count + waiting.taskCount
  }

  mutating func orderEnd(of tasks: [TaskNumber], _ reason: FailureReason, into effects: inout [MasterEffect])
  {
    if !tasks.isEmpty { commit(.endOrdered(tasks, reason), into: &effects) }
    for task in tasks {
      if cluster.state.isActiveGang(task) {
        stopMembers(of: task)
      } else if let activeTask = cluster.state.active[task] {
        cluster.racks.kill(activeTask.attempt, activeTask.reasonOnNode, on: activeTask.rack)
      }
    }
  }

  mutating func hold(_ selectedRanges: [TaskRange], into effects: inout [MasterEffect]) -> Int {
    let affectedRanges = runs(selectedRanges) { state, isHeld in
      !isHeld && (state == .queued || state == .blocked)
    }
    guard !affectedRanges.isEmpty else { return 0 }
    commit(.held(affectedRanges), into: &effects)
    markChanged(affectedRanges)
    dequeue(affectedRanges)
    queue.leaveArrays(affectedRanges, in: &cluster)
    return affectedRanges.taskCount
  }

  private mutating func release(_ selectedRanges: [TaskRange], into effects: inout [MasterEffect]) -> Int {
    let affectedRanges = runs(selectedRanges) { state, isHeld in
      isHeld && (state == .queued || state == .blocked)
    }
    guard !affectedRanges.isEmpty else { return 0 }
    commit(.released(affectedRanges), into: &effects)
    markChanged(affectedRanges)
    return affectedRanges.taskCount
  }

  private mutating func prioritise(
    _ selectedRanges: [TaskRange],
    _ priority: Int32,
    into effects: inout [MasterEffect]
  ) -> Int {
    let affectedRanges = runs(selectedRanges) { state, _ in !state.isTerminal }
    guard !affectedRanges.isEmpty else { return 0 }
    commit(.prioritySet(affectedRanges, priority), into: &effects)
    markChanged(affectedRanges)
    dequeue(affectedRanges)
    for run in runs(selectedRanges, where: { state, _ in state.hasAttempt }) {
      for number in run.first.rawValue..<run.end.rawValue {
        guard let activeTask = cluster.state.active[TaskNumber(number)] else { continue }
        sendKnownAttempts(TaskNumber(number), activeTask, to: activeTask.rack)
      }
    }
    // Racks start their waiting tasks in the old order.
    if cluster.state.policy.order == .priority { cluster.recallAll() }
    return affectedRanges.taskCount
  }

  mutating func set(_ policy: PolicySetting, at now: Now, into effects: inout [MasterEffect]) -> Int {
    var policy = policy
    policy.placement = policy.placement ?? cluster.state.policy.placement
    guard policy != cluster.state.policy else { return 0 }
    commit(.policySet(policy), into: &effects)
    sendPlacement()
    rebuildQueue(at: now)
    // Racks start their waiting tasks in the old order. Running attempts may now be preempted.
    cluster.recallAll()
    if policy.preempts { sendPriorities() }
    return cluster.state.jobs.jobs.reduce(0) { $0 + $1.counts[.queued] }
  }
}
