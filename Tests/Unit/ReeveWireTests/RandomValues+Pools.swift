import ReeveModel

/// Pools, with their commands, changes and views. `kind` chooses the case of the enum.
extension RandomValues {
  private mutating func price() -> Double { Double(u32()) / 8 }
  private mutating func phase() -> PoolMachine.Phase {
    one(of: Array(PoolMachine.Phase.allCases.dropFirst(isFull ? 1 : 0)))
  }

  private mutating func machinePool() -> MachinePool {
    var pool = MachinePool(name: word(), provider: word(), resources: resources())
    pool.attributes = list { $0.variable() }
    pool.units = nodeUnits()
    pool.machinesMax = Int(u32())
    pool.idle = span()
    pool.finishWithin = span()
    pool.joinWithin = span()
    pool.lifetime = some { TimeSpan(microseconds: max(1, $0.amount())) }
    pool.keepOutputs = some { $0.span() }
    pool.hourlyPrice = some { $0.price() }
    pool.agentArguments = list { $0.word() }
    pool.options = word()
    pool.packageURL = word()
    pool.packageSHA256 = word()
    return pool
  }

  private mutating func poolLimit() -> PoolLimit {
    var limit = PoolLimit()
    limit.machines = Int(u32())
    limit.machineTime = some { TimeSpan(microseconds: max(1, $0.amount())) }
    limit.since = wall()
    return limit
  }

  private mutating func poolRecord() -> PoolRecord {
    var record = PoolRecord(machinePool())
    record.isRemoved = bool()
    record.hasOrdered = bool()
    record.machineTime = span()
    record.cost = price()
    record.interruptions = Int(u32())
    return record
  }

  private mutating func machineOrder() -> MachineOrder {
    var order = MachineOrder(key: word(), pool: word(), count: Int(u32()), orderedAt: wall())
    order.expected = Int(u32())
    order.isAccepted = bool()
    return order
  }

  private mutating func poolMachine() -> PoolMachine {
    var machine = PoolMachine(
      pool: word(),
      id: word(),
      key: word(),
      node: word(),
      phase: phase(),
      since: wall()
    )
    machine.isQueued = bool()
    machine.isInterrupted = bool()
    return machine
  }

  mutating func poolChange(_ kind: Int) -> PoolChange {
    switch kind {
    case 0: .poolSet(poolRecord())
    case 1: .poolDeleted(word())
    case 2: .limitSet(poolLimit())
    case 3: .orderSet(machineOrder())
    case 4: .orderClosed(key: word())
    case 5: .machineSet(poolMachine())
    case 6: .machineGone(pool: word(), id: word(), at: wall())
    default: .filesReleased(list { JobNumber($0.u32()) })
    }
  }

  mutating func poolSnapshot() -> PoolSnapshot {
    var snapshot = PoolSnapshot()
    snapshot.pools = list { $0.poolRecord() }
    snapshot.limit = poolLimit()
    snapshot.machineTime = span()
    snapshot.orders = list { $0.machineOrder() }
    snapshot.machines = list { $0.poolMachine() }
    snapshot.files = list { random in
      var files = NodeJobFiles(node: random.node())
      files.outputs = Set(random.list { JobNumber($0.u32()) })
      files.checkpoints = Set(random.list { JobNumber($0.u32()) })
      return files
    }
    return snapshot
  }
}
