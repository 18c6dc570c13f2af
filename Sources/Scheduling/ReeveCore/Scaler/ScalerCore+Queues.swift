import ReeveModel

// Machines that wait in the queue of a batch system, and nodes whose time runs out.
extension ScalerCore {
  /// Notes that a machine has entered or left its provider's queue. Its time counts from then on.
  mutating func recordProviderQueue(isQueued: Bool, of machine: inout PoolMachine, at now: Now) {
    guard machine.isQueued != isQueued else { return }
    machine.isQueued = isQueued
    machine.since = now.wall
    providers[machine.pool]?.dequeued[machine.id] = isQueued ? nil : now.boot
  }

  /// The machines of an order that are queued, or that have left the queue less than `joinWithin` ago.
  func delayedMachines(of machineOrder: MachineOrder, in pool: MachinePool, at now: Instant) -> [PoolMachine]
  {
    table.startingMachines(of: machineOrder).filter { machine in
      machine.isQueued
        || providers[pool.name]?.dequeued[machine.id].map { now - $0 < pool.joinWithin } == true
    }
  }

  /// Cancels the queued machines that no task has needed for `idle`, that exceed the pool's maximum, or whose
  /// invitation expires. The newest ones go first.
  mutating func cancelQueued(
    of pool: MachinePool,
    for demands: [MachineDemand],
    at now: Now,
    into effects: inout [ScalerEffect]
  ) {
    let machines = table.machines(of: pool.name).filter { $0.phase == .starting || $0.isInService }
    let isNeeded = !machines.contains(where: \.isQueued) || demands.contains { pool.canSupply($0.shape) }
    let since = isNeeded ? now.boot : providers[pool.name]?.neededAt ?? now.boot
    providers[pool.name]?.neededAt = since
    let isUnneeded = now.boot - since >= max(pool.idle, Self.interval)
    var excess = machines.count - pool.machinesMax
    for machine in machines.reversed() where machine.isQueued {
      guard var machineOrder = table.order(machine.key) else { continue }
      let hasExpired =
        TimeSpan.zero.adding(from: machineOrder.orderedAt, to: now.wall) >= MachinePool.queueTimeMax
      guard isUnneeded || excess > 0 || hasExpired else { continue }
      stop(machine, into: &effects)
      machineOrder.expected = machineOrder.expected - 1
      excess = excess - 1
      update(machineOrder, into: &effects)
    }
  }

  /// The sentence about a pool's queued machines. `nil`: it has none.
  func queueSentence(of pool: String) -> String? {
    let queued = table.machines(of: pool).filter { $0.isQueued && $0.phase == .starting }
    guard !queued.isEmpty else { return nil }
    let reasons = Set(queued.compactMap { providers[pool]?.queueReasons[$0.id] }).subtracting([""]).sorted()
    let machinesPhrase = "\(Self.words(machines: queued.count)) of pool \(pool.quoted)"
    return "\(machinesPhrase) \(queued.count == 1 ? "waits" : "wait") in the provider's queue"
      + (reasons.isEmpty ? "." : ": \(reasons.prefix(3).joined(separator: ", ")).")
  }

  /// Whether a node could run a task when it was first observed, but has too little time left by now.
  func isTooOld(_ node: ObservedNode, for shape: Shape) -> Bool {
    guard let first = timers.firstTimeLeft[node.status.name], !node.canRun(shape) else { return false }
    var young = node
    young.status.attributes = node.status.attributes.map { $0.name == first.name ? first : $0 }
    return young.canRun(shape)
  }
}
