import ReeveModel

/// Computes how many machines of each pool the ready tasks need.
///
/// The work of a task is its run time times the largest part of a machine that it needs. Present and ordered
/// machines take as much work as they can do within `finishWithin`. New machines are added until no work is
/// left, or until each task has a place. A gang gets all of its missing machines, or none.
struct CapacityPlan {
  private var supplies: [MachineSupply]
  private var needs: [UnmetDemand]

  /// A node, or a machine that will become one.
  private struct MachineSupply {
    var total: Resources
    var units: [CustomResourceAmount]
    var attributes: NodeAttributes
    /// `nil`: not known yet.
    var rack: String?
    var attempts: [RemainingWork] = []
    /// The room that no running or planned task has.
    var free: Resources
    var unitsFree: PlannedUnits
    var isEmpty = true
    /// The part of its time until the horizon that running attempts take, and that planned tasks take.
    var running = 0.0
    var planned = 0.0
    /// The room that attempts leave which last beyond the horizon. `nil`: there are none.
    var lastingRoom: (resources: Resources, units: PlannedUnits)?
  }

  private struct UnmetDemand {
    let demand: MachineDemand
    /// The number of tasks without a place, and the number whose work no machine has taken.
    var unplaced: Int
    var unplanned: Double
    /// Whether the machines of earlier orders have taken their part.
    var hasUsedSupplies = false

    /// The margin keeps rounding errors from ordering a machine.
    var isMet: Bool { unplaced == 0 || unplanned < 1e-6 }
  }

  init(_ demands: [MachineDemand]) {
    supplies = []
    needs = demands.map { UnmetDemand(demand: $0, unplaced: $0.count, unplanned: Double($0.count)) }
  }

  /// Adds a node that takes tasks.
  mutating func add(_ node: ObservedNode) {
    let status = node.status
    var supply = MachineSupply(
      total: status.total,
      units: status.units,
      attributes: status.attributes(in: node.rack),
      rack: node.rack,
      free: status.total,
      unitsFree: PlannedUnits(status.units)
    )
    supply.attempts = node.attempts
    supply.isEmpty = node.attempts.isEmpty
    for attempt in node.attempts {
      Self.planTasks(1, of: attempt.shape, from: &supply.free, &supply.unitsFree)
    }
    supplies.append(supply)
  }

  /// Adds machines whose nodes haven't reported yet.
  mutating func add(_ count: Int, of pool: MachinePool) {
    let supply = MachineSupply(
      total: pool.resources,
      units: pool.units,
      attributes: NodeAttributes(node: "", rack: "", reported: pool.nodeAttributes),
      rack: pool.rack,
      free: pool.resources,
      unitsFree: PlannedUnits(pool.units)
    )
    supplies += Array(repeating: supply, count: count)
  }

  /// Plans new machines of a pool for the remaining tasks.
  /// - Parameters:
  ///   - pool: the next pool in order.
  ///   - countMax: the number of machines that its limits allow.
  ///   - canRun: whether its machines can run a shape.
  /// - Returns: the number of machines to order.
  mutating func extend(by pool: MachinePool, atMost countMax: Int, canRun: (Shape) -> Bool) -> Int {
    let unmetIndices = needs.indices.filter { !needs[$0].isMet && canRun(needs[$0].demand.shape) }
    guard !unmetIndices.isEmpty else { return 0 }
    let horizon = pool.finishWithin
    let first = supplies.count
    for supplyIndex in supplies.indices { measure(supplyIndex, until: horizon) }
    for needIndex in unmetIndices {
      guard needs[needIndex].demand.shape.nodes == 1 else {
        planGangs(needIndex, with: pool, atMost: countMax - (supplies.count - first))
        continue
      }
      for supplyIndex in (needs[needIndex].hasUsedSupplies ? first : 0)..<supplies.count
      where !needs[needIndex].isMet {
        assign(needIndex, to: supplyIndex, within: horizon)
      }
      needs[needIndex].hasUsedSupplies = true
      while !needs[needIndex].isMet, supplies.count - first < countMax {
        add(1, of: pool)
        assign(needIndex, to: supplies.count - 1, within: horizon)
      }
    }
    return supplies.count - first
  }

  /// Gives gangs groups of present machines, and completes further groups with up to `countMax` new ones.
  private mutating func planGangs(_ needIndex: Int, with pool: MachinePool, atMost countMax: Int) {
    let demand = needs[needIndex].demand
    let horizon = pool.finishWithin
    let size = demand.shape.nodes
    let sameRack = demand.shape.sameRack
    let end = supplies.count + countMax
    var groups: [String?: [Int]] = [:]
    for index in supplies.indices
    where !needs[needIndex].isMet && memberCount(of: demand, on: supplies[index], within: horizon) > 0 {
      let domain = sameRack ? supplies[index].rack : nil
      guard domain != nil || !sameRack else { continue }
      groups[domain, default: []].append(index)
      guard groups[domain]?.count == size, let group = groups.removeValue(forKey: domain) else { continue }
      assignGangs(needIndex, to: group, within: horizon)
    }
    var group = groups[sameRack ? pool.rack : nil] ?? []
    while !needs[needIndex].isMet, supplies.count + size - group.count <= end {
      let first = supplies.count
      add(size - group.count, of: pool)
      assignGangs(needIndex, to: group + Array(first..<supplies.count), within: horizon)
      group = []
    }
  }

  /// The number of members that fit into a machine's free room, or completely into its spare time.
  private func memberCount(of demand: MachineDemand, on supply: MachineSupply, within horizon: TimeSpan)
    -> Int
  {
    guard Self.canTake(demand.shape, supply) else { return 0 }
    let room = Self.count(of: demand.shape, in: supply.free, supply.unitsFree, isEmpty: supply.isEmpty)
    let inTime =
      max(0, 1 - supply.running - supply.planned) / Self.work(of: demand, on: supply, within: horizon)
    return max(room, Int(inTime))
  }

  private mutating func assignGangs(_ needIndex: Int, to group: [Int], within horizon: TimeSpan) {
    let demand = needs[needIndex].demand
    let unplaced = needs[needIndex].unplaced
    let count = group.reduce(unplaced) { min($0, memberCount(of: demand, on: supplies[$1], within: horizon)) }
    for supplyIndex in group {
      needs[needIndex].unplaced = count
      needs[needIndex].unplanned = Double(count)
      assign(needIndex, to: supplyIndex, within: horizon)
    }
    needs[needIndex].unplaced = unplaced - count
    needs[needIndex].unplanned = Double(unplaced - count)
  }

  /// Finds how much of a node its running attempts take. Their work after the horizon doesn't count, because
  /// more machines can't shorten it.
  private mutating func measure(_ supplyIndex: Int, until horizon: TimeSpan) {
    var supply = supplies[supplyIndex]
    supply.running = 0
    supply.lastingRoom = nil
    for attempt in supply.attempts {
      let part = min(1, attempt.time.seconds / horizon.seconds)
      supply.running += Self.share(of: attempt.shape, in: supply) * part
      guard part == 1 else { continue }
      var (resources, units) = supply.lastingRoom ?? (supply.total, PlannedUnits(supply.units))
      Self.planTasks(1, of: attempt.shape, from: &resources, &units)
      supply.lastingRoom = (resources, units)
    }
    supplies[supplyIndex] = supply
  }

  /// Gives a machine the tasks that fit into its free room, and the work that fits into its spare time.
  private mutating func assign(_ needIndex: Int, to supplyIndex: Int, within horizon: TimeSpan) {
    let shape = needs[needIndex].demand.shape
    var supply = supplies[supplyIndex]
    guard Self.canTake(shape, supply) else { return }
    let room = Self.count(of: shape, in: supply.free, supply.unitsFree, isEmpty: supply.isEmpty)
    let placed = min(needs[needIndex].unplaced, room)
    if placed > 0 {
      Self.planTasks(placed, of: shape, from: &supply.free, &supply.unitsFree)
      supply.isEmpty = false
      needs[needIndex].unplaced -= placed
    }
    let work = Self.work(of: needs[needIndex].demand, on: supply, within: horizon)
    let plannedCount = min(needs[needIndex].unplanned, max(0, 1 - supply.running - supply.planned) / work)
    supply.planned += plannedCount * work
    needs[needIndex].unplanned -= plannedCount
    supplies[supplyIndex] = supply
  }

  /// Whether a task suits a machine, next to the attempts that last beyond the horizon.
  private static func canTake(_ shape: Shape, _ supply: MachineSupply) -> Bool {
    let (resources, units) = supply.lastingRoom ?? (supply.total, PlannedUnits(supply.units))
    return count(of: shape, in: resources, units, isEmpty: supply.lastingRoom == nil) > 0
      && shape.constraints.areMet(by: supply.attributes)
  }

  /// The part of a machine's time that one task takes. The lower bound avoids a division by zero.
  private static func work(of demand: MachineDemand, on supply: MachineSupply, within horizon: TimeSpan)
    -> Double
  {
    max(1e-12, share(of: demand.shape, in: supply) * demand.time.seconds / horizon.seconds)
  }

  /// Whether only one task of a shape fits on a node.
  private static func isSolitary(_ shape: Shape) -> Bool {
    shape.placement.isExclusive || !shape.placement.antiAffinity.isEmpty
  }

  /// The largest part of a machine that a task needs.
  private static func share(of shape: Shape, in supply: MachineSupply) -> Double {
    guard !isSolitary(shape) else { return 1 }
    return shape.placement.units.reduce(shape.resources.dominantShare(of: supply.total)) { share, unit in
      // Three tasks of 0.3 GPUs fill a device.
      let devices = Double(unit.count) / Double(1_000 / unit.millisPerUnit)
      return max(share, devices / Double(max(1, supply.units[unit.name]?.count ?? 1)))
    }
  }

  private static func count(
    of shape: Shape,
    in room: Resources,
    _ units: PlannedUnits,
    isEmpty: Bool
  ) -> Int {
    let count = shape.placement.units.reduce(shape.resources.count(in: room)) { count, unit in
      min(count, units.count(of: unit))
    }
    return isSolitary(shape) ? min(count, isEmpty ? 1 : 0) : count
  }

  private static func planTasks(
    _ count: Int,
    of shape: Shape,
    from room: inout Resources,
    _ units: inout PlannedUnits
  ) {
    room = shape.placement.isExclusive ? .zero : room - shape.resources * count
    for unit in shape.placement.units { units.subtract(unit, times: count) }
  }
}
