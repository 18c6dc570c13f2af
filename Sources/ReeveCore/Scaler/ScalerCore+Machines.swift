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
    guard var order = table.order(key), !order.isAccepted else { return }
    switch result {
    case .failure(let failure):
      providers[pool]?.fail(failure, at: now)
      if failure.cause == .failed { providers[pool]?.expectLateMachines(from: now) }
      order.expected = 0
    case .success(let count) where count < order.count:
      let message = "the provider started \(max(0, count)) of \(Self.words(machines: order.count))"
      providers[pool]?.fail(ProviderFailure(.capacity, message), at: now)
      order.expected -= order.count - max(0, count)
    case .success: providers[pool]?.noteStart(at: now)
    }
    order.isAccepted = true
    update(order, into: &effects)
  }

  private mutating func update(_ order: MachineOrder, into effects: inout [ScalerEffect]) {
    record(order.expected > 0 ? .orderSet(order) : .orderClosed(key: order.key), into: &effects)
  }

  private mutating func move(
    _ machine: PoolMachine,
    to phase: PoolMachine.MachinePhase,
    into effects: inout [ScalerEffect]
  ) {
    var machine = machine
    machine.phase = phase
    record(.machineSet(machine), into: &effects)
  }

  /// Removes the node of a machine, and then stops the machine.
  private mutating func stop(_ machine: PoolMachine, into effects: inout [ScalerEffect]) {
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
    let listed = Dictionary(listing.map { ($0.id, $0) }) { first, _ in first }
    for machine in table.machines(of: pool.name) {
      guard let entry = listed[machine.id], !entry.isStopping else {
        end(machine, isListed: listed[machine.id] != nil, at: now, into: &effects)
        continue
      }
      if machine.phase == .stopping, health.mayRepeatStop(at: now.boot) {
        providers[pool.name]?.unstopped.insert(machine.id)
      } else if machine.phase == .starting, machine.node != entry.node {
        // Some providers know the host name only after a while.
        var machine = machine
        machine.node = entry.node
        record(.machineSet(machine), into: &effects)
      }
    }
    for entry in listing where table.machine(entry.id, of: pool.name) == nil {
      let machine = PoolMachine(
        pool: pool.name,
        id: entry.id,
        key: entry.key,
        node: entry.node,
        phase: entry.isStopping && nodes[entry.node] == nil ? .stopping : .starting,
        since: table.order(entry.key)?.ordered ?? now.wall
      )
      record(.machineSet(machine), into: &effects)
    }
    removeOrphans(of: pool, at: now.boot, into: &effects)
    if !table.machines(of: pool.name).contains(where: { $0.phase == .stopping }) {
      providers[pool.name]?.stopFailure = nil
    }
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

  /// Handles a machine that its provider lists as stopping, or not at all.
  private mutating func end(
    _ machine: PoolMachine,
    isListed: Bool,
    at now: Now,
    into effects: inout [ScalerEffect]
  ) {
    // A wrong list must not end tasks. A machine that is really gone loses its node, too.
    if machine.phase != .stopping, let node = nodes[machine.node], node.status.state != .lost {
      guard machine.phase == .starting, isTaken(machine.node) else { return }
    }
    guard machine.phase != .stopping || !isListed else { return }
    removeNode(of: machine, into: &effects)
    if isListed {
      move(machine, to: .stopping, into: &effects)
    } else {
      record(.machineGone(pool: machine.pool, id: machine.id, at: now.wall), into: &effects)
      providers[machine.pool]?.unstopped.remove(machine.id)
    }
    guard machine.phase == .starting, var order = table.order(machine.key),
      table.startingCount(of: order) < order.expected
    else { return }
    order.expected -= 1
    update(order, into: &effects)
    giveUp(1, of: machine.pool, "machine \(machine.id.quoted) ended before its node joined", at: now.boot)
  }

  private mutating func giveUp(_ count: Int, of pool: String, _ message: String, at now: Instant) {
    providers[pool]?.neverJoined += count
    providers[pool]?.fail(ProviderFailure(.notJoined, message), at: now)
  }

  /// Whether a node belongs to a machine.
  private func isTaken(_ node: String) -> Bool {
    table.hasMachine(ofNode: node, in: .running) || table.hasMachine(ofNode: node, in: .draining)
  }

  mutating func noteJoins(of pool: MachinePool, at now: Instant, into effects: inout [ScalerEffect]) {
    for machine in table.machines(of: pool.name)
    where machine.phase == .starting && nodes[machine.node] != nil && !isTaken(machine.node) {
      move(machine, to: .running, into: &effects)
      providers[pool.name]?.noteJoin(at: now)
      guard var order = table.order(machine.key) else { continue }
      order.expected -= 1
      update(order, into: &effects)
    }
  }

  /// Gives up orders whose time is over, and stops the machines that no order expects.
  ///
  /// If a provider starts too many, the first ones that join stay. The invitation admits only so many, and
  /// the scaler can't know in advance which machines will use it.
  mutating func closeOrders(of record: PoolRecord, at now: Instant, into effects: inout [ScalerEffect]) {
    let pool = record.pool
    for order in table.orders(of: pool.name) {
      let since = timers.orders[order.key] ?? now
      timers.orders[order.key] = since
      guard record.isRemoved || now - since >= pool.joinWithin else { continue }
      if table.startingCount(of: order) < order.expected {
        providers[pool.name]?.expectLateMachines(from: now)
      }
      self.record(.orderClosed(key: order.key), into: &effects)
      guard !record.isRemoved else { continue }
      let message =
        "\(Self.words(machines: order.expected)) didn't join within \(Quantity.text(pool.joinWithin))"
      giveUp(order.expected, of: pool.name, message, at: now)
    }
    for machine in table.machines(of: pool.name)
    where machine.phase == .starting && table.order(machine.key) == nil {
      stop(machine, into: &effects)
    }
  }

  /// Drains idle nodes, and stops their machines when no task can start there any more.
  mutating func shrink(_ record: PoolRecord, at now: Instant, into effects: inout [ScalerEffect]) {
    let (pool, machines) = (record.pool, table.machines(of: record.pool.name))
    // Machines beyond the maximum don't wait for the idle time.
    var excess = machines.count { $0.phase == .running } - (record.isRemoved ? 0 : pool.machinesMax)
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
      } else if isFree, machine.phase == .draining || excess > 0 || isOverdue(machine.node, in: pool, at: now)
      {
        if machine.phase == .running { excess -= 1 }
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
  private func isOverdue(_ node: String, in pool: MachinePool, at now: Instant) -> Bool {
    if let since = timers.absent[node], now - since >= pool.joinWithin { return true }
    // Each new node gets one interval, so that it can take a task even without any idle time.
    return timers.idle[node].map { now - $0 >= max(pool.idle, Self.interval) } ?? false
  }

  static func words(machines count: Int) -> String { count == 1 ? "1 machine" : "\(count) machines" }
}

extension PoolMachine {
  /// Whether its node has joined, and the scaler hasn't removed it.
  var hasNode: Bool { phase == .running || phase == .draining }
}
