import GRPCCore
import ReeveAPI
import ReeveModel
import SwiftProtobuf

// Pools and their limits.
extension ClusterMethods {
  static let pools: [PublicMethod] = [
    .unary(Method.ListPools.descriptor, .view) { try await listPools($0, $1) },
    .unary(Method.SetPools.descriptor, .manageCluster) { try await setPools($0, $1) },
    .unary(Method.RemovePool.descriptor, .manageCluster) { try await removePool($0, $1) },
    .unary(Method.GetPoolLimit.descriptor, .view) { (_: Reeve_Api_V1_GetPoolLimitRequest, call) in
      Reeve_Api_V1_PoolLimit(try await poolsView(call))
    },
    .unary(Method.UpdatePoolLimit.descriptor, .manageCluster) { try await updatePoolLimit($0, $1) },
  ]

  static func poolsView(_ call: UserCall) async throws -> PoolsView {
    try await call.fetch(.pools) { if case .pools(let view) = $0 { view } else { nil } }
  }

  private static func listPools(_ request: Reeve_Api_V1_ListPoolsRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_ListPoolsResponse
  {
    let pools = try await poolsView(call).pools
    return .with { $0.pools = pools.map { Reeve_Api_V1_Pool($0) } }
  }

  private static func setPools(_ request: Reeve_Api_V1_SetPoolsRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_SetPoolsResponse
  {
    let pools = try request.pools.enumerated().map { try MachinePool($1, field: "pools[\($0)]") }
    let previous = try request.previous.enumerated().map { try MachinePool($1, field: "previous[\($0)]") }
    guard request.checkPrevious || previous.isEmpty else { throw Refusal.missing("check_previous") }
    let command = PoolCommand.set(pools, previous: request.checkPrevious ? previous : nil)
    try await call.perform(.pools(command), fields: Reeve_Api_V1_PoolSpec.fieldsByKey)
    let changedPools = try await poolsView(call).pools.filter { view in
      pools.contains { $0.name == view.pool.name }
    }
    return .with { $0.pools = changedPools.map { Reeve_Api_V1_Pool($0) } }
  }

  private static func removePool(_ request: Reeve_Api_V1_RemovePoolRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_RemovePoolResponse
  {
    let machines = try await call.perform(.pools(.remove(request.pool)), fields: ["name": "pool"])
    return .with { $0.machineCount = Int32(clamping: machines) }
  }

  private static func updatePoolLimit(_ request: Reeve_Api_V1_UpdatePoolLimitRequest, _ call: UserCall)
    async throws -> Reeve_Api_V1_PoolLimit
  {
    let field = "max_machine_duration"
    let limit = PoolCommand.limit(
      machines: request.hasMaxMachines ? Int(request.maxMachines) : nil,
      machineTime: request.hasMaxMachineDuration
        ? try TimeSpan(request.maxMachineDuration, field: field) : nil
    )
    try await call.perform(.pools(limit), fields: ["machines": "max_machines", "hours": field])
    return Reeve_Api_V1_PoolLimit(try await poolsView(call))
  }
}
