import ReeveModel

extension Reeve_V1_MachinePool {
  init(_ pool: MachinePool) {
    self.init()
    name = pool.name
    provider = pool.provider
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
    options = pool.options
    packageURL = pool.packageURL
    packageSha256 = pool.packageSHA256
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
    options = wire.options
    packageURL = wire.packageURL
    packageSHA256 = wire.packageSha256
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
