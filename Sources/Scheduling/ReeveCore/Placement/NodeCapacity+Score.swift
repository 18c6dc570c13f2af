package import ReeveModel

// The score by which both levels compare the nodes that fit a task. The lowest score wins.
extension NodeCapacity {
  /// Scores the node for a task that fits on it.
  @inline(__always) package func score(for needs: TaskNeeds, by rule: PlacementRule) -> Double {
    let usedShares = scale.shares(of: total - free + needs.resources)
    guard rule == .pack else {
      return usedShares.cpu * usedShares.cpu + usedShares.memory * usedShares.memory + usedShares.disk
        * usedShares.disk + gpuLoad(with: needs)
    }
    // The volume of the leftover resources is smallest if one node is filled completely. See Panigrahy et al.,
    // "Heuristics for Vector Bin Packing" (2011). It grows with the node, so that large nodes stay free.
    let volume =
      (Self.fullShare - usedShares.cpu) * (Self.fullShare - usedShares.memory)
      * (Self.fullShare - usedShares.disk)
    let leftover = volume * Double(total.cpuMillis) * Self.leftoverWeight
    return gpuCount == 0 && units.isEmpty ? leftover : (1_000 * customWaste(of: needs)).rounded() + leftover
  }

  /// Number of equal tasks that go to this node, once it is chosen, before the choice is repeated.
  ///
  /// Packing only makes a node a better choice, unless it strands GPUs or uses up a shared one.
  package func runLength(of needs: TaskNeeds, by rule: PlacementRule) -> Int {
    let count = count(of: needs)
    guard count > 1, rule == .pack, !needs.sharesGPU else { return min(count, 1) }
    guard largestGPURequest > 0 else { return count }
    var length = count
    while length > 1, strandedGPUs(after: length, needs) > 0 { length /= 2 }
    return length
  }

  /// Slightly more than 1, so that a resource that is used up doesn't hide the others.
  private static let fullShare = 1 + 1.0 / 1_024
  /// So small that CPU, memory and disk only decide between nodes with the same waste of custom resources.
  private static let leftoverWeight = 1e-8
  /// A GPU counts as usable with two thirds of its proportional part of the node's CPU and memory.
  private static let usableGPUsPerShare = 1.5
  private static let fragmentWeight = 4.0
  private static let idleWeight = 0.01

  /// The custom resources that the task would waste here, in GPUs.
  ///
  /// GPUs are stranded if too little CPU or memory is left for them (Verma et al., "Large-scale cluster
  /// management at Google with Borg", EuroSys 2015, §3.2). The rest of a shared GPU is a fragment (Weng et al.,
  /// "Beware of Fragmentation", ATC 2023). Among equals, the node with the fewest idle units wins. Tasks
  /// therefore avoid nodes with custom resources that they don't need.
  private func customWaste(of needs: TaskNeeds) -> Double {
    var waste = strandedGPUs(after: 1, needs) - strandedGPUs(after: 0, needs)
    if needs.sharesGPU {
      let usedMillis = bestSharedGPU(for: needs.gpuMillis).map { extras.sharedGPUs[$0].usedMillis } ?? 0
      waste += Self.fragmentWeight * Double(1_000 - usedMillis - needs.gpuMillis) * 0.001
    }
    waste += Self.idleWeight * Double(freeGPUMillis - needs.gpuMillis) * 0.001
    for unit in units { waste += Self.idleWeight * Double(idleUnits(of: unit.name)) / Double(unit.count) }
    return waste
  }

  private var freeGPUMillis: Int64 {
    extras.sharedGPUs.reduce(idleGPUs * 1_000) { $0 + 1_000 - $1.usedMillis }
  }

  /// The free GPUs that lack CPU or memory after some more tasks have started.
  private func strandedGPUs(after count: Int, _ needs: TaskNeeds) -> Double {
    let usedShares = scale.shares(of: total - free + needs.resources * count)
    let usable = Self.usableGPUsPerShare * Double(gpuCount) * (1 - max(usedShares.cpu, usedShares.memory))
    return max(0, Double(freeGPUMillis - needs.gpuMillis * Int64(count)) * 0.001 - usable)
  }

  /// The squared share of the GPUs that would be in use or stranded.
  private func gpuLoad(with needs: TaskNeeds) -> Double {
    guard gpuCount > 0 else { return 0 }
    let usable = Double(freeGPUMillis - needs.gpuMillis) * 0.001 - strandedGPUs(after: 1, needs)
    let share = 1 - usable / Double(gpuCount)
    return share * share
  }
}
