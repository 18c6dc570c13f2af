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
    guard !cluster.gpuDemands.isEmpty else { return [] }
    var idle = cluster.rooms.indices.compactMap { IdleGPUs(on: $0, cluster.rooms[$0]) }
    var inheritedNodes = NodeBitset()
    var claims: [Claim] = []
    for demand in cluster.gpuDemands {
      var restCount = demand.count * demand.nodesPerTask
      var candidates = Heap(self.candidates(among: idle, for: demand, cluster.rooms))
      while restCount > 0, let index = candidates.popMin()?.index {
        let node = idle[index].node
        let fittingCount = min(restCount, demand.count, idle[index].room.count(of: demand.needs))
        var claim = self.claim(on: node, for: demand)
        // The tasks on busy GPUs may already exceed their part.
        let busyCount = cluster.rooms[node].countOnBusyGPUs(of: demand.needs)
        claim.count =
          cluster.rooms[node].countWithinPart(busyCount + fittingCount, of: demand.needs) - busyCount
        if claim.count > 0 { claims.append(claim) }
        idle[index].room.add(demand.needs, count: fittingCount)
        restCount -= fittingCount
      }
      // The other tasks are going to replace those on busy GPUs.
      restCount += demand.limitedCount * demand.nodesPerTask
      for node in demand.nodes.members(besides: inheritedNodes) where restCount > 0 {
        let room = cluster.rooms[node]
        let busyCount = min(
          restCount,
          demand.count + demand.limitedCount,
          room.countOnBusyGPUs(of: demand.needs)
        )
        guard busyCount > 0 else { continue }
        var claim = self.claim(on: node, for: demand)
        claim.inherited = demand.needs.resources * room.countWithinPart(busyCount, of: demand.needs)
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

  private static func candidates(among idle: [IdleGPUs], for demand: Demand, _ rooms: CapacityIndex)
    -> [Candidate]
  {
    idle.indices.compactMap { index in
      guard demand.nodes[idle[index].node], idle[index].room.fits(demand.needs) else { return nil }
      return Candidate(shortage: rooms[idle[index].node].shortage(of: demand.needs), index: index)
    }
  }

  private struct IdleGPUs {
    let node: Int
    /// The node as if its attempts used no CPUs, memory or disk.
    var room: NodeCapacity

    init?(on node: Int, _ room: NodeCapacity) {
      guard room.largestGPURequest > 0 else { return nil }
      self.node = node
      self.room = room
      self.room.free = room.total
    }
  }

  /// The node that lacks the least is the smallest.
  private struct Candidate: Comparable {
    let shortage: Double
    let index: Int

    static func < (a: Self, b: Self) -> Bool { (a.shortage, a.index) < (b.shortage, b.index) }
  }
}

extension NodeCapacity {
  /// The number of such tasks that would use as much of the GPUs as the present attempts.
  fileprivate func countOnBusyGPUs(of needs: TaskNeeds) -> Int {
    Int(extras.sharedGPUs.reduce(1_000 * extras.wholeGPUs) { $0 + $1.usedMillis } / needs.gpuMillis)
  }

  /// How many of some tasks fit into the same part of the node as all of them use of its GPUs.
  fileprivate func countWithinPart(_ count: Int, of needs: TaskNeeds) -> Int {
    let part = Double(needs.gpuMillis) * Double(count) / Double(1_000 * gpuCount)
    // Rounding must not take the last byte from a task that asks for exactly its part.
    return min(count, needs.resources.count(in: total.scaled(by: part.nextUp)))
  }
}
