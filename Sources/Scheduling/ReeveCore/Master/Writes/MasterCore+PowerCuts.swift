import ReeveModel

// Syncs and power cuts of nodes, and their effect on dependent tasks.
extension MasterCore {
  /// Journals what a node has synced or lost, and confirms a power cut.
  mutating func noteWrites(
    of node: NodeStatus,
    on rack: RackNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    queue.powerCuts.recordStatus(node)
    // The report of a node that isn't up may be older than results that another rack scheduler has passed on.
    guard node.state == .up, let writes = node.writes else { return }
    if cluster.state.writes.isChanged(by: writes, of: node.number) {
      var affectedTasks = NodesOfTasks()
      for row in cluster.state.writes.unsynced[node.number] ?? []
      where writes.lost?.contains(row.epoch) == true {
        affectedTasks.set(node.number, of: row.tasks, in: cluster.state.jobs)
        markChanged(row.tasks)
      }
      commit(.writesSettled(node.number, writes), into: &effects)
      if !affectedTasks.isEmpty {
        stopDependents(of: affectedTasks, on: node.number, at: now.wall, into: &effects)
      }
    }
    guard let lostEpochs = writes.lost else { return }
    cluster.racks.acknowledge(RecordedPowerCut(node: node.number, epoch: lostEpochs.upperBound), on: rack)
  }

  /// Fails the dependents that are about to start, or that started after the node was given up.
  ///
  /// Blocked and held tasks fail when they would enter the queue, unless their dependency is retried before.
  private mutating func stopDependents(
    of affectedTasks: NodesOfTasks,
    on node: NodeNumber,
    at wall: WallTime,
    into effects: inout [MasterEffect]
  ) {
    var tasks = cluster.state.candidates(after: affectedTasks) { $0 == .assigned || $0 == .queued && !$1 }
    let first = queue.powerCuts.firstUnguardedAttempt(of: node, in: cluster.state)
    if let first {
      let lateAttempts = cluster.state.active.filter { $0.value.hasStarted && $0.value.attempt >= first }
      tasks += cluster.state.jobs.ranges(ofSorted: lateAttempts.keys.sorted())
    }
    _ = end(
      cluster.state.dependents(among: tasks.distinct, of: affectedTasks),
      .dataMissing,
      at: wall,
      into: &effects
    )
    guard let first else { return }
    let completed = cluster.state.completedDependents(of: affectedTasks, since: first)
    let started = queue.powerCuts.sparedTasks(of: node).filter {
      cluster.state.jobs.number(of: $0.first) != nil
    }
    let ended = cluster.state.completedDependents(of: affectedTasks, since: .none).subtracting(completed)
    let earlier = started + ended
    // Marked dependents have ended before the power cut.
    let marked = cluster.state.writes.markedTasks(among: completed, in: cluster.state.jobs)
    let spared = earlier + cluster.state.jobs.copies(of: earlier) + marked
    revokeResults(of: completed.subtracting(spared.distinct), after: node, at: wall, into: &effects)
  }

  /// Fails completed tasks that may have read lost files, and their copies, dependents and readers that have started.
  ///
  /// A task that can't begin a new series stays completed, but loses its outputs.
  private mutating func revokeResults(
    of tasks: [TaskRange],
    after node: NodeNumber,
    at wall: WallTime,
    into effects: inout [MasterEffect]
  ) {
    var irrevocable: [TaskRange] = []
    var pending = tasks.distinct
    while !pending.isEmpty {
      let doubted = cluster.state.completedTasks(from: pending)
      let revoked = cluster.state.revocableTasks(among: doubted)
      irrevocable = (irrevocable + doubted.subtracting(revoked)).distinct
      let readers = cluster.state.startedReaders(of: doubted)
      let copies = cluster.state.jobs.copies(of: doubted)
      if !revoked.isEmpty { beginSeries(of: revoked, at: wall, into: &effects) }
      var sources = NodesOfTasks()
      sources.set(node, of: doubted, in: cluster.state.jobs)
      let started = cluster.state.candidates(after: sources) { state, _ in state.hasAttempt }
      let failing = revoked + readers + cluster.state.dependents(among: started, of: sources)
      _ = end(failing.distinct, .dataMissing, at: wall, into: &effects)
      let users = readers + copies + cluster.state.completedDependents(of: sources, since: .none)
      pending = runs(users.distinct) { state, _ in state == .succeeded }.distinct.subtracting(irrevocable)
    }
    withdrawOutputs(of: irrevocable)
    for range in irrevocable {
      let task = cluster.state.fullName(of: range.first)
      effects.append(
        .resultsDoubted(firstTask: task, count: Int(range.count), node: state.registry[node].name)
      )
    }
  }

  /// Pauses the dependents of unsynced tasks while their nodes are away, and resumes them afterwards.
  mutating func reviewAbsentNodes(at now: Instant) {
    guard queue.powerCuts.needsReview || queue.powerCuts.nextDeadline.map({ $0 <= now }) ?? false else {
      return
    }
    let changedTasks = queue.powerCuts.review(cluster, limit: settings.nodeTimeout, at: now)
    guard !changedTasks.isEmpty else { return }
    dequeue(changedTasks)
    queue.pending += changedTasks
  }

  /// Fails the tasks that couldn't enter the queue because of a power cut.
  mutating func failDoomedTasks(at wall: WallTime, into effects: inout [MasterEffect]) {
    guard !queue.powerCuts.doomed.isEmpty else { return }
    // Commands may have changed the tasks since.
    let queued = runs(queue.powerCuts.doomed.distinct) { state, isHeld in state == .queued && !isHeld }
    queue.powerCuts.doomed = []
    let doomed = cluster.state.doomedByPowerCut(among: queued)
    queue.pending += queued.subtracting(doomed)
    endUnstarted(doomed, .dataMissing, at: wall, into: &effects)
  }

  /// Adds the message to the result of an attempt that was stopped because of a power cut.
  func namePowerCut(in end: inout TaskEnd) {
    guard let activeTask = cluster.state.active[end.task], activeTask.killReason == .dataMissing else {
      return
    }
    var detail = end.detail ?? TaskEnd.Detail()
    detail.message = cluster.state.powerCutMessage(
      of: cluster.state.jobs[activeTask.job].taskIndex(end.task),
      in: activeTask.job
    )
    end.detail = detail
  }

  /// Explains that a task waits for the report of a node. `nil`: it doesn't.
  func waitsForNode(_ view: TaskView, _ job: JobNumber, _ taskIndex: Int) -> Explanation? {
    guard queue.powerCuts.isPaused(view.number),
      let source = cluster.state.firstSource(among: queue.powerCuts.unsyncedTasks, of: taskIndex, in: job)
    else { return nil }
    let sentence =
      "Waiting for node \(cluster.state.registry[source.node].name.quoted) to report, or to be lost. A "
      + "dependency ended there shortly before it went silent, and a power cut may have destroyed its files."
    return Explanation(task: view, code: .dependency, sentence: sentence)
  }
}
