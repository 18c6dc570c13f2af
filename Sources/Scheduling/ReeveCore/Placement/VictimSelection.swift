package import ReeveModel

/// The attempts to preempt so that a task fits on a node: the lowest priorities, then the least lost work.
///
/// No victim has a higher priority than necessary. Below that priority, the choice is a multidimensional
/// knapsack problem, so three greedy orders are compared. After each, unnecessary victims are spared.
package struct VictimSelection: Sendable {
  /// An attempt that can be preempted.
  package struct Preemptible: Sendable {
    /// Identifies the attempt for the caller.
    package var index: Int
    package var role: RoleNumber
    package var priority: Int32
    package var needs: TaskNeeds
    /// The GPU of the attempt's fraction. `nil`: unknown, or it has no fraction.
    package var device: Int?
    /// The number of nodes of the attempt's task. A member takes its whole gang with it.
    package var nodes: Int
    /// Lost work on all nodes, in core-microseconds of its dominant resource. It counts at least as 0.001 cores.
    package var work: Double
    /// Sequence number of the launch. Within a priority, later launches have higher numbers.
    package var sequence: UInt64

    package init(
      index: Int,
      role: RoleNumber,
      priority: Int32,
      needs: TaskNeeds,
      on node: NodeCapacity,
      device: Int? = nil,
      nodes: Int = 1,
      ranFor: TimeSpan,
      sequence: UInt64
    ) {
      self.index = index
      self.role = role
      self.priority = priority
      self.needs = needs
      self.device = device
      self.nodes = nodes
      self.sequence = sequence
      work = Double(max(0, ranFor.microseconds)) * max(1, node.cpuEquivalent(of: needs)) / 1_000
      work *= Double(nodes)
    }

    /// The resources of the attempt's task on all its nodes.
    var taskResources: Resources { needs.resources * nodes }
  }

  /// The harm of a preemption: the highest priority of a victim, then the lost work, then their number.
  package struct PreemptionCost: Comparable, Sendable {
    package var priority = Int32.min
    package var work = 0.0
    package var count = 0

    package static func < (a: PreemptionCost, b: PreemptionCost) -> Bool {
      (a.priority, a.work, a.count) < (b.priority, b.work, b.count)
    }
  }

  /// Amounts that can be taken from roles. Missing role: no limit.
  package typealias Limits = [RoleNumber: Resources]

  package private(set) var indices: [Int] = []
  package private(set) var cost = PreemptionCost()

  /// Chooses among the candidates. `nil`: preempting all of them isn't enough.
  ///
  /// - Parameters:
  ///   - candidates: attempts that can be preempted.
  ///   - needs: the task that must fit.
  ///   - room: the node with the candidates on it.
  ///   - limits: the largest amounts that can be taken from some roles.
  package init?(
    among candidates: [Preemptible],
    for needs: TaskNeeds,
    in room: NodeCapacity,
    within limits: Limits = [:]
  ) {
    guard !room.fits(needs) else { return }
    let byPriority = candidates.sorted {
      ($0.priority, $0.work, $1.sequence) < ($1.priority, $1.work, $0.sequence)
    }
    let first = VictimSelection(greedily: byPriority, needs, room, limits)
    // Without limits, no other order can succeed.
    guard first != nil || !limits.isEmpty else { return nil }
    let low = byPriority.prefix { $0.priority <= first?.cost.priority ?? .max }
    let shortfall = needs.resources - room.free
    let others = [
      low.sorted { ($0.work, $1.sequence) < ($1.work, $0.sequence) },
      low.sorted { ($0.price(for: shortfall), $1.sequence) < ($1.price(for: shortfall), $0.sequence) },
    ].map { VictimSelection(greedily: $0, needs, room, limits) }
    guard let best = ([first] + others).compactMap(\.self).min(by: { $0.cost < $1.cost }) else { return nil }
    self = best
  }

  /// Takes candidates in order until the task fits, then spares those that aren't needed.
  private init?(greedily sorted: [Preemptible], _ needs: TaskNeeds, _ room: NodeCapacity, _ limits: Limits) {
    var remainingLimits = limits
    var room = room
    var chosenVictims: [Preemptible] = []
    for candidate in sorted where !room.fits(needs) && room.lacks(partOf: candidate.needs, for: needs) {
      if let preemptible = remainingLimits[candidate.role] {
        guard candidate.taskResources.fits(in: preemptible) else { continue }
        remainingLimits[candidate.role] = preemptible - candidate.taskResources
      }
      chosenVictims.append(candidate)
      room.remove(candidate.needs, device: candidate.device)
    }
    guard room.fits(needs) else { return nil }
    for candidate in chosenVictims.sorted(by: { ($0.priority, $0.work) > ($1.priority, $1.work) }) {
      var roomIfSpared = room
      roomIfSpared.add(TaskNeeds(candidate.needs.resources))
      roomIfSpared.addExtras(candidate.needs, device: candidate.device)
      if roomIfSpared.fits(needs) {
        room = roomIfSpared
      } else {
        indices.append(candidate.index)
        cost.priority = max(cost.priority, candidate.priority)
        cost.work += candidate.work
        cost.count += 1
      }
    }
  }
}

/// A node as it will be when earlier preemptions are complete, with the attempts that can still be preempted.
struct PreemptionSite: Sendable {
  /// Identifies the node for the caller.
  let node: Int
  var room: NodeCapacity
  let candidates: [VictimSelection.Preemptible]
  /// A lower bound of the cost if any attempt must end.
  fileprivate let leastCost: VictimSelection.PreemptionCost

  init(node: Int, room: NodeCapacity, candidates: [VictimSelection.Preemptible]) {
    self.node = node
    self.room = room
    self.candidates = candidates
    leastCost = candidates.reduce(VictimSelection.PreemptionCost(priority: .max)) {
      min($0, VictimSelection.PreemptionCost(priority: $1.priority, work: $1.work, count: 1))
    }
  }
}

extension [PreemptionSite] {
  /// The index of the site with the cheapest preemption, and its victims. `nil`: no site can free enough.
  func cheapest(for needs: TaskNeeds, within limits: VictimSelection.Limits = [:])
    -> (site: Int, victims: VictimSelection)?
  {
    let candidateIndices =
      firstIndex { $0.room.fits(needs) }.map { [$0] }
      ?? indices.sorted { self[$0].leastCost < self[$1].leastCost }
    var best: (site: Int, victims: VictimSelection)?
    for site in candidateIndices {
      if let best, best.victims.cost <= self[site].leastCost { break }
      guard
        let victims = VictimSelection(
          among: self[site].candidates,
          for: needs,
          in: self[site].room,
          within: limits
        ),
        best.map({ victims.cost < $0.victims.cost }) ?? true
      else { continue }
      best = (site, victims)
    }
    return best
  }

  /// The node with the cheapest preemption. An avoided node must offer a lower priority, not only less work.
  func cheapest(for needs: TaskNeeds, within limits: VictimSelection.Limits, avoiding avoided: [Int])
    -> (node: Int, victims: VictimSelection)?
  {
    let groups = [filter { !avoided.contains($0.node) }, filter { avoided.contains($0.node) }]
    let choices: [(node: Int, victims: VictimSelection)] = groups.compactMap { sites in
      sites.cheapest(for: needs, within: limits).map { (sites[$0.site].node, $0.victims) }
    }
    return choices.min { $0.victims.cost.priority < $1.victims.cost.priority }
  }
}

extension VictimSelection.Preemptible {
  /// Lost work per share of the missing resources that the attempt frees.
  fileprivate func price(for shortfall: Resources) -> Double {
    let shares = needs.resources.shares(of: shortfall)
    let gain = min(1, shares.cpus) + min(1, shares.memory) + min(1, shares.disk)
    return gain > 0 ? work / gain : .infinity
  }
}

extension NodeCapacity {
  /// The thousandths of a CPU that are the same part of the node as a task's dominant resource.
  fileprivate func cpuEquivalent(of needs: TaskNeeds) -> Double {
    let gpuShare = gpuCount > 0 ? Double(needs.gpuMillis) / Double(1_000 * gpuCount) : 0
    let shares = needs.resources.shares(of: total)
    let share = needs.isExclusive ? 1 : max(gpuShare, shares.memory, shares.disk)
    return max(Double(needs.resources.cpuMillis), share * Double(total.cpuMillis))
  }
}

extension TaskStart {
  /// The time of a start that wasn't reported at once. It relies on the node's wall clock.
  func estimatedInstant(at now: Now) -> Instant {
    let age = max(0, now.wall.microseconds.saturatingSubtract(started.microseconds))
    return now.boot - min(.microseconds(age), Limits.timeLimit)
  }
}
