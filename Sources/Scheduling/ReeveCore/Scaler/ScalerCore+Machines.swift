import ReeveModel

// The life of orders and machines.
extension ScalerCore {
  /// Handles the answer to a `start`.
  ///
  /// After a failure the order is closed, even if the provider may have started machines. They are stopped
  /// as surplus when they are listed, unless they have joined by then.
  mutating func noteStart(
    _ key: String,
    of pool: String,
    _ result: Result<Int, ProviderFailure>,
    at now: Instant,
    into effects: inout [ScalerEffect]
  ) {
    providers[pool]?.startingSince = nil
    providers[pool]?.watch(from: now)
    // The order may have been closed while the call hung. Machines can still come, and users need the reason.
    if case .success = result, table.order(key) == nil { providers[pool]?.expectLateMachines(from: now) }
    if case .failure(let failure) = result, table.order(key)?.isAccepted != true {
      providers[pool]?.fail(failure, at: now)
      if failure.cause == .failed { providers[pool]?.expectLateMachines(from: now) }
    }
    guard var machineOrder = table.order(key), !machineOrder.isAccepted else { return }
    switch result {
    case .failure: machineOrder.expected = 0
    case .success(let count) where count < machineOrder.count:
      let message = "the provider started \(max(0, count)) of \(Self.words(machines: machineOrder.count))"
      providers[pool]?.fail(ProviderFailure(.capacity, message), at: now)
      machineOrder.expected -= machineOrder.count - max(0, count)
      machineOrder.count = max(0, count)
    case .success: providers[pool]?.noteStart(at: now)
    }
    machineOrder.isAccepted = true
    update(machineOrder, into: &effects)
  }

  mutating func update(_ machineOrder: MachineOrder, into effects: inout [ScalerEffect]) {
    record(
      machineOrder.expected > 0 ? .orderSet(machineOrder) : .orderClosed(key: machineOrder.key),
      into: &effects
    )
  }

  private mutating func move(
    _ machine: PoolMachine,
    to phase: PoolMachine.Phase,
    into effects: inout [ScalerEffect]
  ) {
    var machine = machine
    machine.phase = phase
    record(.machineSet(machine), into: &effects)
  }

  /// Removes the node of a machine, and then stops the machine.
  mutating func stop(_ machine: PoolMachine, into effects: inout [ScalerEffect]) {
    removeNode(of: machine, into: &effects)
    move(machine, to: .stopping, into: &effects)
    providers[machine.pool]?.unstopped.insert(machine.id)
  }

  /// Removes the node and the certificate of a machine. A node with the name of a machine that hasn't joined
  /// belongs to another one, and stays.
  private mutating func removeNode(of machine: PoolMachine, into effects: inout [ScalerEffect]) {
    guard machine.hasNode || nodes[machine.node] == nil else { return }
    nodes[machine.node] = nil
    effects.append(.remove(node: machine.node))
  }

  /// Learns new machines from the provider's list, and finds those that have ended.
  mutating func compareListing(of pool: MachinePool, at now: Now, into effects: inout [ScalerEffect]) {
    guard let health = providers[pool.name], let listing = health.listing else { return }
    providers[pool.name]?.listing = nil
    let listedMachines = Dictionary(listing.map { ($0.id, $0) }) { first, _ in first }
    for machine in table.machines(of: pool.name) {
      // Also if it is listed as stopping: a provider may keep a machine whose agent has exited.
      if machine.phase == .stopping, health.mayRepeatStop(at: now.boot) {
        providers[pool.name]?.unstopped.insert(machine.id)
      }
      guard let entry = listedMachines[machine.id], !entry.isStopping else {
        end(machine, listedAs: listedMachines[machine.id], at: now, into: &effects)
        continue
      }
      if machine.phase == .starting {
        // Some providers know the host name only after a while.
        var updatedMachine = machine
        updatedMachine.node = entry.node
        recordProviderQueue(isQueued: entry.state == .queued, of: &updatedMachine, at: now)
        if updatedMachine != machine { record(.machineSet(updatedMachine), into: &effects) }
      }
    }
    for entry in listing where table.machine(entry.id, of: pool.name) == nil {
      guard entry.state != .ended || nodes[entry.node] != nil else { continue }
      var machine = PoolMachine(
        pool: pool.name,
        id: entry.id,
        key: entry.key,
        node: entry.node,
        phase: entry.isStopping && nodes[entry.node] == nil ? .stopping : .starting,
        since: table.order(entry.key)?.orderedAt ?? now.wall
      )
      machine.isQueued = entry.state == .queued
      if machine.phase == .stopping { providers[pool.name]?.unstopped.insert(machine.id) }
      record(.machineSet(machine), into: &effects)
    }
    giveUpEnded(of: pool, in: listing, at: now.boot, into: &effects)
    removeOrphans(of: pool, at: now.boot, into: &effects)
    if !table.machines(of: pool.name).contains(where: { $0.phase == .stopping }) {
      providers[pool.name]?.stopFailure = nil
    }
  }

  /// Gives up machines that had ended when they were first listed. Their order would wait for them in vain.
  private mutating func giveUpEnded(
    of pool: MachinePool,
    in listing: [ListedMachine],
    at now: Instant,
    into effects: inout [ScalerEffect]
  ) {
    for var machineOrder in table.orders(of: pool.name) where machineOrder.isAccepted {
      let entries = listing.filter { $0.key == machineOrder.key }
      let missingCount = machineOrder.expected - table.startingCount(of: machineOrder)
      guard missingCount > 0, entries.count >= machineOrder.count,
        let stoppingMachine = entries.last(where: \.isStopping)
      else {
        continue
      }
      machineOrder.expected -= missingCount
      update(machineOrder, into: &effects)
      giveUp(
        missingCount,
        of: pool.name,
        Self.words(ended: stoppingMachine.id, because: stoppingMachine.reason),
        at: now
      )
    }
  }

  private static func words(ended id: String, because reason: String) -> String {
    "machine \(id.quoted) ended before its node joined" + (reason.isEmpty ? "" : " (\(reason))")
  }

  /// Removes lost nodes of a pool whose machine came and went between two lists.
  private mutating func removeOrphans(
    of pool: MachinePool,
    at now: Instant,
    into effects: inout [ScalerEffect]
  ) {
    let attribute = TaskTemplate.Variable(name: MachinePool.attribute, value: pool.name)
    let absent = timers.absent.filter { now - $0.value >= pool.joinWithin }.keys.sorted()
    for name in absent {
      guard let status = nodes[name]?.status, status.state == .lost, status.attributes.contains(attribute),
        !isTaken(name), !table.hasMachine(ofNode: name, in: .starting)
      else { continue }
      nodes[name] = nil
      effects.append(.remove(node: name))
    }
  }

  /// Handles a machine that its provider lists as stopping or ended, or not at all.
  private mutating func end(
    _ machine: PoolMachine,
    listedAs entry: ListedMachine?,
    at now: Now,
    into effects: inout [ScalerEffect]
  ) {
    let isListed = entry?.state == .stopping
    let words = Self.words(ended: machine.id, because: entry?.reason ?? "")
    if entry != nil, let node = nodes[machine.node], node.status.state != .up, node.attempts.isEmpty,
      providers[machine.pool]?.unheard.remove(machine.id) != nil
    {
      giveUp(1, of: machine.pool, words, at: now.boot)
    } else if machine.phase != .stopping, let node = nodes[machine.node], node.status.state != .lost {
      // A wrong list must not end tasks. A machine that is really gone loses its node, too.
      guard machine.phase == .starting, isTaken(machine.node) else { return }
    }
    guard machine.phase != .stopping || !isListed else { return }
    if isListed {
      // The provider may keep a machine whose agent has exited.
      stop(machine, into: &effects)
    } else {
      removeNode(of: machine, into: &effects)
      record(.machineGone(pool: machine.pool, id: machine.id, at: now.wall), into: &effects)
      providers[machine.pool]?.unstopped.remove(machine.id)
      providers[machine.pool]?.dequeued[machine.id] = nil
    }
    guard machine.phase == .starting, var machineOrder = table.order(machine.key),
      table.startingCount(of: machineOrder) < machineOrder.expected
    else { return }
    machineOrder.expected -= 1
    update(machineOrder, into: &effects)
    giveUp(1, of: machine.pool, words, at: now.boot)
  }

  private mutating func giveUp(_ count: Int, of pool: String, _ message: String, at now: Instant) {
    providers[pool]?.neverJoined += count
    providers[pool]?.fail(ProviderFailure(.notJoined, message), at: now)
  }

  /// Whether a node belongs to a machine.
  private func isTaken(_ node: String) -> Bool {
    table.hasMachine(ofNode: node, in: .running) || table.hasMachine(ofNode: node, in: .draining)
  }

  mutating func noteJoins(of pool: MachinePool, at now: Now, into effects: inout [ScalerEffect]) {
    for var machine in table.machines(of: pool.name)
    where machine.phase == .starting && nodes[machine.node] != nil && !isTaken(machine.node) {
      recordProviderQueue(isQueued: false, of: &machine, at: now)
      move(machine, to: .running, into: &effects)
      providers[pool.name]?.unheard.insert(machine.id)
      guard var machineOrder = table.order(machine.key) else { continue }
      machineOrder.expected -= 1
      update(machineOrder, into: &effects)
    }
    noteReports(of: pool.name, at: now.boot)
  }

  /// Counts a join as a success once the node has reported, because its agent may crash before.
  private mutating func noteReports(of pool: String, at now: Instant) {
    for id in providers[pool]?.unheard ?? [] {
      let state = table.machine(id, of: pool).flatMap { nodes[$0.node] }?.status.state
      guard state != .unknown, state != .lost else { continue }
      providers[pool]?.unheard.remove(id)
      if state != nil { providers[pool]?.noteJoin(at: now) }
    }
  }

  /// Gives up orders whose time is over, and stops the machines that no order expects.
  ///
  /// If a provider starts too many, the first ones that join stay. The invitation admits only so many, and
  /// the scaler can't know in advance which machines will use it.
  mutating func closeOrders(of record: PoolRecord, at now: Instant, into effects: inout [ScalerEffect]) {
    let pool = record.pool
    for var machineOrder in table.orders(of: pool.name) {
      let since = timers.orders[machineOrder.key] ?? now
      timers.orders[machineOrder.key] = since
      guard record.isRemoved || now - since >= pool.joinWithin else { continue }
      let delayed = record.isRemoved ? [] : delayedMachines(of: machineOrder, in: pool, at: now)
      let starting = table.startingMachines(of: machineOrder)
      let lateCount = machineOrder.expected - delayed.count
      guard lateCount > 0 else { continue }
      if starting.count < machineOrder.expected { providers[pool.name]?.expectLateMachines(from: now) }
      machineOrder.expected = delayed.count
      update(machineOrder, into: &effects)
      for machine in starting where !delayed.contains(machine) { stop(machine, into: &effects) }
      guard !record.isRemoved else { continue }
      guard machineOrder.isAccepted else {
        let message = "it didn't answer an order within \(Quantity.text(pool.joinWithin))"
        providers[pool.name]?.fail(ProviderFailure(.failed, message), at: now)
        continue
      }
      let message = "\(Self.words(machines: lateCount)) didn't join within \(Quantity.text(pool.joinWithin))"
      giveUp(lateCount, of: pool.name, message, at: now)
    }
    for machine in table.machines(of: pool.name)
    where machine.phase == .starting && table.order(machine.key) == nil {
      stop(machine, into: &effects)
    }
  }

  /// Drains idle nodes, and stops their machines when no task can start there any more.
  mutating func shrink(
    _ record: PoolRecord,
    for demands: [MachineDemand],
    at now: Instant,
    into effects: inout [ScalerEffect]
  ) {
    let pool = record.pool
    let machines = table.machines(of: record.pool.name)
    // Machines beyond the maximum don't wait for the idle time.
    var excess = machines.count(where: \.isInService) - (record.isRemoved ? 0 : pool.machinesMax)
    for machine in machines where machine.hasNode {
      guard let node = nodes[machine.node] else {
        // An operator has removed the node.
        stop(machine, into: &effects)
        continue
      }
      if timers.absent[machine.node] == now { providers[pool.name]?.watch(from: now) }
      let isFree = node.attempts.isEmpty && node.keptBecause.isEmpty
      if machine.phase == .draining, !isFree || !node.isDrained {
        move(machine, to: .running, into: &effects)
        if node.isDrained { effects.append(.resume(node: machine.node)) }
      } else if isFree,
        machine.phase == .draining || excess > 0 || isOverdue(node, in: pool, demands, at: now)
      {
        if machine.isInService { excess -= 1 }
        if node.isFenced {
          stop(machine, into: &effects)
        } else if !node.isDrained {
          move(machine, to: .draining, into: &effects)
          effects.append(.drain(node: machine.node))
        }
      }
    }
  }

  /// Whether a node has been idle for the pool's time, or absent for so long that it won't return.
  /// A node that is too old for the waiting tasks makes room for a new one at once.
  private func isOverdue(
    _ node: ObservedNode,
    in pool: MachinePool,
    _ demands: [MachineDemand],
    at now: Instant
  ) -> Bool {
    if let since = timers.absent[node.status.name], now - since >= pool.joinWithin { return true }
    // Each new node gets one interval, so that it can take a task even without any idle time.
    guard let since = timers.idle[node.status.name], now - since >= Self.interval else { return false }
    return now - since >= pool.idle
      || demands.contains { isTooOld(node, for: $0.shape) && pool.canSupply($0.shape) }
  }

  static func words(machines count: Int) -> String { count == 1 ? "1 machine" : "\(count) machines" }
}

extension PoolMachine {
  /// Whether its node has joined, and the scaler hasn't removed it.
  var hasNode: Bool { phase == .running || phase == .draining }

  /// Whether it runs and will take further tasks.
  var isInService: Bool { phase == .running && !isInterrupted }
}
