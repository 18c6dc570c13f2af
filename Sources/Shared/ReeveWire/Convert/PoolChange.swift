import ReeveModel

extension Reeve_V1_PoolChange {
  init(_ model: PoolChange) {
    self.init()
    switch model {
    case .poolSet(let record): poolSet = Reeve_V1_PoolRecord(record)
    case .poolDeleted(let name): poolDeleted = name
    case .limitSet(let limit): limitSet = Reeve_V1_PoolLimit(limit)
    case .orderSet(let machineOrder): orderSet = Reeve_V1_MachineOrder(machineOrder)
    case .orderClosed(let key): orderClosed = key
    case .machineSet(let machine): machineSet = Reeve_V1_PoolMachine(machine)
    case .machineGone(let pool, let id, let wall):
      machineGone.pool = pool
      machineGone.id = id
      machineGone.wallMicros = wall.microseconds
    case .filesReleased(let jobs): filesReleased.jobs = jobs.map { $0.rawValue }
    }
  }
}

extension PoolChange {
  init(_ field: String, wire: Reeve_V1_PoolChange) throws(WireError) {
    self = try part(field) { () throws(WireError) in try PoolChange(wire: wire) }
  }

  private init(wire: Reeve_V1_PoolChange) throws(WireError) {
    switch wire.change {
    case .poolSet(let record):
      self = .poolSet(try part("pool_set") { () throws(WireError) in try PoolRecord(wire: record) })
    case .poolDeleted(let name): self = .poolDeleted(name)
    case .limitSet(let limit): self = .limitSet(try PoolLimit("limit_set", wire: limit))
    case .orderSet(let machineOrder):
      self = .orderSet(try part("order_set") { () throws(WireError) in try MachineOrder(wire: machineOrder) })
    case .orderClosed(let key): self = .orderClosed(key: key)
    case .machineSet(let machine):
      self = .machineSet(try part("machine_set") { () throws(WireError) in try PoolMachine(wire: machine) })
    case .machineGone(let goneMachine):
      let wall = try WallTime("machine_gone.wall_micros", wire: goneMachine.wallMicros)
      self = .machineGone(pool: goneMachine.pool, id: goneMachine.id, at: wall)
    case .filesReleased(let released): self = .filesReleased(released.jobs.map { JobNumber($0) })
    case nil: throw WireError("change", "missing, or unknown to this version")
    }
  }
}

extension Reeve_V1_PoolSnapshot {
  init(_ snapshot: PoolSnapshot) {
    self.init()
    pools = snapshot.pools.map { Reeve_V1_PoolRecord($0) }
    limit = Reeve_V1_PoolLimit(snapshot.limit)
    machineMicros = snapshot.machineTime.microseconds
    orders = snapshot.orders.map { Reeve_V1_MachineOrder($0) }
    machines = snapshot.machines.map { Reeve_V1_PoolMachine($0) }
    files = snapshot.files.map { model in
      var files = Reeve_V1_NodeJobFiles()
      files.node = model.node.rawValue
      files.outputs = model.outputs.map { $0.rawValue }.sorted()
      files.checkpoints = model.checkpoints.map { $0.rawValue }.sorted()
      return files
    }
  }
}

extension PoolSnapshot {
  init(wire: Reeve_V1_PoolSnapshot) throws(WireError) {
    self.init()
    pools = try parts("pools", wire.pools, PoolRecord.init(wire:))
    limit = try PoolLimit("limit", wire: wire.limit)
    machineTime = try TimeSpan("machine_micros", wire: wire.machineMicros)
    orders = try parts("orders", wire.orders, MachineOrder.init(wire:))
    machines = try parts("machines", wire.machines, PoolMachine.init(wire:))
    files = wire.files.map { wire in
      var files = NodeJobFiles(node: NodeNumber(wire.node))
      files.outputs = Set(wire.outputs.map { JobNumber($0) })
      files.checkpoints = Set(wire.checkpoints.map { JobNumber($0) })
      return files
    }
  }
}

extension Reeve_V1_PoolRecord {
  fileprivate init(_ record: PoolRecord) {
    self.init()
    pool = Reeve_V1_MachinePool(record.pool)
    removed = record.isRemoved
    ordered = record.hasOrdered
    machineMicros = record.machineTime.microseconds
    cost = record.cost
    interruptions = UInt32(clamping: record.interruptions)
  }
}

extension PoolRecord {
  fileprivate init(wire: Reeve_V1_PoolRecord) throws(WireError) {
    self.init(try MachinePool("pool", wire: wire.pool))
    isRemoved = wire.removed
    hasOrdered = wire.ordered
    machineTime = try TimeSpan("machine_micros", wire: wire.machineMicros)
    cost = wire.cost
    interruptions = Int(wire.interruptions)
  }
}

extension Reeve_V1_MachineOrder {
  fileprivate init(_ machineOrder: MachineOrder) {
    self.init()
    key = machineOrder.key
    pool = machineOrder.pool
    count = UInt32(clamping: machineOrder.count)
    expected = UInt32(clamping: machineOrder.expected)
    orderedMicros = machineOrder.orderedAt.microseconds
    accepted = machineOrder.isAccepted
  }
}

extension MachineOrder {
  fileprivate init(wire: Reeve_V1_MachineOrder) throws(WireError) {
    let ordered = try WallTime("ordered_micros", wire: wire.orderedMicros)
    self.init(key: wire.key, pool: wire.pool, count: Int(wire.count), orderedAt: ordered)
    expected = Int(wire.expected)
    isAccepted = wire.accepted
  }
}

extension Reeve_V1_PoolMachine {
  fileprivate init(_ machine: PoolMachine) {
    self.init()
    pool = machine.pool
    id = machine.id
    key = machine.key
    node = machine.node
    phase = machine.phase.rawValue
    sinceMicros = machine.since.microseconds
    queued = machine.isQueued
    interrupted = machine.isInterrupted
  }
}

extension PoolMachine {
  fileprivate init(wire: Reeve_V1_PoolMachine) throws(WireError) {
    self.init(
      pool: wire.pool,
      id: wire.id,
      key: wire.key,
      node: wire.node,
      phase: try Phase(wire: wire.phase),
      since: try WallTime("since_micros", wire: wire.sinceMicros)
    )
    isQueued = wire.queued
    isInterrupted = wire.interrupted
  }
}

extension PoolMachine.Phase {
  init(wire word: String) throws(WireError) {
    guard let phase = Self(rawValue: word) else { throw WireError("phase", "unknown phase \(word.quoted)") }
    self = phase
  }
}
