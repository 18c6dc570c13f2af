import HeapModule
package import ReeveModel

/// Keeps CPUs, memory and disk for the waiting tasks that could use a node's GPUs, so that these aren't stranded.
///
/// The claims take at most the same part of a node as of its GPUs. Otherwise a tiny fraction of one would take it all.
/// Source: Verma et al., "Large-scale cluster management at Google with Borg", EuroSys 2015, §3.2.
package enum IdleGPURule: StandingRule {
  /// Waiting tasks of one shape.
  package struct Demand: Sendable {
    /// The most urgent of their requests, and its priority.
    var owner: RequestKey
    var priority: Int32
    let needs: TaskNeeds
    let nodesPerTask: Int
    /// The number that their limits allow now, and that of the others. These can replace running tasks.
    var count: Int
    package var limitedCount = 0
    /// The nodes that any of the tasks may use.
    var nodes = NodeBitset()

    package init(
      of owner: RequestKey,
      priority: Int32,
      for count: Int,
      _ needs: TaskNeeds,
      nodesPerTask: Int = 1,
      on nodes: [Int] = []
    ) {
      self.owner = owner
      self.priority = priority
      self.count = count
      self.needs = needs
      self.nodesPerTask = nodesPerTask
      for node in nodes { self.nodes[node] = true }
    }
  }

  package static func claims(in cluster: ClaimInputs) -> [Claim] {
    // The nodes as if their attempts used no CPUs, memory or disk, with the tasks of earlier demands on them.
    var idleRooms: [Int: NodeCapacity] = [:]
    var inheritedNodes = NodeBitset()
    var claims: [Claim] = []
    for demand in cluster.gpuDemands {
      var restCount = demand.count * demand.nodesPerTask
      var candidates = restCount > 0 ? candidates(for: demand, cluster.rooms) : Heap()
      while restCount > 0, let node = candidates.popMin()?.node {
        let room = cluster.rooms[node]
        var idleRoom = idleRooms[node] ?? room
        if idleRooms[node] == nil { idleRoom.free = room.total }
        let fittingCount = min(restCount, demand.count, idleRoom.count(of: demand.needs))
        guard fittingCount > 0 else { continue }
        var claim = self.claim(on: node, for: demand)
        // The tasks on busy GPUs may already exceed their part.
        let busyCount = room.countOnBusyGPUs(of: demand.needs)
        claim.count = room.countWithinPart(busyCount + fittingCount, of: demand.needs) - busyCount
        if claim.count > 0 { claims.append(claim) }
        idleRoom.add(demand.needs, count: fittingCount)
        idleRooms[node] = idleRoom
        restCount -= fittingCount
      }
      // The other tasks are going to replace those on busy GPUs.
      restCount += demand.limitedCount * demand.nodesPerTask
      guard restCount > 0 else { continue }
      for node in demand.nodes.members(besides: inheritedNodes) where restCount > 0 {
        let busyCount = min(
          restCount,
          demand.count + demand.limitedCount,
          cluster.rooms[node].countOnBusyGPUs(of: demand.needs)
        )
        guard busyCount > 0 else { continue }
        var claim = self.claim(on: node, for: demand)
        claim.inherited =
          demand.needs.resources * cluster.rooms[node].countWithinPart(busyCount, of: demand.needs)
        if claim.inherited != .zero { claims.append(claim) }
        inheritedNodes[node] = true
        restCount -= busyCount
      }
    }
    return claims
  }

  package static func explain(_ conflict: ClaimConflict) -> (code: Explanation.ReasonCode, sentence: String)?
  {
    (
      .reserved,
      "Node \(conflict.node) keeps CPUs and memory for \(conflict.owner), which can use its idle GPUs."
    )
  }

  private static func claim(on node: Int, for demand: Demand) -> Claim {
    var claim = Claim(by: Self.self, on: node, for: TaskNeeds(demand.needs.resources))
    claim.owner = demand.owner
    claim.rank = .gpus(priority: demand.priority)
    claim.count = 0
    claim.end = .never
    return claim
  }

  /// The nodes with enough idle GPUs for one task.
  private static func candidates(for demand: Demand, _ rooms: CapacityIndex) -> Heap<Candidate> {
    var candidates: [Candidate] = []
    for node in demand.nodes.members() where demand.needs.gpuMillis <= rooms[node].largestGPURequest {
      candidates.append(Candidate(shortage: rooms[node].shortage(of: demand.needs), node: node))
    }
    return Heap(candidates)
  }

  /// The node that lacks the least is the smallest.
  private struct Candidate: Comparable {
    let shortage: Double
    let node: Int

    static func < (a: Self, b: Self) -> Bool { (a.shortage, a.node) < (b.shortage, b.node) }
  }
}

extension NodeCapacity {
  /// The number of such tasks that would use as much of the GPUs as the present attempts.
  @inline(__always) fileprivate func countOnBusyGPUs(of needs: TaskNeeds) -> Int {
    Int(extras.sharedGPUs.reduce(1_000 * extras.wholeGPUs) { $0 + $1.usedMillis } / needs.gpuMillis)
  }

  /// How many of some tasks fit into the same part of the node as all of them use of its GPUs.
  fileprivate func countWithinPart(_ count: Int, of needs: TaskNeeds) -> Int {
    let part = Double(needs.gpuMillis) * Double(count) / Double(1_000 * gpuCount)
    // Rounding must not take the last byte from a task that asks for exactly its part.
    return min(count, needs.resources.count(in: total.scaled(by: part.nextUp)))
  }
}
