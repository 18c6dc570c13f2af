import HeapModule
import ReeveModel

/// The CPUs, memory and disk that a node keeps for waiting tasks that could use its idle GPUs.
struct GPURoom: Sendable {
  let owner: RequestKey
  /// Tasks with a higher priority may use the room.
  let priority: Int32
  var resources: Resources
  var gpuMillis: Int64
}

/// Waiting tasks of one shape with GPUs.
struct GPUDemand: Sendable {
  var key: RequestKey
  var priority: Int32
  var count: Int
  /// The nodes that any of the tasks may use.
  var nodes = NodeBitset()
}

// Keeps GPUs from being stranded (Verma et al., "Large-scale cluster management at Google with Borg", §3.2).
extension Allocator {
  /// Holds room on the nodes whose idle GPUs waiting tasks could use.
  mutating func holdRoomForGPUs(
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    if cluster.total.hasGPUs { findGPUDemands(&cluster, &queue, frameworks) }
    guard !round.gpuDemands.isEmpty || !holds.gpuRooms.isEmpty else { return }
    var (rooms, idle) = ([Int: GPURoom](), [(node: Int, room: NodeCapacity)]())
    for node in cluster.nodes.rows.indices
    where cluster.nodes.rooms[node].largestGPURequest > 0 && cluster.nodes.isDependable(node) {
      idle.append((node, cluster.nodes.rooms[node].withOnlyClaims))
    }
    for demand in round.gpuDemands where !idle.isEmpty {
      let (needs, suitable) = (cluster.shapes.needs(of: demand.key.shape), demand.nodes)
      let memberCount = cluster.shapes[demand.key.shape].nodes
      var nodes: [RoomCandidate] = []
      for index in idle.indices where suitable[idle[index].node] {
        let node = idle[index].node
        guard idle[index].room.fits(needs),
          cluster.antiAffinityLimit(demand.key.shape, on: cluster.nodes.rows[node].rack) > 0
        else { continue }
        // Room beside a task's held node would idle a second one. Room on another's node would displace that hold.
        let holder = holds[node].map { $0.request.shape == demand.key.shape ? -1 : 1 } ?? 0
        nodes.append(RoomCandidate(key: (holder, cluster.nodes.rooms[node].shortage(of: needs), index)))
      }
      var restCount = demand.count * memberCount
      var heap = Heap(nodes)
      while restCount > 0, let index = heap.popMin()?.key.index {
        let (node, count) = (
          idle[index].node, min(restCount, demand.count, idle[index].room.count(of: needs))
        )
        var room =
          rooms[node] ?? GPURoom(owner: demand.key, priority: demand.priority, resources: .zero, gpuMillis: 0)
        room.resources += cluster.nodes.rooms[node].gpuRoom(for: needs, count: count)
        room.gpuMillis += needs.gpuMillis * Int64(count)
        rooms[node] = room
        idle[index].room.add(needs, count: count)
        restCount -= count
      }
    }
    holds.replaceGPURooms(by: rooms)
  }

  /// Collects the requests with GPUs that only wait for a node, the most urgent first.
  private mutating func findGPUDemands(
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    var (indices, planned) = ([ShapeNumber: Int](), round.formerLimitHolds.mapValues { $0.amounts })
    for var request in gpuRequests(&cluster, &queue) {
      round.gpuLaneCount += 1
      do { try applyMaintenance(to: &request, &cluster, queue, frameworks) } catch { continue }
      let wantedCount = min(waitingCount(of: request, &cluster, queue, frameworks), NodeCapacity.countMax)
      guard wantedCount > 0, gangs.waiting[request.key]?.obstacle == nil,
        indices[request.shape] != nil
          || suffice(cluster.suitableNodes(for: request.shape), for: request, &cluster)
      else { continue }
      let count = plan(wantedCount, of: request, withinLimitsBesides: &planned, &cluster, queue, frameworks)
      guard count > 0 else { continue }
      round.gpuUsers.insert(cluster.state.jobs.user(of: request.job))
      let (index, priority) = (
        indices[request.shape] ?? indices.count, priority(for: request, &cluster, queue)
      )
      if index == indices.count {
        round.gpuDemands.append(GPUDemand(key: request.key, priority: priority, count: 0))
      }
      indices[request.shape] = index
      round.gpuDemands[index].count += count
      let nodes = holdableNodes(for: request, &cluster)
      round.gpuDemands[index].nodes.formUnion(nodes)
      if priority > round.gpuDemands[index].priority {
        (round.gpuDemands[index].key, round.gpuDemands[index].priority) = (request.key, priority)
      }
    }
    round.gpuDemands = Array(
      round.gpuDemands.sorted { ($0.priority, $0.count) > ($1.priority, $1.count) }.prefix(
        settings.budgets.gpuShapesMax
      )
    )
  }

  /// The requests of frameworks with GPUs, and the first such lanes of each queue.
  private func gpuRequests(_ cluster: inout Cluster, _ queue: inout SchedulingQueue) -> [AllocationRequest] {
    var requests = round.frameworkGPURequests
    for index in queue.ready.queues.indices {
      for lane in queue.ready.queues[index].gpuLanes.prefix(
        max(settings.budgets.gpuLanesPerQueueMin, settings.budgets.gpuLanesMax / queue.ready.queues.count)
      ) {
        guard let run = queue.firstReady(at: ReadyQueue.LaneIndex(queue: index, lane: lane), in: cluster)
        else { continue }
        let (key, member) = (RequestKey(.lane(run.laneIndex), run.shape), queue.ready.queues[index].member)
        requests.append(
          AllocationRequest(
            key: key,
            run: run,
            job: run.front.job,
            member: member,
            account: queue.ready.shares[member].account
          )
        )
      }
    }
    return requests
  }

  private func priority(for request: AllocationRequest, _ cluster: inout Cluster, _ queue: SchedulingQueue)
    -> Int32
  {
    guard let run = request.run, cluster.state.policy.looksAtPriorities else { return 0 }
    return priority(of: run.front, &cluster, queue)
  }

  /// Whether some nodes are enough for one task of a request.
  func suffice(_ nodes: NodeBitset, for request: AllocationRequest, _ cluster: inout Cluster) -> Bool {
    guard cluster.shapes.isGang(request.shape) else { return !nodes.isEmpty }
    guard cluster.shapes[request.shape].sameRack else {
      return nodes.count >= cluster.shapes[request.shape].nodes
    }
    return !cluster.nodes.domains(of: nodes.members(), for: cluster.shapes[request.shape]).isEmpty
  }

  /// Obliges a request without GPUs to leave their room.
  ///
  /// A task would starve if that room took all its nodes, or each node that it holds. It is exempt while its user holds
  /// less than one such task. Without any node, it is also exempt if its user waits for GPUs too.
  mutating func applyGPURooms(
    to request: inout AllocationRequest,
    _ cluster: inout Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) {
    guard let first = round.gpuDemands.first, cluster.shapes.needs(of: request.shape).gpuMillis == 0 else {
      return
    }
    let priority = priority(for: request, &cluster, queue)
    guard priority <= first.priority else { return }
    // A task that may reclaim running work may also take idle room.
    if countWithinGuarantee(of: request, &cluster, queue) > 0,
      starvation.hasWaited(request.key, for: settings.reclaimAfter, at: round.now)
    {
      return
    }
    let duty = gpuDuty(of: request.shape, priority: priority, &cluster)
    let excluded = duty.excludedNodes
    let hasNodes = suffice(
      holdableNodes(for: request, &cluster).subtracting(excluded),
      for: request,
      &cluster
    )
    if !hasNodes || holds.nodes(of: request.key).contains(where: { excluded[$0] }) {
      let user = cluster.state.jobs.user(of: request.job)
      let used = limitedUse(of: user, cluster, frameworks).dominantShare(of: cluster.total)
      let size = cluster.shapes.amounts(of: request.shape).dominantShare(of: cluster.total)
      if used < size || !hasNodes && round.gpuUsers.contains(user) { return }
    }
    request.gpuDuty = duty
    for node in holds.nodes(of: request.key) where excluded[node] { holds.release(node) }
  }

  private mutating func gpuDuty(of shape: ShapeNumber, priority: Int32, _ cluster: inout Cluster) -> GPUDuty {
    if let duty = round.gpuDuties[shape], duty.priority == priority { return duty }
    let needs = cluster.shapes.needs(of: shape)
    var excluded = NodeBitset()
    for (spare, nodes) in nodesBySpareRoom(&cluster)
    where priority <= spare.priority && (needs.isExclusive || !needs.resources.fits(in: spare.resources)) {
      excluded.formUnion(nodes)
    }
    let duty = GPUDuty(priority: priority, excludedNodes: excluded)
    round.gpuDuties[shape] = duty
    return duty
  }

  /// Groups the nodes that waiting tasks would fill by the room that these would leave there.
  private mutating func nodesBySpareRoom(_ cluster: inout Cluster) -> [SpareRoom: NodeBitset] {
    if let groups = round.nodesBySpareRoom { return groups }
    var (groups, filled) = ([SpareRoom: NodeBitset](), NodeBitset())
    for demand in round.gpuDemands {
      let needs = cluster.shapes.needs(of: demand.key.shape)
      var restCount = demand.count * cluster.shapes[demand.key.shape].nodes
      for node in demand.nodes.members(besides: filled) where restCount > 0 {
        let count = min(
          restCount,
          demand.count,
          Int(1_000 * cluster.nodes.rooms[node].gpuCount / needs.gpuMillis)
        )
        let spare =
          cluster.nodes.rooms[node].total - cluster.nodes.rooms[node].gpuRoom(for: needs, count: count)
        groups[SpareRoom(priority: demand.priority, resources: spare), default: NodeBitset()][node] = true
        (filled[node], restCount) = (true, restCount - count)
      }
    }
    // Several shapes together can need more.
    for (node, room) in holds.gpuRooms {
      let spare = SpareRoom(
        priority: room.priority,
        resources: cluster.nodes.rooms[node].total - room.resources
      )
      groups[spare, default: NodeBitset()][node] = true
    }
    round.nodesBySpareRoom = groups
    return groups
  }

  /// The room that a request must leave to a node's idle GPUs. `nil`: none.
  @inline(__always) func gpuRoom(on node: Int, keptFrom request: AllocationRequest) -> Resources? {
    guard let duty = request.gpuDuty, let room = holds.gpuRooms[node], duty.priority <= room.priority else {
      return nil
    }
    return room.resources
  }

  /// Number of tasks of a request that leave the room of a node's idle GPUs.
  mutating func countBesideGPURoom(of request: AllocationRequest, on node: Int, _ cluster: inout Cluster)
    -> Int
  {
    guard let kept = gpuRoom(on: node, keptFrom: request) else { return .max }
    let needs = cluster.shapes.needs(of: request.shape)
    let count =
      needs.isExclusive ? 0 : needs.resources.count(in: (cluster.nodes.rooms[node].free - kept).orZero)
    guard count == 0, holds[node]?.request == request.key, let owner = holds.gpuRooms[node]?.owner else {
      return count
    }
    // A task that needs more than its room can't pass the holder. The holder goes first, or each would block the other.
    let rival = cluster.shapes.needs(of: owner.shape)
    return cluster.nodes.rooms[node].fits(rival) && !rival.resources.fits(in: kept) ? 1 : 0
  }

  /// Whether a task fits on a node beside its busy GPUs and its room, if the tasks of a request use them.
  mutating func fits(
    _ shape: ShapeNumber,
    besideGPUsOf node: Int,
    usedBy request: AllocationRequest,
    _ cluster: inout Cluster
  ) -> Bool {
    let (needs, room) = (cluster.shapes.needs(of: request.shape), cluster.nodes.rooms[node])
    guard needs.gpuMillis > 0, let keptMillis = holds.gpuRooms[node]?.gpuMillis else { return false }
    let millis = min(1_000 * room.gpuCount, 1_000 * (room.gpuCount - room.idleGPUs) + keptMillis)
    let kept = room.gpuRoom(for: needs, count: Int(millis / needs.gpuMillis))
    return cluster.shapes.needs(of: shape).resources.fits(in: room.total - kept)
  }

  /// Number of tasks with GPUs that fit into the room of a node's idle GPUs.
  mutating func countInGPURoom(of request: AllocationRequest, on node: Int, _ cluster: inout Cluster) -> Int {
    guard let room = holds.gpuRooms[node] else { return 0 }
    let needs = cluster.shapes.needs(of: request.shape)
    return needs.gpuMillis == 0 || needs.isExclusive ? 0 : needs.resources.count(in: room.resources)
  }
}

/// A node with idle GPUs. The smallest gets the room.
private struct RoomCandidate: Comparable {
  let key: (holder: Int, shortage: Double, index: Int)

  static func < (a: Self, b: Self) -> Bool { a.key < b.key }
  static func == (a: Self, b: Self) -> Bool { a.key == b.key }
}

/// The obligation of a request without GPUs to leave their room.
struct GPUDuty: Sendable {
  let priority: Int32
  /// The nodes on which its task doesn't fit beside that room, so that a hold would be in vain.
  let excludedNodes: NodeBitset
}

/// The resources of a node besides the room for tasks with GPUs of a priority.
struct SpareRoom: Hashable, Sendable {
  let priority: Int32
  let resources: Resources
}

extension NodeCapacity {
  /// The node as if its tasks used no CPUs, memory or disk.
  fileprivate var withOnlyClaims: NodeCapacity {
    var room = self
    room.free = total
    return room
  }

  /// The needs of some tasks, but at most the same part of the node as of its GPUs.
  fileprivate func gpuRoom(for needs: TaskNeeds, count: Int) -> Resources {
    let part = Double(needs.gpuMillis) * Double(count) / Double(1_000 * gpuCount)
    // Rounding must not take the last byte from a task that asks for exactly its part.
    return (needs.resources * count).minimum(total.scaled(by: part.nextUp))
  }
}
