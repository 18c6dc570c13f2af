import ReeveModel

/// Computes how many machines of each pool the ready tasks need.
///
/// The work of a task is its run time times the largest part of a machine that it needs. Present and ordered
/// machines take as much work as they can do within `finishWithin`. New machines are added until no work is
/// left, or until each task has a place.
struct CapacityPlan {
  private var supplies: [MachineSupply]
  private var needs: [UnmetDemand]

  /// A node, or a machine that will become one.
  private struct MachineSupply {
    var total: Resources
    var units: [CustomResourceAmount]
    var attributes: NodeAttributes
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
    let (horizon, first) = (pool.finishWithin, supplies.count)
    for supplyIndex in supplies.indices { measure(supplyIndex, until: horizon) }
    for needIndex in unmetIndices {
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

  /// Finds how much of a node its running attempts take. Their work after the horizon doesn't count, because
  /// more machines can't shorten it.
  private mutating func measure(_ supplyIndex: Int, until horizon: TimeSpan) {
    var supply = supplies[supplyIndex]
    (supply.running, supply.lastingRoom) = (0, nil)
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
    let (resources, units) = supply.lastingRoom ?? (supply.total, PlannedUnits(supply.units))
    guard Self.count(of: shape, in: resources, units, isEmpty: supply.lastingRoom == nil) > 0,
      shape.constraints.areMet(by: supply.attributes)
    else { return }
    let room = Self.count(of: shape, in: supply.free, supply.unitsFree, isEmpty: supply.isEmpty)
    let placed = min(needs[needIndex].unplaced, room)
    if placed > 0 {
      Self.planTasks(placed, of: shape, from: &supply.free, &supply.unitsFree)
      supply.isEmpty = false
      needs[needIndex].unplaced -= placed
    }
    // The lower bound avoids a division by zero.
    let work = max(
      1e-12,
      Self.share(of: shape, in: supply) * needs[needIndex].demand.time.seconds / horizon.seconds
    )
    let plannedCount = min(needs[needIndex].unplanned, max(0, 1 - supply.running - supply.planned) / work)
    supply.planned += plannedCount * work
    needs[needIndex].unplanned -= plannedCount
    supplies[supplyIndex] = supply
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
