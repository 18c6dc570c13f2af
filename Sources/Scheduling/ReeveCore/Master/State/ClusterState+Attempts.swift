import ReeveModel

// Entries about attempts. Only `apply` calls these methods.
extension ClusterState {
  mutating func assign(_ numbers: [TaskNumber], to rack: RackNumber, from first: AttemptID) {
    var attempt = first
    var job = JobNumber(0)
    // Consecutive tasks mostly share a template, so their resources are added up first.
    var template = TemplateNumber(0)
    var count = 0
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
      template = jobTemplate
      count = count + 1
    }
    if count > 0 { hold(count, of: template, on: rack) }
    precondition(first.term == term && first.number >= nextAttempt, "attempt \(first) is not of term \(term)")
    nextAttempt = attempt.number
  }

  mutating func assignGang(_ task: TaskNumber, to nodes: [NodeNumber], from first: AttemptID) {
    assign([task], to: registry[nodes[0]].rack, from: first)
    nextAttempt = first.advanced(by: nodes.count).number
    gangs[task] = GangRecord(first: first, nodes: nodes)
  }

  /// Adds the resources of new attempts of one template to the totals.
  private mutating func hold(_ count: Int, of template: TemplateNumber, on rack: RackNumber) {
    let job = jobs.job(of: template)
    registry[rack].hold(holdings[template.index], count)
    let resources = holdings[template.index].resources
    frameworks.hold(resources, times: count, jobs[job].framework)
    jobs.addAttempts(count, unstarted: count, of: resources, in: job)
    countExclusive(count, of: template, in: job)
    countHeadroom(count, of: template, in: job)
  }

  mutating func begin(_ starts: [TaskStart], queued: inout [TaskRange]) {
    // Consecutive attempts mostly share a template, so they are counted together.
    var template = TemplateNumber(0)
    var count = 0
    for start in starts {
      guard let activeIndex = active.index(forKey: start.task) else {
        preconditionFailure("task \(start.task) starts without an attempt")
      }
      active.values[activeIndex].start(start)
      let attempt = active.values[activeIndex]
      let taskIndex = jobs[attempt.job].taskIndex(start.task)
      jobs.move(taskIndex, of: attempt.job, to: .running)
      recordStart(in: attempt.job)
      if !externalDependents.isEmpty {
        release(afterStartOf: taskIndex..<taskIndex + 1, of: attempt.job, queued: &queued)
      }
      if !awaited.isEmpty { awaited[start.task] = nil }
      if !start.units.isEmpty { unitGrants[start.task] = start }
      registry[attempt.rack].noteStart()
      moveResources(of: start.task, from: attempt.rack, to: registry[start.node].rack)
      if attempt.template != template {
        countStarts(count, of: template)
        template = attempt.template
        count = 0
      }
      count += 1
    }
    countStarts(count, of: template)
  }

  mutating func beginMembers(_ starts: [TaskStart]) {
    for start in starts {
      gangs[start.task]?.recordStart(start)
      if !start.units.isEmpty, active[start.task]?.attempt == start.attempt { unitGrants[start.task] = start }
    }
  }

  private mutating func countStarts(_ count: Int, of template: TemplateNumber) {
    guard count > 0 else { return }
    jobs.addAttempts(0, unstarted: -count, of: holdings[template.index].resources, in: jobs.job(of: template))
  }

  /// Gives a queued task its missing attempt back, which still runs on its node.
  mutating func resume(_ start: TaskStart, queued: inout [TaskRange]) {
    guard let missingAttempt = retryStates[start.task]?.missing, missingAttempt.attempt == start.attempt
    else {
      preconditionFailure("task \(start.task) misses no attempt \(start.attempt)")
    }
    let job = jobs.job(of: start.task)
    let taskIndex = jobs[job].taskIndex(start.task)
    let rack = registry[start.node].rack
    let lostAt = retryStates[start.task]?.lostAt ?? .none
    let lostSize = retryStates[start.task]?.lostSize
    changeRetryState(of: start.task) {
      $0?.resume()
      if $0 == RetryState() { $0 = nil }
    }
    jobs[job].setHeld(false, taskIndex..<taskIndex + 1)  // The task may have been held while it was queued.
    limits.endHolds(of: [TaskRange(first: start.task, count: 1)])
    jobs.move(taskIndex, of: job, to: .assigned)
    let template = jobs.template(at: taskIndex, of: job)
    active[start.task] = ActiveTask(attempt: start.attempt, job: job, template: template, rack: rack)
    hold(1, of: template, on: rack)
    if let lostSize { apply(.size(start.task, lostSize)) }
    // The attempt wasn't wasted after all, and its end will count its whole run time.
    countLoss(of: start.task, from: missingAttempt.started, to: lostAt, times: -1)
    if jobs[jobs[job].head].requeues > 0 { jobs[jobs[job].head].requeues -= 1 }
    begin([start], queued: &queued)
  }

  /// Assigns a node to a rack. Attempts on the node move with it.
  mutating func place(_ node: RegisteredNode, in rack: RackNumber) {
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

  mutating func lose(_ task: TaskNumber, at wall: WallTime, queued: inout [TaskRange]) {
    countLoss(of: task, from: active[task]?.started ?? .none, to: wall, times: 1)
    putBack(task, lost: true, queued: &queued)
    changeRetryState(of: task) { $0?.lostAt = wall }
  }

  mutating func putBack(_ task: TaskNumber, lost: Bool, queued: inout [TaskRange]) {
    let size = limits.sizes[task]
    let attempt = release(task)
    jobs[attempt.job].move(jobs[attempt.job].taskIndex(task), to: .queued)
    // Attempts that were returned before their start don't count as lost.
    if lost || attempt.hasStarted {
      jobs[jobs[attempt.job].head].requeues &+= 1
      changeRetryState(of: task) {
        $0 = $0 ?? RetryState()
        $0?.lose(PastAttempt(lost: attempt))
        $0?.lostSize = size
      }
    }
    queued.append(task)
    releaseSingleton(after: attempt.job, queued: &queued)
  }

  mutating func retry(_ end: TaskEnd, queued: inout [TaskRange]) -> ActiveTask {
    let attempt = release(end.task)
    jobs[attempt.job].move(jobs[attempt.job].taskIndex(end.task), to: .queued)
    var retryState = retryStates[end.task] ?? RetryState()
    retryState.attempts &+= 1
    if end.memoryStep > 0 {
      // The task needs more memory, so this doesn't count as a retry.
      let change = templates[attempt.template.index].change(forMemoryStep: end.memoryStep)
      resize([TaskRange(first: end.task, count: 1)], by: change)
    } else if end.isRequeued(under: templates[attempt.template.index]) {
      jobs[jobs[attempt.job].head].requeues &+= 1
      // Only preemptions by another task count towards the limit, not those by a drain or a role.
      if end.preemptor != TaskNumber(0), retryState.preemptions < .max { retryState.preemptions += 1 }
      if end.reason.isEviction { retryState.preemptor = end.preemptor }
      // An orderly shutdown of the node doesn't count as a loss.
      if end.reason == .exitUnknown {
        if retryState.losses < .max { retryState.losses += 1 }
        retryState.retriedAt = end.ended
      }
    } else if !end.awaitsInputs, end.reason != .inputChanged {
      retryState.retries &+= 1
      retryState.retriedAt = end.ended
    }
    // A loss that uses a retry gets the task's own delay, and not that of `exitUnknown`.
    retryState.reason = end.exceedsLosses ? .nodeLost : end.reason
    retryState.status = end.status
    retryState.recordAttempt(PastAttempt(end, on: attempt.rack))
    changeRetryState(of: end.task) { $0 = retryState }
    jobs.addLocality(of: end, to: attempt.job)
    if end.started != .none { recordStart(in: attempt.job) }
    let taskIndex = jobs[attempt.job].taskIndex(end.task)
    if end.reason == .inputChanged { outdateFiles(of: [TaskRange(first: end.task, count: 1)]) }
    if end.reason == .inputChanged, !isReady(taskIndex, of: attempt.job) {
      jobs[attempt.job].move(taskIndex, to: .blocked)
    } else {
      queued.append(end.task)
    }
    releaseSingleton(after: attempt.job, queued: &queued)
    return attempt
  }

  /// Decides the end of a task's attempt. If that was lost with its node, it can't be resumed any more.
  mutating func orderEnd(of task: TaskNumber, _ reason: FailureReason) {
    active[task]?.killReason = reason
    guard reason == .inputChanged else { return }
    changeRetryState(of: task) { $0?.abandonMissing(for: reason) }
    outdateFiles(of: [TaskRange(first: task, count: 1)])
  }

  mutating func finish(_ end: TaskEnd, queued: inout [TaskRange]) -> ActiveTask {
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
      if let kind = kindWithArguments(of: end.task, in: job, attempt.template) {
        runTimes.recordRunTime(end.runTime, of: kind)
      }
    }
    if !retryStates.isEmpty { removeRetryState(of: end.task, in: job) }
    if end.reason == .none,
      end.detail?.outputs.isEmpty == false || !outputs.isEmpty && outputs[end.task] != nil
    {
      let keptOutputs = referencedOutputs(end.detail?.outputs ?? TaskOutputs(), of: taskIndex, in: job)
      setOutputs(keptOutputs.isEmpty ? nil : keptOutputs, of: end.task)
    }
    if !pools.table.isEmpty { noteFiles(after: end, of: attempt) }
    if end.epoch != .none { writes.add(end, at: taskIndex, in: jobs) }
    if end.reason != .none { jobs.unsuccessful[end.reason, default: 0] += 1 }
    jobs.move(taskIndex, of: job, to: end.reason.outcome)
    jobs.noteLastEnd(LastEnd(reason: end.reason, status: end.status), of: job, at: end.ended)
    jobs.addLocality(of: end, to: job)
    if end.started != .none { recordStart(in: job) }
    noteEnd(of: job)
    release(after: taskIndex..<taskIndex + 1, of: job, queued: &queued)
    releaseOutside(after: taskIndex..<taskIndex + 1, of: job, queued: &queued)
    return attempt
  }

  /// Deletes unacknowledged results of tasks that run again.
  mutating func forgetEnds(of runs: [TaskRange]) {
    for run in runs {
      for task in frameworks.unacknowledged.tasks(in: run) { frameworks.acknowledge(task) }
    }
  }

  mutating func endUnstarted(
    _ ranges: [Range<Int>],
    of job: JobNumber,
    _ end: UnstartedEnd,
    queued: inout [TaskRange]
  ) {
    jobs.noteUnstartedEnds(ranges, end, of: job)
    jobs.noteLastEnd(LastEnd(reason: end.reason), of: job, at: end.at)
    let layout = jobs[job].layout
    for taskIndices in ranges {
      let run = jobs[job].run(taskIndices)
      for task in retryStates.tasks(in: run) { removeRetryState(of: task, in: job) }
      if jobs[job].framework != .batch {
        for task in [run].tasks {
          frameworks.noteEnd(task, UnacknowledgedEnd(reason: end.reason), of: jobs[job].framework)
        }
      }
      layout.forEachEntry(in: taskIndices) { _, entryIndices in
        jobs[job].move(entryIndices, to: end.reason.outcome)
        release(after: entryIndices, of: job, queued: &queued)
      }
      jobs[job].setHeld(false, taskIndices)
      noteEnd(of: job)
      releaseOutside(after: taskIndices, of: job, queued: &queued)
    }
  }

  /// Removes the attempt of a task and frees its resources.
  private mutating func release(_ task: TaskNumber) -> ActiveTask {
    guard let attempt = active.removeValue(forKey: task) else {
      preconditionFailure("task \(task) has no attempt that could be over")
    }
    if !awaited.isEmpty { awaited[task] = nil }
    if !gangs.isEmpty { gangs[task] = nil }
    if !unitGrants.isEmpty { unitGrants[task] = nil }
    if !limits.sizes.isEmpty { removeSize(of: task, attempt) }
    let holding = holdings[attempt.template.index]
    registry[attempt.rack].release(holding, hasStarted: attempt.hasStarted)
    frameworks.release(holding.resources, jobs[attempt.job].framework)
    jobs.addAttempts(-1, unstarted: attempt.hasStarted ? 0 : -1, of: holding.resources, in: attempt.job)
    if holding.isExclusive { countExclusive(-1, of: attempt.template, in: attempt.job) }
    countHeadroom(-1, of: attempt.template, in: attempt.job)
    return attempt
  }

  private mutating func noteEnd(of job: JobNumber) {
    guard jobs[job].counts.unfinished == 0 else { return }
    jobs[job].compact()
    jobs.noteEnd(of: job)
    finishIfOver(job)
  }

  /// Takes the last steps for the job of a part, if the whole job has ended.
  mutating func finishIfOver(_ part: JobNumber) {
    let head = jobs[part].head
    guard jobs.isOver(head) else { return }
    jobs[head].attemptAfterEnd = firstFreeAttempt
    limits.bars.prologHolds[head] = nil
    recordEnd(of: head)
  }
}
