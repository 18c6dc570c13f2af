package import ReeveModel

/// The journaled pools, with their open orders and their machines.
package struct PoolTable: Equatable, Sendable {
  /// Pools in the order in which they are tried.
  package private(set) var records: [PoolRecord] = []
  package private(set) var limit = PoolLimit()
  /// Open orders, the oldest first.
  package private(set) var orders: [MachineOrder] = []
  /// Machines by pool and ID. Pools without machines have no entry.
  private var machines: [String: [String: PoolMachine]] = [:]
  /// The time of former machines since `limit.since`.
  private var formerTime = TimeSpan.zero

  package init() {}

  init(_ snapshot: PoolSnapshot) {
    records = snapshot.pools
    limit = snapshot.limit
    orders = snapshot.orders
    formerTime = snapshot.machineTime
    for machine in snapshot.machines { apply(.machineSet(machine)) }
  }

  /// Rejects new settings that were derived from outdated ones. A repeated command passes.
  func check(_ previous: [MachinePool], before pools: [MachinePool]) throws(Refusal) {
    for pool in pools {
      let current = self[pool.name]?.pool
      if current != pool, current != previous.first(where: { $0.name == pool.name }) {
        let problem = "pool \(pool.name.quoted) has changed meanwhile"
        throw Refusal(.conflict, field: "previous", problem, hint: "read it again, and repeat your change")
      }
    }
  }

  var snapshot: PoolSnapshot {
    var snapshot = PoolSnapshot()
    snapshot.pools = records
    snapshot.limit = limit
    snapshot.orders = orders
    snapshot.machineTime = formerTime
    snapshot.machines = allMachines
    return snapshot
  }

  package var isEmpty: Bool { records.isEmpty }

  package subscript(name: String) -> PoolRecord? { records.first { $0.pool.name == name } }

  package func order(_ key: String) -> MachineOrder? { orders.first { $0.key == key } }
  package func orders(of pool: String) -> [MachineOrder] { orders.filter { $0.pool == pool } }
  package func machine(_ id: String, of pool: String) -> PoolMachine? { machines[pool]?[id] }

  /// The machines of a pool, sorted by ID.
  package func machines(of pool: String) -> [PoolMachine] {
    (machines[pool] ?? [:]).values.sorted { $0.id < $1.id }
  }

  /// The machines of all pools, sorted by pool and ID.
  package var allMachines: [PoolMachine] { machines.keys.sorted().flatMap { machines(of: $0) } }

  /// Whether a machine with this node is in a phase.
  func hasMachine(ofNode node: String, in phase: PoolMachine.Phase) -> Bool {
    machines.values.contains { $0.values.contains { $0.phase == phase && $0.node == node } }
  }

  /// The machines of an order that are listed and haven't joined yet, sorted by ID.
  func startingMachines(of machineOrder: MachineOrder) -> [PoolMachine] {
    machines(of: machineOrder.pool).filter { $0.phase == .starting && $0.key == machineOrder.key }
  }

  /// The number of machines of an order that are listed and haven't joined yet.
  func startingCount(of machineOrder: MachineOrder) -> Int {
    machines[machineOrder.pool]?.values.count { $0.phase == .starting && $0.key == machineOrder.key } ?? 0
  }

  /// The number of ordered machines that the provider hasn't listed yet.
  func unlistedCount(of pool: String) -> Int {
    orders(of: pool).reduce(0) { $0 + max(0, $1.expected - startingCount(of: $1)) }
  }

  /// The number of a pool's machines, from their order until they are gone.
  package func size(of pool: String) -> Int { (machines[pool]?.count ?? 0) + unlistedCount(of: pool) }

  /// The number of machines of all pools.
  package var size: Int { records.reduce(0) { $0 + size(of: $1.pool.name) } }

  /// The pools that may have machines and could run a task.
  func pools(thatCanRun shape: Shape) -> [MachinePool] {
    records.filter { !$0.isRemoved && $0.pool.machinesMax > 0 && $0.pool.canSupply(shape) }.map(\.pool)
  }

  func canRun(_ shape: Shape) -> Bool { !pools(thatCanRun: shape).isEmpty }

  /// The number of machines that count towards the pool's maximum.
  ///
  /// Interrupted ones don't, so that their replacements can start while they still have the checkpoints. The
  /// pool never has more than twice its maximum, even if such machines don't end.
  package func countedSize(of pool: MachinePool) -> Int {
    size(of: pool.name)
      - min(pool.machinesMax, machines[pool.name]?.values.count(where: \.isInterrupted) ?? 0)
  }

  /// The number of machines that count towards the cluster's limit. At most as many again don't count.
  package var countedSize: Int {
    max(size - limit.machines, records.reduce(0) { $0 + countedSize(of: $1.pool) })
  }

  /// The names of the nodes of interrupted machines, in any order.
  var interruptedNodes: [String] {
    machines.values.flatMap { $0.values.filter { $0.isInterrupted && $0.hasNode }.map(\.node) }
  }

  /// The time of all present and former machines since `limit.since`.
  func machineTime(at now: WallTime) -> TimeSpan {
    machines.values.flatMap(\.values).filter { !$0.isQueued }.reduce(formerTime) {
      $0.adding(from: max($1.since, limit.since), to: now)
    }
  }

  package mutating func apply(_ change: PoolChange) {
    switch change {
    case .poolSet(let record):
      let index = records.firstIndex { $0.pool.name == record.pool.name }
      if let index { records[index] = record } else { records.append(record) }
    case .poolDeleted(let name): records.removeAll { $0.pool.name == name }
    case .limitSet(let newLimit):
      if newLimit.since != limit.since { formerTime = .zero }
      limit = newLimit
    case .orderSet(let machineOrder): set(machineOrder)
    case .orderClosed(let key): orders.removeAll { $0.key == key }
    case .machineSet(let machine): machines[machine.pool, default: [:]][machine.id] = machine
    case .machineGone(let pool, let id, let wall): remove(id, of: pool, at: wall)
    case .filesReleased: break
    }
  }

  private mutating func set(_ machineOrder: MachineOrder) {
    let index = orders.firstIndex { $0.key == machineOrder.key }
    if let index { orders[index] = machineOrder } else { orders.append(machineOrder) }
    guard let poolIndex = records.firstIndex(where: { $0.pool.name == machineOrder.pool }) else { return }
    records[poolIndex].hasOrdered = true
  }

  private mutating func remove(_ id: String, of pool: String, at wall: WallTime) {
    guard let machine = machines[pool]?.removeValue(forKey: id) else { return }
    if machines[pool]?.isEmpty == true { machines[pool] = nil }
    guard !machine.isQueued else { return }
    formerTime = formerTime.adding(from: max(machine.since, limit.since), to: wall)
    guard let index = records.firstIndex(where: { $0.pool.name == pool }) else { return }
    records[index].count(machine, until: wall)
  }
}

extension PoolRecord {
  /// Adds the time, the cost and the interruption of a machine to the totals.
  mutating func count(_ machine: PoolMachine, until end: WallTime) {
    guard !machine.isQueued else { return }
    machineTime = machineTime.adding(from: machine.since, to: end)
    cost += TimeSpan.zero.adding(from: machine.since, to: end).seconds / 3_600 * (pool.hourlyPrice ?? 0)
    if machine.isInterrupted { interruptions += 1 }
  }
}

extension TimeSpan {
  /// The sum with the time between two points, if that is positive. It stays in the range of the journal.
  func adding(from start: WallTime, to end: WallTime) -> TimeSpan {
    let sum = microseconds + max(0, end.microseconds - start.microseconds)
    return TimeSpan(microseconds: min(sum, Limits.amounts.upperBound))
  }
}
