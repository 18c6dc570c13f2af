package import ReeveAPI
package import ReeveModel
import SwiftProtobuf

extension MachinePool {
  /// Converts a pool without validating it.
  package init(_ spec: Reeve_Api_V1_PoolSpec, field: String) throws(Refusal) {
    let resources = try Resources(spec.resources, in: Limits.amounts, field: "\(field).resources")
    self.init(name: spec.name, provider: spec.provider, resources: resources)
    units = spec.customResources.map { CustomResourceAmount($0.key, $0.value) }.inOrder
    attributes =
      spec.attributes.flatMap { name, values in
        values.split(separator: ",", omittingEmptySubsequences: false).map {
          TaskTemplate.Variable(name: name, value: String($0))
        }
      }.normalisedAttributes
    if spec.hasMaxMachines { machinesMax = Int(spec.maxMachines) }
    if spec.hasIdle { idle = try TimeSpan(spec.idle, field: "\(field).idle") }
    if spec.hasFinishWithin {
      finishWithin = try TimeSpan(spec.finishWithin, field: "\(field).finish_within")
    }
    if spec.hasJoinWithin { joinWithin = try TimeSpan(spec.joinWithin, field: "\(field).join_within") }
    if spec.hasLifetime { lifetime = try TimeSpan(spec.lifetime, field: "\(field).lifetime") }
    if spec.hasKeepOutputs { keepOutputs = try TimeSpan(spec.keepOutputs, field: "\(field).keep_outputs") }
    if spec.hasHourlyPrice { hourlyPrice = spec.hourlyPrice }
    packageURL = spec.packageURL
    packageSHA256 = spec.packageSha256
    agentArguments = spec.agentArguments
    options = spec.optionsJson
  }
}

extension Reeve_Api_V1_PoolSpec {
  /// The name in `PoolSpec` of each key that files call differently.
  package static let fieldsByKey = [
    "cpus": "resources.cpus", "memory": "resources.memory_bytes", "disk": "resources.disk_bytes",
    "resources": "custom_resources", "max": "max_machines", "finishWithin": "finish_within",
    "joinWithin": "join_within", "keepOutputs": "keep_outputs", "price": "hourly_price",
    "package": "package_url", "packageSHA256": "package_sha256", "agentArguments": "agent_arguments",
    "options": "options_json",
  ]

  package init(_ pool: MachinePool) {
    self.init()
    name = pool.name
    provider = pool.provider
    resources = Reeve_Api_V1_Resources(pool.resources)
    for unit in pool.units { customResources[unit.name] = unit.count }
    attributes = pool.attributes.joinedByName.byName
    maxMachines = Int32(clamping: pool.machinesMax)
    idle = Google_Protobuf_Duration(pool.idle)
    finishWithin = Google_Protobuf_Duration(pool.finishWithin)
    joinWithin = Google_Protobuf_Duration(pool.joinWithin)
    if let time = pool.lifetime { lifetime = Google_Protobuf_Duration(time) }
    if let time = pool.keepOutputs { keepOutputs = Google_Protobuf_Duration(time) }
    if let price = pool.hourlyPrice { hourlyPrice = price }
    packageURL = pool.packageURL
    packageSha256 = pool.packageSHA256
    agentArguments = pool.agentArguments
    optionsJson = pool.options
  }
}

extension Reeve_Api_V1_Pool {
  init(_ view: PoolView) {
    self.init()
    spec = Reeve_Api_V1_PoolSpec(view.pool)
    removed = view.isRemoved
    reason = view.sentence
    orderedCount = Int32(clamping: view.ordered)
    machines = view.machines.map { Reeve_Api_V1_Machine($0) }
    machineDuration = Google_Protobuf_Duration(view.machineTime)
    interruptionCount = Int32(clamping: view.interruptions)
    if let amount = view.cost { cost = amount }
    guard let failure = view.failure else { return }
    errorCode = failure.cause.rawValue
    retryDelay = Google_Protobuf_Duration(view.retryIn)
  }
}

extension Reeve_Api_V1_Machine {
  fileprivate init(_ view: MachineView) {
    self.init()
    machineID = view.id
    node = view.node
    keepReason = view.keptBecause
    orderTime = Google_Protobuf_Timestamp(view.since)
    interrupted = view.isInterrupted
    state =
      switch view.phase {
      case .starting: .starting
      case .running: .running
      case .draining: .draining
      case .stopping: .stopping
      }
  }
}

extension Reeve_Api_V1_PoolLimit {
  init(_ view: PoolsView) {
    self.init()
    maxMachines = Int32(clamping: view.limit.machines)
    machineCount = Int32(clamping: view.pools.reduce(0) { $0 + $1.ordered + $1.machines.count })
    if let machineTimeLimit = view.limit.machineTime {
      maxMachineDuration = Google_Protobuf_Duration(machineTimeLimit)
    }
    machineDuration = Google_Protobuf_Duration(view.machineTime)
    if view.limit.since != .none { startTime = Google_Protobuf_Timestamp(view.limit.since) }
  }
}
