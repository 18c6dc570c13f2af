import ReeveModel

// Ended attempts, and their effect on other tasks.
extension MasterCore {
  /// Journals ended attempts. Their tasks are retried or end.
  ///
  /// With an ended task, all tasks end whose dependencies can no longer be met.
  mutating func finish(
    _ reportedEnds: consuming [TaskEnd],
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    // The ends are large, so they are changed in place.
    var ends = reportedEnds
    guard !ends.isEmpty else { return }
    if !cluster.state.outputs.isEmpty { reviewResults(&ends, at: now, into: &effects) }
    var retriedEnds = [TaskEnd]()
    var recovery = OutputRecovery()
    var admitted: [String: OutputTable] = [:]
    for i in ends.indices {
      if ends[i].reason != .none, reviewFailure(&ends[i], &recovery, after: &admitted) {
        retriedEnds.append(ends[i])
        continue
      }
      if ends[i].reason == .none, ends[i].detail?.outputs.isEmpty == false {
        _ = admit(&ends[i], after: &admitted)
      }
      if !cluster.state.retryStates.isEmpty {
        cluster.state.retryStates[ends[i].task]?.addAttempts(to: &ends[i])
      }
    }
    usage.noteWasted(ends, in: cluster.state)
    if !cluster.state.limits.surcharges.isEmpty {
      for end in ends { chargeExclusiveNodes(of: end.task, on: end.node, into: &effects) }
    }
    if !retriedEnds.isEmpty {
      let retriedTasks = Set(retriedEnds.map { $0.task })
      ends.removeAll { retriedTasks.contains($0.task) }
      retry(retriedEnds, at: now, into: &effects)
    }
    if !ends.isEmpty { endTasks(with: ends, at: now, into: &effects) }
    // This comes last, so that it knows about producers that end together with their readers.
    remakeOutputs(recovery, at: now, into: &effects)
  }

  /// Completes the end of an attempt without success.
  /// - Returns: whether its task gets another attempt.
  private mutating func reviewFailure(
    _ end: inout TaskEnd,
    _ recovery: inout OutputRecovery,
    after admitted: inout [String: OutputTable]
  ) -> Bool {
    if end.awaitsInputs { recovery.review(&end, in: cluster.state) }
    end.memoryStep = memoryStep(after: end)
    if end.reason == .dataMissing { namePowerCut(in: &end) }
    if end.reason == .exitUnknown { end.exceedsLosses = hasNoLossLeft(end.task) }
    if end.reason.isRestart { return true }
    guard isToBeRetried(end) else { return false }
    return end.reason.isEviction || end.reason.isNodeLoss || end.awaitsInputs
      || admit(&end, after: &admitted)
  }

  /// The failures that count towards a job's limit come last, directly before the stop of that job.
  ///
  /// The journal may divide many results. If it then lacks the stop, it also lacks a failure that causes it again.
  private mutating func endTasks(with ends: [TaskEnd], at now: Now, into effects: inout [MasterEffect]) {
    let failures = cluster.state.limitedFailures(among: ends)
    guard !failures.isEmpty else { return record(ends, at: now, into: &effects) }
    let failedTasks = Set(failures.values.joined().map(\.task))
    let otherEnds = ends.filter { !failedTasks.contains($0.task) }
    if !otherEnds.isEmpty { record(otherEnds, at: now, into: &effects) }
    for (head, jobEnds) in failures.sorted(by: { $0.key < $1.key }) {
      record(jobEnds, at: now, into: &effects)
      stopIfFailing(head, at: now.wall, into: &effects)
    }
  }

  private mutating func record(_ ends: [TaskEnd], at now: Now, into effects: inout [MasterEffect]) {
    let kinds = queue.kinds(of: ends, in: cluster.state)
    commit(.ended(ends), into: &effects)
    if !kinds.isEmpty { queue.requeue(kinds, in: cluster.state) }
    let tasks = ends.indices.map { TaskRange(first: ends[$0].task, count: 1) }
    for task in tasks {
      markChanged(task.first)
      queue.releaseEnded(task.first, in: &cluster)
    }
    endUnstarted(state.cascade(of: tasks), at: now.wall, into: &effects)
  }

  /// Next memory step for a task that ran out of memory. 0: no retry with more memory.
  private func memoryStep(after end: TaskEnd) -> UInt8 {
    guard end.reason == .outOfMemory, let activeTask = cluster.state.active[end.task],
      activeTask.killReason == .none, cluster.state.templates[activeTask.template.index].mayRunAgain
    else {
      return 0
    }
    return cluster.state.templates[activeTask.template.index].memoryStep(forPeak: end.usage.memoryPeak)
  }

  private func isToBeRetried(_ end: TaskEnd) -> Bool {
    guard let activeTask = cluster.state.active[end.task], activeTask.killReason == .none else {
      return false
    }
    // An attempt that lacked its inputs hasn't started the command.
    if end.awaitsInputs || end.memoryStep > 0 { return true }
    return end.isRequeued(under: cluster.state.templates[activeTask.template.index])
      || allowsRetry(after: end, of: activeTask)
  }

  private func allowsRetry(after end: TaskEnd, of activeTask: ActiveTask) -> Bool {
    let retries = cluster.state.retryStates[end.task]?.retries ?? 0
    let rule = cluster.state.templates[activeTask.template.index].retry
    return rule.allows(end.reason, status: end.status, after: retries)
  }

  /// Whether the result of a container stands, although a cancel was journaled first.
  ///
  /// The result waits for the driver's clean-up, which can take seconds. It stands if the command has ended
  /// before the kill command reached it, and no retry would follow.
  @inline(never) func outranksCancel(_ end: TaskEnd, of activeTask: ActiveTask) -> Bool {
    guard end.detail?.image != nil, activeTask.killReason != .dataMissing, !activeTask.killReason.isRestart
    else {
      return false
    }
    return end.reason == .none
      || [.exitCode, .signal].contains(end.reason) && !allowsRetry(after: end, of: activeTask)
  }

  private mutating func retry(_ ends: [TaskEnd], at now: Now, into effects: inout [MasterEffect]) {
    guard !ends.isEmpty else { return }
    // The master's clock is used, because the back-off is computed from it.
    let ends = ends.map { end in
      var end = end
      end.ended = now.wall
      return end
    }
    commit(.retried(ends), into: &effects)
    for end in ends {
      markChanged(end.task)
      guard end.reason != .inputChanged, end.memoryStep == 0, !end.awaitsInputs,
        let retryState = cluster.state.retryStates[end.task], retryState.retriedAt == end.ended
      else { continue }
      queue.suspicion.recordRetryState(retryState)
      queue.backOff(end.task, retryState, in: cluster.state, at: now)
    }
    // These wait for dependencies that run again.
    let blocked = cluster.state.jobs.ranges(
      ofSorted: ends.map { $0.task }.filter { cluster.state.state(of: $0) == .blocked }.sorted()
    )
    queue.releaseEnded(blocked, in: &cluster)
    for (job, indexRanges) in cluster.state.jobs.taskIndices(of: blocked) {
      endUnmeetable(in: job, indexRanges, at: now.wall, into: &effects)
    }
  }

  /// Ends tasks without an attempt, and tasks whose dependencies can then no longer be met.
  mutating func endUnstarted(
    _ runs: [TaskRange],
    _ reason: FailureReason,
    at wall: WallTime,
    into effects: inout [MasterEffect]
  ) {
    guard !runs.isEmpty else { return }
    commit(.calledOff(runs, reason, at: wall), into: &effects)
    markChanged(runs)
    dequeue(runs)
    queue.releaseEnded(runs, in: &cluster)
    endUnstarted(state.cascade(of: runs), at: wall, into: &effects)
  }

  /// Ends tasks whose dependencies can no longer be met. Repeated until a cascade finds no more.
  private mutating func endUnstarted(
    _ cascade: DependencyCascade,
    at wall: WallTime,
    into effects: inout [MasterEffect]
  ) {
    var rangesByReason = cascade.runs(in: cluster.state)
    while !rangesByReason.isEmpty {
      for (reason, runs) in rangesByReason {
        commit(.calledOff(runs, reason, at: wall), into: &effects)
        markChanged(runs)
        queue.releaseEnded(runs, in: &cluster)
      }
      rangesByReason = state.cascade(of: rangesByReason.flatMap(\.runs)).runs(in: cluster.state)
    }
  }

  /// Stops a job that has reached its maximum number of failed tasks. No tasks can be added to it afterwards.
  private mutating func stopIfFailing(
    _ head: JobNumber,
    at wall: WallTime,
    into effects: inout [MasterEffect]
  ) {
    let failuresMax = Int(cluster.state.jobs[head].spec.failuresMax)
    let ownFailures = state.jobs.counts(of: head)[.failed] - state.jobs.dependencyFailures(of: head)
    guard failuresMax > 0, ownFailures >= failuresMax, !cluster.state.jobs.isOver(head) else { return }
    _ = close(head, .jobStopped, at: wall, into: &effects)
    _ = end(state.jobs.tasks(of: [head]), .jobStopped, at: wall, into: &effects)
  }

  /// Ends tasks of a job whose dependencies can't be met. `indexRanges`: tasks to check, or `nil` for all.
  mutating func endUnmeetable(
    in job: JobNumber,
    _ indexRanges: [Range<Int>]? = nil,
    at wall: WallTime,
    into effects: inout [MasterEffect]
  ) {
    endUnstarted(
      state.cascade(in: job, indexRanges ?? [0..<cluster.state.jobs[job].count]),
      at: wall,
      into: &effects
    )
  }

  /// Ends tasks with a dependency on a finished job that can't be met.
  mutating func endDependents(_ head: JobNumber, at wall: WallTime, into effects: inout [MasterEffect]) {
    var cascade = DependencyCascade()
    cascade.add(whatWaitsForAllOf: head, in: cluster.state)
    endUnstarted(cascade, at: wall, into: &effects)
  }
}

extension RetryState {
  /// Adds the earlier attempts of a task to its last one.
  fileprivate func addAttempts(to end: inout TaskEnd) {
    end.earlier = attempts
    guard !pastAttempts.isEmpty else { return }
    var detail = end.detail ?? TaskEnd.Detail()
    detail.pastAttempts = pastAttempts
    end.detail = detail
  }
}
