import ReeveModel

// Assigns ready tasks: those of a lane, and those that a rack has returned to a framework.
extension Allocator {
  /// Assigns up to `countMax` tasks that can start now, or that can join a backlog.
  mutating func assignTasks(
    _ countMax: Int,
    of request: AllocationRequest,
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: inout FrameworkSessions,
    _ data: inout DataLocality
  ) throws(WaitReason) {
    guard request.run != nil || frameworks[request.key.framework].waitingCount(of: request.key) > 0 else {
      throw .paused
    }
    let wait = request.run?.hasAffinity == true ? cluster.localityWait : nil
    if wait != nil, let run = request.run {
      data.extendWindow(of: run, in: &queue.ready, &cluster, &suitability, &queue.pacer, at: round.now)
    }
    if cluster.shapes.isGang(request.shape) {
      return try placeGang(
        of: wait == nil ? request : locateGang(request, cluster, &queue, &frameworks, &data),
        &cluster,
        &queue,
        &frameworks
      )
    }
    // Anti-affinity between racks is read from the state, so each task is committed before the next.
    let count = cluster.shapes[request.shape].placement.rackAntiAffinity == nil ? countMax : 1
    let nodes: NodeBitset
    do throws(WaitReason) {
      nodes = try admit(request, cluster, queue, frameworks)
    } catch {
      if let run = request.run {
        if wait != nil { data.windows[run.laneIndex]?.noteFullCluster() }
        if joinBacklog(count, of: request, run, &cluster, &queue, frameworks, &data) {
          return
        }
      }
      block(request, cluster, &queue, frameworks)
      throw error
    }
    var search = searchNodes(nodes, for: request, cluster)
    if let wait, let run = request.run {
      return try placeNearInputs(count, of: run, in: &search, waitingUpTo: wait, &cluster, &queue, &data)
    }
    let (tasks, placements) = takeTasks(count, in: &search, &cluster, &queue, &frameworks)
    assign(tasks, of: request, to: placements, cluster, &queue)
    if request.run == nil { for task in tasks { frameworks[request.key.framework].recordChangedTask(task) } }
  }

  /// Adds a gang's preferred nodes, or the racks with its inputs. Until these have answered, it is blocked.
  private mutating func locateGang(
    _ request: AllocationRequest,
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: inout FrameworkSessions,
    _ data: inout DataLocality
  ) throws(WaitReason) -> AllocationRequest {
    var located = request
    if let run = request.run, let group = data.windows[run.laneIndex]?.group(of: run.front.first),
      group.affinity.isPreference
    {
      located.scope.prefer(
        group.nearNodes,
        until: group.askedAt + (cluster.localityWait ?? .zero),
        in: cluster.nodes
      )
      return located
    }
    guard let run = request.run, let racks = data.racks(near: run, in: cluster, at: round.now) else {
      return request
    }
    guard !racks.isEmpty else {
      data.wake(at: round.now + DataLocality.timeout)
      blockGang(request, cluster, &queue, &frameworks)
      throw .locatingInputs
    }
    located.scope.nearRacks = racks
    return located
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
    let request = search.request
    let readiness = queue.readiness(as: search.request.shape, in: cluster)
    var tasks = [TaskNumber]()
    var placements = [PredictedPlacement]()
    while tasks.count < countMax, let (node, room) = bestNode(in: &search, cluster) {
      // A task can be in the queue twice, and its state only changes with the commit.
      let count = min(room, countMax - tasks.count)
      let last = tasks.last
      let isReady: (TaskNumber, ReadyTaskRange) -> Bool = { $0 != last && readiness.isReady($0, $1) }
      let takenTasks =
        if let run = request.run {
          queue.ready.accept(run, count: count, isReady: isReady, isPaced: readiness.isPaced)
        } else {
          frameworks[request.key.framework].returned.takeTasks(count, of: request.shape, isReady: isReady)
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
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue
  ) {
    var remainingPlacements = placements[...]
    var unassignedTasks = tasks[...]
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
    noteGrant(of: tasks.count, to: request, cluster, &queue)
  }
}
