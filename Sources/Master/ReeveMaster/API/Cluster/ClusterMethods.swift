import GRPCCore
import ReeveAPI
import ReeveGateway
import ReeveModel
import ReeveRuntime
import SwiftProtobuf

/// The handlers of the public `ClusterService`.
enum ClusterMethods {
  typealias Method = Reeve_Api_V1_ClusterService.Method

  static let all = status + sharing + pools + access

  private static let status: [PublicMethod] = [
    .unary(Method.GetVersion.descriptor, .view) { (_: Reeve_Api_V1_GetVersionRequest, _) in
      Reeve_Api_V1_Version.with {
        $0.version = ReleaseVersion.current.description
        $0.apiPackages = [Method.GetVersion.descriptor.service.package]
      }
    },
    .unary(Method.GetOverview.descriptor, .view) { try await getOverview($0, $1) },
    .unary(Method.GetQueue.descriptor, .view) { try await getQueue($0, $1) },
    .unary(Method.GetPolicy.descriptor, .view) { (_: Reeve_Api_V1_GetPolicyRequest, call) in
      try await policy(call)
    },
    .unary(Method.UpdatePolicy.descriptor, .manageCluster) { try await updatePolicy($0, $1) },
    .unary(Method.ListMasters.descriptor, .view) { await listMasters($0, $1) },
    .unary(Method.PromoteMaster.descriptor, .manageCluster) { try await promoteMaster($0, $1) },
    .unary(Method.ConfirmUpgrade.descriptor, .manageCluster) { try await confirmUpgrade($0, $1) },
  ]

  private static let defaultQueueLimit = 100
  /// The most queued tasks that the core returns.
  private static let queueLimitMax: Int32 = 10_000

  private static func getOverview(_ request: Reeve_Api_V1_GetOverviewRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_Overview
  {
    try await call.fetch(.overview) {
      if case .overview(let overview) = $0 { Reeve_Api_V1_Overview(overview) } else { nil }
    }
  }

  private static func getQueue(_ request: Reeve_Api_V1_GetQueueRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_Queue
  {
    let limit = Int(try Refusal.check(request.limit, in: 0...queueLimitMax, field: "limit"))
    let tasks = try await call.fetch(.queue(limit: limit == 0 ? defaultQueueLimit : limit)) {
      if case .tasks(let tasks, _) = $0 { tasks } else { nil }
    }
    return .with { $0.tasks = tasks.map { Reeve_Api_V1_Task($0, withSettings: request.includeSettings) } }
  }

  private static func policy(_ call: UserCall) async throws -> Reeve_Api_V1_Policy {
    try await call.fetch(.policy) {
      if case .policy(let setting) = $0 { Reeve_Api_V1_Policy(setting) } else { nil }
    }
  }

  private static func updatePolicy(_ request: Reeve_Api_V1_UpdatePolicyRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_Policy
  {
    var change: PolicyChange
    do throws(Refusal) { change = try PolicyChange(request.policy) } catch { throw belowPolicy(error) }
    for field in request.resetFields { try change.reset(field) }
    guard change != PolicyChange() else {
      throw Refusal.missing("policy", hint: "set one of its fields, or turn one off with reset_fields")
    }
    do throws(Refusal) { try await call.perform(.policyChange(change)) } catch { throw belowPolicy(error) }
    return try await policy(call)
  }

  private static func belowPolicy(_ refusal: Refusal) -> Refusal {
    let fields = [
      "shares": "user_shares", "per": "unit", "values": "label_values", "otherwise": "label_default",
    ]
    return refusal.field.isEmpty ? refusal : refusal.renaming(fields).below("policy")
  }

  private static func listMasters(_ request: Reeve_Api_V1_ListMastersRequest, _ call: UserCall) async
    -> Reeve_Api_V1_ListMastersResponse
  {
    let masters = await call.masters.masters
    let lostAddresses = await call.masters.lostAddresses()
    let newest = masters.compactMap { ReleaseVersion($0.version) }.max() ?? .current
    return .with {
      $0.masters = masters.map { Reeve_Api_V1_Master($0, newest: newest) }
      $0.clusterVersion = ReleaseVersion.current.seriesName
      $0.lostAddresses = lostAddresses
    }
  }

  /// The released API has this method, although an upgrade needs no confirmation.
  private static func confirmUpgrade(_ request: Reeve_Api_V1_ConfirmUpgradeRequest, _ call: UserCall)
    async throws
    -> Reeve_Api_V1_ConfirmUpgradeResponse
  {
    guard let version = ReleaseVersion(request.version) else {
      throw Refusal(
        .invalid,
        field: "version",
        "\(request.version.quoted) isn't a version",
        hint: "name one such as \(ReleaseVersion.current.seriesName)"
      )
    }
    guard version.isCurrent else {
      throw Refusal(
        .conflict,
        field: "version",
        "the leader runs \(ReleaseVersion.current), not \(version.seriesName)",
        hint: "upgrade the masters, which migrate the cluster by themselves"
      )
    }
    return try await call.rememberResponse { .with { $0.clusterVersion = version.seriesName } }
  }

  private static func promoteMaster(_ request: Reeve_Api_V1_PromoteMasterRequest, _ call: UserCall)
    async throws
    -> Reeve_Api_V1_PromoteMasterResponse
  {
    try await call.rememberResponse {
      let address = try await call.promote(request.address)
      return .with { $0.address = address }
    }
  }
}
