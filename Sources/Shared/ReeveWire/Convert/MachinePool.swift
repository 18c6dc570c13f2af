import ReeveModel

extension Reeve_V1_MachinePool {
  init(_ pool: MachinePool) {
    self.init()
    (name, provider) = (pool.name, pool.provider)
    resources = Reeve_V1_Resources(pool.resources)
    attributes = pool.attributes.map { Reeve_V1_Variable($0) }
    units = pool.units.map { Reeve_V1_Units($0) }
    machinesMax = UInt32(clamping: pool.machinesMax)
    idleMicros = pool.idle.microseconds
    finishWithinMicros = pool.finishWithin.microseconds
    joinWithinMicros = pool.joinWithin.microseconds
    lifetimeMicros = pool.lifetime?.microseconds ?? 0
    if let time = pool.keepOutputs { keepOutputsMicros = time.microseconds }
    if let price = pool.hourlyPrice { hourlyPrice = price }
    agentArguments = pool.agentArguments
    (options, packageURL, packageSha256) = (pool.options, pool.packageURL, pool.packageSHA256)
  }
}

extension MachinePool {
  init(wire: Reeve_V1_MachinePool) throws(WireError) {
    let resources = try Resources("resources", wire: wire.resources, in: Limits.amounts)
    self.init(name: wire.name, provider: wire.provider, resources: resources)
    attributes = wire.attributes.map { TaskTemplate.Variable(wire: $0) }
    units = try parts("units", wire.units, CustomResourceAmount.init(wire:))
    machinesMax = Int(wire.machinesMax)
    idle = try TimeSpan("idle_micros", wire: wire.idleMicros)
    finishWithin = try TimeSpan("finish_within_micros", wire: wire.finishWithinMicros)
    joinWithin = try TimeSpan("join_within_micros", wire: wire.joinWithinMicros)
    lifetime = try TimeSpan.limit("lifetime_micros", wire: wire.lifetimeMicros)
    if wire.hasKeepOutputsMicros {
      keepOutputs = try TimeSpan("keep_outputs_micros", wire: wire.keepOutputsMicros)
    }
    if wire.hasHourlyPrice { hourlyPrice = wire.hourlyPrice }
    agentArguments = wire.agentArguments
    (options, packageURL, packageSHA256) = (wire.options, wire.packageURL, wire.packageSha256)
  }

  init(_ field: String, wire: Reeve_V1_MachinePool) throws(WireError) {
    self = try part(field) { () throws(WireError) in try MachinePool(wire: wire) }
  }
}

extension Reeve_V1_PoolLimit {
  init(_ limit: PoolLimit) {
    self.init()
    machines = UInt32(clamping: limit.machines)
    machineMicros = limit.machineTime?.microseconds ?? 0
    sinceMicros = limit.since.microseconds
  }
}

extension PoolLimit {
  init(_ field: String, wire: Reeve_V1_PoolLimit) throws(WireError) {
    self.init()
    machines = Int(wire.machines)
    machineTime = try TimeSpan.limit("\(field).machine_micros", wire: wire.machineMicros)
    since = try WallTime("\(field).since_micros", wire: wire.sinceMicros)
  }
}

extension Reeve_V1_PoolOrder {
  init(_ command: PoolCommand) {
    self.init()
    switch command {
    case .set(let pools): self.set.pools = pools.map { Reeve_V1_MachinePool($0) }
    case .remove(let name): remove = name
    case .limit(let machines, let time):
      limit = Reeve_V1_PoolLimitOrder()
      if let machines { limit.machines = UInt32(clamping: machines) }
      if let time { limit.machineMicros = time.microseconds }
    }
  }
}

extension PoolCommand {
  init(wire: Reeve_V1_PoolOrder) throws(WireError) {
    switch wire.order {
    case .set(let order): self = .set(try parts("pools", order.pools, MachinePool.init(wire:)))
    case .remove(let name): self = .remove(name)
    case .limit(let order):
      self = .limit(
        machines: order.hasMachines ? Int(order.machines) : nil,
        machineTime: order.hasMachineMicros ? try TimeSpan("machine_micros", wire: order.machineMicros) : nil
      )
    case nil: throw WireError("order", "missing, or unknown to this version")
    }
  }
}

extension Reeve_V1_PoolsView {
  init(_ view: PoolsView) {
    self.init()
    pools = view.pools.map { Reeve_V1_PoolView($0) }
    limit = Reeve_V1_PoolLimit(view.limit)
    machineMicros = view.machineTime.microseconds
  }
}

extension PoolsView {
  init(wire: Reeve_V1_PoolsView) throws(WireError) {
    self.init()
    pools = try parts("pools", wire.pools, PoolView.init(wire:))
    limit = try PoolLimit("limit", wire: wire.limit)
    machineTime = try TimeSpan("machine_micros", wire: wire.machineMicros)
  }
}

extension Reeve_V1_PoolView {
  fileprivate init(_ view: PoolView) {
    self.init()
    pool = Reeve_V1_MachinePool(view.pool)
    removed = view.isRemoved
    ordered = UInt32(clamping: view.ordered)
    machines = view.machines.map { Reeve_V1_MachineView($0) }
    machineMicros = view.machineTime.microseconds
    if let total = view.cost { cost = total }
    if let failure = view.failure {
      (failureCause, failureMessage) = (failure.cause.rawValue, failure.message)
    }
    retryMicros = view.retryIn.microseconds
    neverJoined = UInt32(clamping: view.neverJoined)
    interruptions = UInt32(clamping: view.interruptions)
    sentence = view.sentence
  }
}

extension PoolView {
  fileprivate init(wire: Reeve_V1_PoolView) throws(WireError) {
    self.init(try MachinePool("pool", wire: wire.pool))
    isRemoved = wire.removed
    ordered = Int(wire.ordered)
    machines = try parts("machines", wire.machines, MachineView.init(wire:))
    machineTime = try TimeSpan("machine_micros", wire: wire.machineMicros)
    if wire.hasCost { cost = wire.cost }
    if !wire.failureCause.isEmpty {
      guard let cause = ProviderFailure.FailureClass(rawValue: wire.failureCause) else {
        throw WireError("failure_cause", "unknown cause \(wire.failureCause.quoted)")
      }
      failure = ProviderFailure(cause, wire.failureMessage)
    }
    retryIn = try TimeSpan("retry_micros", wire: wire.retryMicros)
    neverJoined = Int(wire.neverJoined)
    interruptions = Int(wire.interruptions)
    sentence = wire.sentence
  }
}

extension Reeve_V1_MachineView {
  fileprivate init(_ view: MachineView) {
    self.init()
    (id, node, phase) = (view.id, view.node, view.phase.rawValue)
    sinceMicros = view.since.microseconds
    (keptBecause, interrupted) = (view.keptBecause, view.isInterrupted)
  }
}

extension MachineView {
  fileprivate init(wire: Reeve_V1_MachineView) throws(WireError) {
    self.init(
      id: wire.id,
      node: wire.node,
      phase: try PoolMachine.MachinePhase(wire: wire.phase),
      since: try WallTime("since_micros", wire: wire.sinceMicros)
    )
    (keptBecause, isInterrupted) = (wire.keptBecause, wire.interrupted)
  }
}
