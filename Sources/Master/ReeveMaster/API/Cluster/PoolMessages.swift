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
    (packageURL, packageSHA256) = (spec.packageURL, spec.packageSha256)
    (agentArguments, options) = (spec.agentArguments, spec.optionsJson)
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
    (name, provider, resources) = (pool.name, pool.provider, Reeve_Api_V1_Resources(pool.resources))
    for unit in pool.units { customResources[unit.name] = unit.count }
    (attributes, maxMachines) = (pool.attributes.joinedByName.byName, Int32(clamping: pool.machinesMax))
    idle = Google_Protobuf_Duration(pool.idle)
    finishWithin = Google_Protobuf_Duration(pool.finishWithin)
    joinWithin = Google_Protobuf_Duration(pool.joinWithin)
    if let time = pool.lifetime { lifetime = Google_Protobuf_Duration(time) }
    if let time = pool.keepOutputs { keepOutputs = Google_Protobuf_Duration(time) }
    if let price = pool.hourlyPrice { hourlyPrice = price }
    (packageURL, packageSha256) = (pool.packageURL, pool.packageSHA256)
    (agentArguments, optionsJson) = (pool.agentArguments, pool.options)
  }
}

extension Reeve_Api_V1_Pool {
  init(_ view: PoolView) {
    self.init()
    (spec, removed, reason) = (Reeve_Api_V1_PoolSpec(view.pool), view.isRemoved, view.sentence)
    (orderedCount, machines) = (Int32(clamping: view.ordered), view.machines.map { Reeve_Api_V1_Machine($0) })
    machineDuration = Google_Protobuf_Duration(view.machineTime)
    interruptionCount = Int32(clamping: view.interruptions)
    if let amount = view.cost { cost = amount }
    guard let failure = view.failure else { return }
    (errorCode, retryDelay) = (failure.cause.rawValue, Google_Protobuf_Duration(view.retryIn))
  }
}

extension Reeve_Api_V1_Machine {
  fileprivate init(_ view: MachineView) {
    self.init()
    (machineID, node, keepReason) = (view.id, view.node, view.keptBecause)
    (orderTime, interrupted) = (Google_Protobuf_Timestamp(view.since), view.isInterrupted)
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
    (maxMachines, machineCount) = (
      Int32(clamping: view.limit.machines),
      Int32(clamping: view.pools.reduce(0) { $0 + $1.ordered + $1.machines.count })
    )
    if let machineTimeLimit = view.limit.machineTime {
      maxMachineDuration = Google_Protobuf_Duration(machineTimeLimit)
    }
    machineDuration = Google_Protobuf_Duration(view.machineTime)
    if view.limit.since != .none { startTime = Google_Protobuf_Timestamp(view.limit.since) }
  }
}
