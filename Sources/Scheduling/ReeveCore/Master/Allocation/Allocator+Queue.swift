import ReeveModel

// Assigns the tasks of the queue in the order of its policy.
extension Allocator {
  /// Assigns the next tasks of the queue that can start now, or that can join a backlog.
  /// - Returns: `false` if no task is left that could be assigned in this round.
  mutating func assignFromQueue(
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: inout FrameworkSessions,
    _ data: inout DataLocality
  )
    -> Bool
  {
    while let run = queue.ready.first {
      guard round.passedLaneCount < Allocator.shallowDepth || nextDeepRound <= round.now else {
        round.isCutShort = true
        return false
      }
      // No room may be kept for a task that isn't ready any more.
      if queue.dropStale(run, in: cluster) { continue }
      if weighOwner(of: run, cluster) { return true }
      let userCount = userAllowance(for: run, &cluster, frameworks)
      let allowance = userCount == 0 ? 0 : min(userCount, allowance(for: run, &cluster, frameworks))
      // A lane that users share never pauses.
      let mayPause = queue.ready.distinguishesUsers || cluster.state.jobs[run.front.job].isPaced
      if allowance > 0,
        !mayPause || !pauses(ownerOf: run.front.job, cluster, queue)
      {
        let request = AllocationRequest(
          name: StarvationTable.Name(framework: .batch, key: nil, shape: run.shape),
          run: run
        )
        // Anti-affinity between racks is read from the state, so each task is committed before the next.
        let countMax =
          cluster.shapes[run.shape].placement.rackAntiAffinity == nil ? min(allowance, run.tasksMax) : 1
        if place(countMax, of: request, run, &cluster, &queue, &frameworks, &data) { return true }
      }
      queue.ready.passOver(run)
      round.passedLaneCount += 1
    }
    return false
  }

  /// Assigns up to `countMax` tasks of a run.
  /// - Returns: whether the queue has changed.
  private mutating func place(
    _ countMax: Int,
    of request: AllocationRequest,
    _ run: ReadyQueue.LaneRun,
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: inout FrameworkSessions,
    _ data: inout DataLocality
  ) -> Bool {
    if cluster.shapes.isGang(run.shape) { return placeGang(of: request, &cluster, &queue, &frameworks) }
    let wait = run.readsData ? cluster.localityWait : nil
    if wait != nil { data.extendWindow(of: run, in: &queue.ready, &cluster, &queue.pacer, at: round.now) }
    if var search = searchNodes(for: request, &cluster, queue, frameworks) {
      if let wait {
        return placeNearInputs(countMax, of: run, in: &search, waitingUpTo: wait, &cluster, &queue, &data)
      }
      let (tasks, placements) = takeTasks(countMax, in: &search, &cluster, &queue, &frameworks)
      assign(tasks, of: request, to: placements, cluster)
      return true
    }
    if wait != nil { data.windows[run.laneIndex]?.noteFullCluster() }
    if queue.ready.yieldLead(of: run) { return true }
    if joinBacklog(countMax, of: request, run, &cluster, &queue, frameworks, &data) { return true }
    block(request, &cluster, queue, frameworks)
    return false
  }

  /// Takes up to `countMax` ready tasks of a request, as far as they fit, and charges them to the best nodes.
  /// - Returns: the tasks in their order, and their placements grouped by rack.
  mutating func takeTasks(
    _ countMax: Int,
    in search: inout NodeSearch,
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: inout FrameworkSessions
  ) -> (
    tasks: [TaskNumber], placements: [PredictedPlacement]
  ) {
    let (request, readiness) = (search.request, queue.readiness(as: search.request.shape, in: cluster))
    var (tasks, placements) = ([TaskNumber](), [PredictedPlacement]())
    while tasks.count < countMax, let (node, room) = bestNode(in: &search, &cluster) {
      // A task can be in the queue twice, and its state only changes with the commit.
      let (count, last) = (min(room, countMax - tasks.count), tasks.last)
      let isReady: (TaskNumber, ReadyTaskRange) -> Bool = { $0 != last && readiness.isReady($0, $1) }
      let takenTasks =
        if let run = request.run {
          queue.ready.accept(run, count: count, isReady: isReady, isPaced: readiness.isPaced)
        } else {
          frameworks[request.name.framework].returned.takeTasks(count, of: request.shape, isReady: isReady)
        }
      guard !takenTasks.isEmpty else { break }
      tasks += takenTasks
      placements.append(charge(takenTasks.count, to: node, in: &search, &cluster))
      if let last = tasks.last, readiness.isPaced(cluster.state.jobs.job(of: last)) { break }
    }
    // The tasks are equal, so any of them can take any placement.
    return (tasks, placements.sorted { cluster.nodes.rows[$0.node].rack < cluster.nodes.rows[$1.node].rack })
  }

  /// Assigns tasks to the racks of their placements, with one journal entry for adjacent placements of a rack.
  mutating func assign(
    _ tasks: [TaskNumber],
    of request: AllocationRequest,
    to placements: [PredictedPlacement],
    _ cluster: Cluster
  ) {
    var (remainingPlacements, unassignedTasks) = (placements[...], tasks[...])
    while let rack = remainingPlacements.first.map({ cluster.nodes.rows[$0.node].rack }) {
      let rackPlacements = remainingPlacements.prefix { cluster.nodes.rows[$0.node].rack == rack }
      remainingPlacements = remainingPlacements.dropFirst(rackPlacements.count)
      let count = rackPlacements.reduce(0) { $0 + $1.count }
      decide(.assign(Array(unassignedTasks.prefix(count)), rack, rackPlacements))
      unassignedTasks = unassignedTasks.dropFirst(count)
    }
    var attempt = cluster.state.firstFreeAttempt
    for placement in placements {
      round.launches.append((attempt, placement))
      attempt = attempt.advanced(by: placement.count)
    }
    round.shares.addUsage(cluster.shapes.amounts(of: request.shape) * tasks.count, request.name.framework)
  }
}
