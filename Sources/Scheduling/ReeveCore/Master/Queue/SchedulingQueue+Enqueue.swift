import ReeveModel

// Filling the queue.
extension SchedulingQueue {
  /// Ready tasks of another framework than the queue.
  struct FrameworkTasks {
    var framework: FrameworkNumber
    var shape: ShapeNumber
    var run: ReadyTaskRange
  }

  /// One pass over the pending tasks.
  private struct EnqueuePass {
    /// Number of pieces that may still be enqueued.
    var pieces: Int
    let now: Now
    var frameworkTasks: [FrameworkTasks] = []
    /// A look-up of a shape hashes all its constraints.
    var shapes: [TemplateNumber: ShapeNumber] = [:]
  }

  /// Makes tasks pending whose back-off has ended, and returns them.
  mutating func retryDue(at now: Instant) -> [TaskNumber] {
    let dueTasks = backoffs.takeDue(at: now)
    for task in dueTasks { pending.append(task) }
    return dueTasks
  }

  /// Moves pending tasks into the queue, at most `pieces` pieces.
  /// - Returns: Ready tasks of frameworks. They don't enter the queue.
  mutating func enqueuePending(
    atMost pieces: Int,
    in cluster: inout Cluster,
    at now: Now
  ) -> [FrameworkTasks] {
    ready.shares.addService(until: now.boot)
    var pass = EnqueuePass(pieces: pieces, now: now)
    if !pending.isEmpty {
      var stillPending = pending[...]
      pending = []
      while pass.pieces > 0, let run = stillPending.popFirst() {
        enqueueTimes.recordEnqueued(run, at: now.wall)
        enqueue(run, in: &cluster, &pass)
      }
      // The rest of the last range stays in front. `enqueue` has put it back.
      pending += stillPending
    }
    cluster.updatePastUsage(at: now)
    return pass.frameworkTasks
  }

  /// Enqueues the tasks of a range that are queued and not held. The range may span several jobs.
  private mutating func enqueue(_ run: TaskRange, in cluster: inout Cluster, _ pass: inout EnqueuePass) {
    var next = run.first
    while next < run.end {
      guard pass.pieces > 0 else {
        pending.append(
          TaskRange(first: next, count: UInt32(run.end.rawValue - next.rawValue)),
          joining: false
        )
        return
      }
      let job = cluster.state.jobs.job(of: next)
      let start = cluster.state.jobs[job].taskIndex(next)
      let end = min(cluster.state.jobs[job].count, start + Int(run.end.rawValue - next.rawValue))
      let runs = cluster.state.jobs[job].runs(in: start..<end) { state, isHeld in
        state == .queued && !isHeld
      }
      var reached = end
      for run in runs where pass.pieces > 0 {
        reached = enqueue(cluster.state.jobs[job].taskIndices(run), of: job, in: &cluster, &pass)
      }
      next = cluster.state.jobs[job].task(pass.pieces > 0 ? end : reached)
    }
  }

  /// Enqueues tasks in pieces that share a template, a priority and a chain.
  /// - Returns: The end of the tasks that were enqueued before the pass ran out of pieces.
  private mutating func enqueue(
    _ taskIndices: Range<Int>,
    of job: JobNumber,
    in cluster: inout Cluster,
    _ pass: inout EnqueuePass
  ) -> Int {
    factors.chains.add(job, in: cluster.state)
    var start = taskIndices.lowerBound
    while start < taskIndices.upperBound, pass.pieces > 0 {
      let template = cluster.state.jobs.template(at: start, of: job)
      let array = cluster.state.jobs[job].layout.array(at: start)
      let changedPriority = cluster.state.jobs[job].priorities.run(in: start..<taskIndices.upperBound)
      let end = cluster.state.jobs[job].end(ofTasksLike: start, before: changedPriority.indices.upperBound)
      let priority = changedPriority.value ?? cluster.state.templates[template.index].priority
      let begin = cluster.state.templates[template.index].beginTime
      let similarTasks = cluster.state.jobs[job].run(start..<end)
      if beginTimes.delay(similarTasks, of: template, until: begin, at: pass.now)
        || shareWaits.share(delaying: template, in: job, cluster.state) != nil
      {
        start = end
        pass.pieces -= 1
      }
      // `end` is computed once, because its cost grows with the number of tasks before it.
      var chainEnd = start
      while start < end, pass.pieces > 0 {
        if start == chainEnd {
          chainEnd = factors.chains.run(in: start..<end, of: job, in: cluster.state).end
        }
        let inherited = factors.priorities.run(in: start..<chainEnd, of: job, in: cluster.state)
        let effective = max(priority, inherited.priority ?? priority)
        for (taskIndices, areAlone) in cluster.state.split(inherited.taskIndices, of: job, by: suspicion) {
          let template = areAlone ? template.alone : template
          enqueue(taskIndices, of: job, template, effective, array, in: &cluster, &pass)
        }
        start = inherited.taskIndices.upperBound
        pass.pieces -= 1
      }
    }
    return start
  }

  private mutating func enqueue(
    _ taskIndices: Range<Int>,
    of job: JobNumber,
    _ template: TemplateNumber,
    _ priority: Int32,
    _ array: Int?,
    in cluster: inout Cluster,
    _ pass: inout EnqueuePass
  ) {
    let shape = pass.shapes[template] ?? cluster.shapes.number(of: cluster.state.shape(of: template))
    if !cluster.state.templates[template.submitted.index].constraints.isEmpty {
      pass.shapes[template] = shape
    }
    let framework = cluster.state.jobs[job].framework
    var runs = backoffs.undelayed(in: cluster.state.jobs[job].run(taskIndices))
    if cluster.state.hasPowerCuts || !powerCuts.unsyncedTasks.isEmpty {
      runs = powerCuts.screen(runs, in: cluster.state)
    }
    guard framework == .batch else {
      for run in runs {
        let ready = ReadyTaskRange(rank: 0, first: run.first, count: run.count, job: job)
        pass.frameworkTasks.append(FrameworkTasks(framework: framework, shape: shape, run: ready))
      }
      return
    }
    let submittedTemplate = template.submitted
    if ready.policy.looksAtEstimates, cluster.state.templates[submittedTemplate.index].timeLimit == nil {
      let kind = cluster.state.kind(of: submittedTemplate)
      factors.estimates.recordEnqueued(submittedTemplate, of: kind, cluster.state.runTimes[kind]) {
        cluster.state.templates.has($0.index)
          && cluster.state.jobs[cluster.state.jobs.job(of: $0)].counts[.queued] > 0
      }
    }
    let task = cluster.state.candidate(submittedTemplate, priority: priority, in: job, factors.estimates)
    let rank = ready.policy.rank(of: task)
    let key = array.flatMap { cluster.state.limitKey(of: $0, in: job) }
    let chain = factors.chains.run(in: taskIndices.prefix(1), of: job, in: cluster.state).seconds
    let excessPriority = priority - cluster.state.cappedPriority(priority, in: job)
    for run in runs {
      var ready = ReadyTaskRange(rank: rank, first: run.first, count: run.count, job: job, chain: chain)
      ready.excessPriority = excessPriority
      if let key {
        admit(ready, of: key, template, shape, in: &cluster)
      } else {
        add(ready, template, shape, in: cluster)
      }
    }
  }

  /// Adds ready tasks to the queue.
  private mutating func add(
    _ run: ReadyTaskRange,
    _ template: TemplateNumber,
    _ shape: ShapeNumber,
    in cluster: Cluster
  ) {
    let kind = laneKey(of: template, shape, in: run.job, cluster)
    ready.add(
      run,
      shape: shape,
      cluster.chargedAmounts(of: template.submitted, in: run.job),
      of: cluster.state.jobs.user(of: run.job),
      in: cluster.state.role(ofJob: run.job),
      limit: kind.limit,
      hasAffinity: kind.hasAffinity,
      isLimited: kind.limitedUser != nil,
      timeNeed: kind.timeNeed,
      memoryMax: kind.memoryMax
    )
  }

  func laneKey(of template: TemplateNumber, _ shape: ShapeNumber, in job: JobNumber, _ cluster: Cluster)
    -> UserQueue.LaneKey
  {
    let index = template.submitted.index
    let isLimited =
      cluster.state.limitedUser(of: job) != nil
      || !ready.distinguishesUsers && cluster.state.jobs[job].isPaced
    return UserQueue.LaneKey(
      shape: shape,
      limit: cluster.state.templates[index].timeLimit,
      hasAffinity: !cluster.state.templates[index].inputs.isEmpty
        || !cluster.state.templates[index].preferences.isEmpty
        || cluster.state.templates[index].preferredImage(under: cluster.state.policy.placement ?? .pack)
          != nil,
      limitedUser: isLimited ? cluster.state.jobs.user(of: job) : nil,
      timeNeed: ready.distinguishesTimeNeeds ? cluster.state.templates[index].timeNeed : nil,
      memoryMax: cluster.state.holdings[index].memoryMax
    )
  }
}

// Arrays that limit how many of their tasks are active at once.
extension SchedulingQueue {
  private mutating func admit(
    _ run: ReadyTaskRange,
    of key: ArrayThrottle.ArrayKey,
    _ template: TemplateNumber,
    _ shape: ShapeNumber,
    in cluster: inout Cluster
  ) {
    // Tasks that already count towards the limit are enqueued at once. Some were retried or moved in the
    // queue.
    let admittedTasks = throttle.countedTasks(run, of: key)
    for task in admittedTasks {
      add(run.only(task), template, shape, in: cluster)
    }
    guard admittedTasks.count < run.count else { return }
    throttle.add(run, of: key)
    admitNext(of: key, in: &cluster)
  }

  /// Enqueues waiting tasks of an array until its limit is reached.
  private mutating func admitNext(of key: ArrayThrottle.ArrayKey, in cluster: inout Cluster) {
    let limit = Int(cluster.state.jobs[key.job].spec.arrays[key.array].parallel)
    let admitted = throttle.admit(key, limit: limit) {
      [factors, powerCuts, policy = ready.policy] task, run in
      let taskIndex = cluster.state.jobs[key.job].taskIndex(task)
      return cluster.state.jobs[key.job].states[taskIndex] == .queued
        && !cluster.state.jobs[key.job].states.isHeld(taskIndex) && !powerCuts.isPaused(task)
        && policy.rank(of: cluster.state.candidate(task, in: key.job, factors)) == run.rank
    }
    var shapes: [TemplateNumber: ShapeNumber] = [:]
    for run in admitted {
      let taskIndex = cluster.state.jobs[key.job].taskIndex(run.first)
      let template = cluster.state.launchTemplate(of: run.first, at: taskIndex, in: key.job, suspicion)
      let shape = shapes[template] ?? cluster.shapes.number(of: cluster.state.shape(of: template))
      shapes[template] = shape
      add(run, template, shape, in: cluster)
    }
  }

  /// Stops counting a task towards its array's limit, and enqueues the next ones.
  private mutating func leaveArray(_ task: TaskNumber, in cluster: inout Cluster) {
    guard !throttle.isEmpty, let key = cluster.state.arrayKey(of: task, cluster.state.jobs.job(of: task))
    else { return }
    throttle.stopCounting(task, of: key)
    refill(key, in: &cluster)
  }

  private mutating func refill(_ key: ArrayThrottle.ArrayKey, in cluster: inout Cluster) {
    if cluster.state.jobs[key.job].counts.unfinished == 0 {
      throttle.forget(key)
    } else {
      admitNext(of: key, in: &cluster)
    }
  }

  /// Stops counting held tasks towards the limits of their arrays. Their back-off continues.
  mutating func leaveArrays(_ runs: [TaskRange], in cluster: inout Cluster) {
    guard !throttle.isEmpty else { return }
    var runsByArray: [ArrayThrottle.ArrayKey: [TaskRange]] = [:]
    for (job, ranges) in cluster.state.jobs.taskIndices(of: runs.distinct) {
      for range in ranges {
        cluster.state.jobs[job].layout.forEachEntry(in: range) { _, taskIndices in
          let run = cluster.state.jobs[job].run(taskIndices)
          if let key = cluster.state.arrayKey(of: run.first, job) {
            runsByArray[key, default: []].append(run)
          }
        }
      }
    }
    for (key, runs) in runsByArray.sorted(by: { $0.value[0].first < $1.value[0].first }) {
      throttle.remove(runs, of: key)
      refill(key, in: &cluster)
    }
  }

  /// Ends the back-off of a task that has ended, and enqueues the next tasks of its array.
  mutating func releaseEnded(_ task: TaskNumber, in cluster: inout Cluster) {
    backoffs.remove(task)
    leaveArray(task, in: &cluster)
  }

  mutating func releaseEnded(_ runs: [TaskRange], in cluster: inout Cluster) {
    for run in runs where !backoffs.isEmpty { backoffs.remove(run) }
    leaveArrays(runs, in: &cluster)
  }
}
