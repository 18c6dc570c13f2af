package import ReeveModel

/// Orders machines when tasks wait, and stops them when they are idle.
///
/// Orders and machines are journaled before a provider hears of them, so that a new leader continues where
/// the last one stopped. Timeouts and pauses aren't, and begin again.
package struct ScalerCore: Core {
  package private(set) var table = PoolTable()
  /// The state of each pool's provider, by the name of the pool.
  var providers: [String: ProviderHealth] = [:]
  /// The last observation of each node, by name.
  var nodes: [String: ObservedNode] = [:]
  var timers = ScalerTimers()
  private var observation: ScalerObservation?
  private var term = Term(0)
  private var lastOrder = 0
  /// The time of the last decision. `nil`: an event has made the next one due.
  private var decidedAt: Instant?

  /// The longest time between two decisions. An observation costs a pass over all running tasks.
  package static let interval = TimeSpan.seconds(1)
  /// The time for which no machines are ordered while nodes haven't reported, as after a take-over.
  private static let reportWait = TimeSpan.seconds(15)

  package init() {}

  package mutating func handle(_ event: ScalerEvent, at now: Now, into effects: inout [ScalerEffect]) {
    switch event {
    case .leading(let term, let table):
      self.term = term
      self.table = table
      // The last leader may have closed an order whose machines aren't listed yet.
      for record in table.records where record.hasOrdered {
        providers[record.pool.name, default: ProviderHealth()].expectLateMachines(from: now.boot)
      }
    case .changed(let change):
      table.apply(change)
      if case .poolSet(let record) = change { providers[record.pool.name]?.reset() }
    case .replied(.listed(let pool, let result)): providers[pool]?.noteList(result, at: now.boot)
    case .replied(.stopped(let pool, let failure)): providers[pool]?.noteStop(failure, at: now.boot)
    case .replied(.started(let pool, let key, let result)):
      noteStart(key, of: pool, result, at: now.boot, into: &effects)
    case .observed(let observation): self.observation = observation
    }
    decidedAt = nil
  }

  /// Whether the scaler needs an observation in this turn. Without pools it never does.
  package func isDue(at now: Instant) -> Bool {
    !table.isEmpty && (decidedAt.map { $0 + Self.interval <= now } ?? true)
  }

  package var nextDeadline: Instant? { table.isEmpty ? nil : decidedAt.map { $0 + Self.interval } }

  package mutating func decide(at now: Now, into effects: inout [ScalerEffect]) {
    guard let observation else { return }
    self.observation = nil
    decidedAt = now.boot
    nodes = Dictionary(observation.nodes.map { ($0.status.name, $0) }) { first, _ in first }
    timers.recordNodes(markingAwaited(observation.nodes, for: observation.demands), at: now.boot)
    let demands = Self.displacedDemands(of: observation.nodes) + observation.demands
    for record in table.records {
      let pool = record.pool
      if providers[pool.name] == nil { providers[pool.name] = ProviderHealth() }
      // Shrinking comes before the joins, because the observation has no files of machines that are new.
      shrink(record, for: observation.demands, at: now.boot, into: &effects)
      compareListing(of: pool, at: now, into: &effects)
      noteJoins(of: pool, at: now, into: &effects)
      cancelQueued(of: pool, for: demands, at: now, into: &effects)
      noteInterruptions(of: pool, into: &effects)
      closeOrders(of: record, at: now.boot, into: &effects)
    }
    grow(for: demands, beside: observation.nodes, at: now, into: &effects)
    for record in table.records where !delete(record, into: &effects) {
      callProvider(of: record.pool, at: now.boot, into: &effects)
    }
  }

  /// Changes the table, and asks the master to journal the change.
  mutating func record(_ change: PoolChange, into effects: inout [ScalerEffect]) {
    table.apply(change)
    if case .orderClosed(let key) = change { timers.orders[key] = nil }
    effects.append(.record(change))
  }

  private mutating func grow(
    for demands: [MachineDemand],
    beside nodes: [ObservedNode],
    at now: Now,
    into effects: inout [ScalerEffect]
  ) {
    guard !demands.isEmpty else { return }
    if let since = timers.unheardSince, now.boot - since < Self.reportWait { return }
    var plan = CapacityPlan(demands)
    for node in nodes where node.takesTasks { plan.add(node) }
    for record in table.records { plan.add(expectedCount(of: record.pool.name), of: record.pool) }
    var room = table.limit.machines - table.countedSize
    for record in table.records where obstacle(of: record, at: now) == nil {
      let pool = record.pool
      let idle = idleNodes(of: pool.name)
      let count = plan.extend(by: pool, atMost: min(room, pool.machinesMax - table.countedSize(of: pool))) {
        shape in
        pool.canSupply(shape) && idle.allSatisfy { $0.canRun(shape) || isTooOld($0, for: shape) }
      }
      room -= count
      // A busy provider gets the order in a moment, so the next pool doesn't.
      guard count > 0, providers[pool.name]?.isBusy == false else { continue }
      lastOrder += 1
      let machineOrder = MachineOrder(
        key: "\(term)-\(lastOrder)",
        pool: pool.name,
        count: count,
        orderedAt: now.wall
      )
      self.record(.orderSet(machineOrder), into: &effects)
      timers.orders[machineOrder.key] = now.boot
    }
  }

  /// The number of a pool's machines that will soon take tasks.
  func expectedCount(of pool: String) -> Int {
    table.orders(of: pool).reduce(0) { $0 + $1.expected }
      + table.machines(of: pool).count { machine in
        guard machine.phase == .running, let node = nodes[machine.node] else { return false }
        return node.status.state == .unknown && !node.isDrained && !machine.isInterrupted
      }
  }

  /// The pool's nodes that are up and run nothing.
  ///
  /// If one of them can't run a task that the pool should, the settings are wrong and more wouldn't help.
  func idleNodes(of pool: String) -> [ObservedNode] {
    table.machines(of: pool).filter { $0.phase == .running }.compactMap { nodes[$0.node] }
      .filter { $0.status.state == .up && $0.attempts.isEmpty && $0.keptBecause.isEmpty }
  }

  /// Deletes a removed pool whose machines are gone.
  private mutating func delete(_ record: PoolRecord, into effects: inout [ScalerEffect]) -> Bool {
    let name = record.pool.name
    guard record.isRemoved, table.size(of: name) == 0, let health = providers[name], !health.isBusy,
      !health.mayMissMachines
    else { return false }
    self.record(.poolDeleted(name), into: &effects)
    providers[name] = nil
    return true
  }

  /// Makes the calls that are due. A provider has at most one open call of each kind.
  private mutating func callProvider(
    of pool: MachinePool,
    at now: Instant,
    into effects: inout [ScalerEffect]
  ) {
    guard var health = providers[pool.name] else { return }
    let machineOrders = table.orders(of: pool.name)
    if health.startingSince == nil, let machineOrder = machineOrders.first(where: { !$0.isAccepted }) {
      health.startingSince = now
      effects.append(.call(ProviderCall(.start(count: machineOrder.count, key: machineOrder.key), of: pool)))
    }
    if !health.isStopping, !health.unstopped.isEmpty {
      effects.append(.call(ProviderCall(.stop(health.unstopped.sorted()), of: pool)))
      health.isStopping = true
      health.unstopped = []
    }
    // Machines can be queued for hours, and frequent lists would burden a batch system.
    let isChanging =
      machineOrders.contains { table.startingMachines(of: $0).count(where: \.isQueued) < $0.expected }
      || table.machines(of: pool.name).contains { $0.phase == .stopping }
    if health.listingSince == nil, health.nextList(isChanging: isChanging, at: now) <= now {
      health.listingSince = now
      effects.append(.call(ProviderCall(.list, of: pool)))
    }
    providers[pool.name] = health
  }
}

/// The starts of the scaler's timeouts, on this leader's clock.
struct ScalerTimers: Sendable {
  /// When each open order was made or taken over, by key.
  var orders: [String: Instant] = [:]
  /// Since when each node has been idle, and since when it has been lost or unheard, by name.
  private(set) var idle: [String: Instant] = [:]
  private(set) var absent: [String: Instant] = [:]
  /// Since when some node hasn't reported. `nil`: all have.
  private(set) var unheardSince: Instant?
  /// The attribute `time-left` that each node had when this leader first saw it, by name.
  private(set) var firstTimeLeft: [String: TaskTemplate.Variable] = [:]

  mutating func recordNodes(_ nodes: [ObservedNode], at now: Instant) {
    let wasIdle = idle
    let wasAbsent = absent
    let first = firstTimeLeft
    idle = [:]
    absent = [:]
    firstTimeLeft = [:]
    for node in nodes {
      let name = node.status.name
      let state = node.status.state
      firstTimeLeft[name] = first[name] ?? node.status.attributes.first { $0.name == NodeLifetime.attribute }
      if node.attempts.isEmpty, state != .unknown { idle[name] = node.wasUsed ? now : wasIdle[name] ?? now }
      if state == .lost || state == .unknown { absent[name] = wasAbsent[name] ?? now }
    }
    unheardSince = nodes.contains { $0.status.state == .unknown } ? unheardSince ?? now : nil
  }
}

extension ObservedNode {
  /// Whether the node counts as capacity. A suspect node does, because most of them answer again.
  var takesTasks: Bool {
    (status.state == .up || status.state == .suspect) && status.health.isHealthy && !isDrained
      && !awaitsMaintenance
  }

  func canRun(_ shape: Shape) -> Bool {
    status.isLargeEnough(for: shape) && shape.constraints.areMet(by: status.attributes(in: rack))
  }
}
