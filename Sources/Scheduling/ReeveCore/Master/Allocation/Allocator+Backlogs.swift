import ReeveModel

// Backlogs: short tasks wait at a rack, so that it can fill a free slot without a round trip.
extension Allocator {
  /// Sends tasks that fit on no node now to the rack whose backlog is furthest below its target.
  ///
  /// No task joins a backlog while a framework waits, because the backlog would take all resources that become
  /// free. A task that has claimed a node or could preempt others stays in the queue, too. So does a task that
  /// may be long, if it has a rival. It would replace the rival's tasks, and keep more than its share.
  /// - Returns: whether any task has left the queue.
  mutating func joinBacklog(
    _ countMax: Int,
    of request: AllocationRequest,
    _ run: ReadyQueue.LaneRun,
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: FrameworkSessions,
    _ data: inout DataLocality
  ) -> Bool {
    guard var choice = rackWithBacklog(for: run, cluster, data),
      claims.nodes(of: request.key).count < waitingCount(of: request, cluster, queue, frameworks),
      preemption(for: run, cluster, queue) == nil
    else { return false }
    guard
      cluster.isKnownAsShort(run.front.first, on: choice.rack)
        || !queue.ready.shares.hasRival(of: request.account)
    else {
      // Later requests leave these backlogs alone. They then run empty, and the master hands out the free resources.
      let suitable = suitability.suitableNodes(for: run.shape, in: cluster)
      round.racksWithBacklogRoom?.removeAll { cluster.mayRun(run.shape, on: $0, among: suitable) }
      return false
    }
    if round.kind != .short, !round.unclaimed.isEmpty {
      claimNodes(before: request, cluster, queue, frameworks)
      guard let open = rackWithBacklog(for: run, cluster, data) else { return false }
      choice = open
    }
    let sharingInputs =
      run.hasAffinity ? data.windows[run.laneIndex]?.count(sharingInputsOf: run.front.first) : nil
    let tasks = queue.ready.accept(
      run,
      count: min(countMax, choice.room, sharingInputs ?? .max),
      isReady: queue.readiness(as: run.shape, in: cluster).isReady,
      isPaced: { [jobs = cluster.state.jobs] in jobs[$0].isPaced }
    )
    guard !tasks.isEmpty else { return true }
    if sharingInputs != nil { for task in tasks { data.windows[run.laneIndex]?.remove(task) } }
    let charge = NodeCharge(
      owner: .batch(cluster.racks[choice.rack].nextBatch),
      shape: run.shape,
      count: tasks.count
    )
    cluster.nodes.charge(charge, cluster.shapes.needs(of: run.shape), to: choice.rack)
    decide(.assign(tasks, choice.rack, []))
    noteGrant(of: tasks.count, to: request, cluster, &queue)
    queue.ready.shares.setHasShortTasks(
      cluster.isKnownAsShort(tasks[0], on: choice.rack),
      of: request.account
    )
    queue.ready.shares.markBacklog(cluster.shapes.amounts(of: run.shape) * tasks.count, of: request.account)
    return true
  }

  mutating func mayJoinBacklog(_ shape: ShapeNumber, _ cluster: Cluster) -> Bool {
    rackWithBacklog(for: shape, among: nil, cluster) != nil
  }

  /// The racks whose backlogs take further tasks in this round.
  mutating func racksWithBacklogRoom(_ cluster: Cluster) -> [RackNumber] {
    let racks =
      round.racksWithBacklogRoom
      ?? cluster.state.registry.rackList.filter { backlogRoom(on: $0, at: round.now, cluster) > 0 }
    round.racksWithBacklogRoom = racks
    return racks.isEmpty || contenders.allSatisfy { $0 == .batch } ? racks : []
  }

  private mutating func rackWithBacklog(for run: ReadyQueue.LaneRun, _ cluster: Cluster, _ data: DataLocality)
    -> (rack: RackNumber, room: Int)?
  {
    guard !racksWithBacklogRoom(cluster).isEmpty else { return nil }
    let nearRacks = run.hasAffinity ? data.racks(near: run, in: cluster, at: round.now) : nil
    return rackWithBacklog(for: run.shape, among: nearRacks, cluster)
  }

  private mutating func rackWithBacklog(
    for shape: ShapeNumber,
    among nearRacks: Set<RackNumber>?,
    _ cluster: Cluster
  ) -> (rack: RackNumber, room: Int)? {
    let now = round.now
    let racks = racksWithBacklogRoom(cluster)
    guard !racks.isEmpty else { return nil }
    let needs = cluster.shapes.needs(of: shape)
    let open = suitability.suitableNodes(for: shape, in: cluster).subtracting(closedNodes)
    var best: (rack: RackNumber, room: Int)?
    for rack in racks where nearRacks?.contains(rack) ?? true {
      let room = backlogRoom(on: rack, at: now, cluster)
      guard room > best?.room ?? 0, cluster.racks[rack].mayWait(shape, needs, at: now),
        cluster.mayRun(shape, on: rack, among: open)
      else { continue }
      best = (rack, room)
    }
    return best
  }

  private func backlogRoom(on rack: RackNumber, at now: Instant, _ cluster: Cluster) -> Int {
    cluster.racks[rack].backlogTarget(at: now) - cluster.state.registry[rack].waitingCount
  }

  /// Recalls tasks from backlogs that could start elsewhere, or beside a claim.
  ///
  /// Idle racks get tasks through the master, never from each other.
  mutating func recallForIdleNodes(at now: Instant, _ cluster: inout Cluster, _ queue: SchedulingQueue) {
    for rack in cluster.state.registry.rackList
    where cluster.racks[rack].mayRecall(every: settings.recallInterval, at: now) {
      for waiting in cluster.racks[rack].backlog
      where cluster.shapes.has(waiting.shape) && queue.ready.readyCount(waiting.shape) == 0 {
        let count = idleRoom(for: waiting.shape, besides: rack, cluster)
        if count > 0 { cluster.racks.recall(waiting.shape, min(count, waiting.count), on: rack, at: now) }
      }
    }
  }

  /// Number of tasks of a shape that fit on nodes which a rack's backlog can't use.
  private mutating func idleRoom(for shape: ShapeNumber, besides rack: RackNumber, _ cluster: Cluster)
    -> Int
  {
    let closed = closedNodes
    var count = 0
    for node in suitability.fittingNodes(for: shape, in: cluster).members() {
      let other = cluster.nodes.rows[node].rack
      // Tasks that wait although they fit are waiting for a node with their data.
      if other == rack, !closed[node] { return 0 }
      count += min(
        cluster.nodes.rooms[node].count(of: cluster.shapes.needs(of: shape)),
        cluster.antiAffinityLimit(shape, on: other)
      )
    }
    return count
  }

  /// Notes the tasks that a rack has returned, so that it doesn't get them again at once.
  mutating func noteReturns(
    _ returned: [TaskAttempt],
    from rack: RackNumber,
    at now: Instant,
    _ cluster: inout Cluster
  ) {
    guard !returned.isEmpty else { return }
    let current = returned.compactMap { cluster.state.current($0.task, $0.attempt) }
    let templates = Set(current.lazy.filter { $0.killReason == .none }.map(\.template))
    guard !templates.isEmpty else { return }
    cluster.racks[rack].noteReturn(
      of: templates.compactMap { cluster.shapes.existingNumber(cluster.state.shape(of: $0)) },
      at: now
    )
  }
}

extension Cluster {
  /// Recalls the backlogs of all racks, including tasks that are on their way there.
  mutating func recallAll() {
    for rack in state.registry.rackList
    where racks[rack].isSynchronized && state.registry[rack].waitingCount > 0 {
      racks.recallAll(of: .any, on: rack)
    }
  }

  /// Whether a task is expected to be short enough for a rack's backlog.
  fileprivate func isKnownAsShort(_ task: TaskNumber, on rack: RackNumber) -> Bool {
    guard let runTime = state.duration(of: state.template(of: task)).expected() else { return false }
    return runTime < racks[rack].shortRunTime
  }
}
