import ReeveModel

/// The attempts to preempt so that each member of a gang fits on a node of its own.
///
/// The cheapest nodes are taken first. A victim can free several nodes, so unnecessary ones are spared afterwards.
struct GangVictimSelection {
  private(set) var victims: [VictimSelection.Preemptible] = []
  private let needs: TaskNeeds
  private var rooms: [NodeCapacity]
  private var fittingCount: Int
  /// The indices in `rooms` of each candidate's nodes, by its sequence number.
  private var roomIndices: [UInt64: [Int]] = [:]

  var cost: VictimSelection.PreemptionCost {
    VictimSelection.PreemptionCost(
      priority: victims.map(\.priority).max() ?? .min,
      work: victims.reduce(0) { $0 + $1.work },
      count: victims.count
    )
  }

  /// Chooses victims that make room on `count` sites. `nil`: preempting all candidates isn't enough.
  init?(
    among sites: [PreemptionSite],
    for needs: TaskNeeds,
    count: Int,
    within limits: VictimSelection.Limits
  ) {
    self.needs = needs
    rooms = sites.map(\.room)
    fittingCount = sites.count { $0.room.fits(needs) }
    guard fittingCount < count else { return }
    var costs: [(site: Int, cost: VictimSelection.PreemptionCost)] = []
    for (index, site) in sites.enumerated() {
      for candidate in site.candidates { roomIndices[candidate.sequence, default: []].append(index) }
      if let selection = VictimSelection(among: site.candidates, for: needs, in: site.room, within: limits) {
        costs.append((index, selection.cost))
      }
    }
    var limits = limits
    var chosen = [VictimSelection.Preemptible]()
    var sequences = Set<UInt64>()
    for (site, _) in costs.sorted(by: { $0.cost < $1.cost }) where fittingCount < count {
      let candidates = sites[site].candidates.filter { !sequences.contains($0.sequence) }
      let selection = VictimSelection(among: candidates, for: needs, in: rooms[site], within: limits)
      for index in selection?.indices ?? [] {
        let victim = sites[site].candidates[index]
        limits[victim.role]? -= victim.taskResources
        sequences.insert(victim.sequence)
        chosen.append(victim)
        changeRooms(of: victim) { $0.remove(victim.needs) }
      }
    }
    guard fittingCount >= count else { return nil }
    for victim in chosen.reversed() {
      changeRooms(of: victim) { $0.add(victim.needs) }
      guard fittingCount < count else { continue }
      changeRooms(of: victim) { $0.remove(victim.needs) }
      victims.append(victim)
    }
  }

  private mutating func changeRooms(
    of victim: VictimSelection.Preemptible,
    _ change: (inout NodeCapacity) -> Void
  ) {
    for index in roomIndices[victim.sequence] ?? [] {
      if rooms[index].fits(needs) { fittingCount -= 1 }
      change(&rooms[index])
      if rooms[index].fits(needs) { fittingCount += 1 }
    }
  }
}
