import GRPCCore
import ReeveAPI
import ReeveModel
import SwiftProtobuf

// Roles, users, frameworks and offers.
extension ClusterMethods {
  static let sharing: [PublicMethod] = [
    .unary(Method.ListRoles.descriptor, .view) { try await listRoles($0, $1) },
    .unary(Method.UpdateRole.descriptor, .manageCluster) { try await updateRole($0, $1) },
    .unary(Method.ResetRole.descriptor, .manageCluster) { try await resetRole($0, $1) },
    .unary(Method.ListUsers.descriptor, .view) { try await listUsers($0, $1) },
    .unary(Method.GetUser.descriptor, .view) { try await getUser($0, $1) },
    .unary(Method.UpdateUser.descriptor, .manageCluster) { try await updateUser($0, $1) },
    .unary(Method.ListFrameworks.descriptor, .view) { try await listFrameworks($0, $1) },
    .unary(Method.RemoveFramework.descriptor, .manageJob) { try await removeFramework($0, $1) },
    .unary(Method.ListOffers.descriptor, .view) { try await listOffers($0, $1) },
  ]

  private static func roles(_ call: UserCall) async throws -> [RoleView] {
    try await call.fetch(.roles) { if case .roles(let roles) = $0 { roles } else { nil } }
  }

  private static func listRoles(_ request: Reeve_Api_V1_ListRolesRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_ListRolesResponse
  {
    let pager = try NamePager("roles", size: request.pageSize, token: request.pageToken, for: call)
    let page = pager.page(of: try await roles(call), name: \.role.name)
    return .with {
      $0.roles = page.items.map { Reeve_Api_V1_Role($0) }
      $0.nextPageToken = page.next
    }
  }

  private static func updateRole(_ request: Reeve_Api_V1_UpdateRoleRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_Role
  {
    let change = RoleChange(
      name: request.role,
      weight: request.hasWeight ? request.weight : nil,
      guarantee: request.hasGuarantee ? try RoleChange.Quota(request.guarantee, field: "guarantee") : nil,
      limit: request.hasLimit ? try RoleChange.Quota(request.limit, field: "limit") : nil
    )
    try await call.perform(.role(change))
    // Another operator may have reset the role meanwhile.
    let role = try await roles(call).first { $0.role.name == request.role }
    var message = Reeve_Api_V1_Role(role ?? RoleView(role: Role(name: request.role)))
    message.warnings = try await warnings(for: [request.guarantee, request.limit], call)
    return message
  }

  /// Names the resources of some quotas that no node or pool has.
  private static func warnings(for quotas: [Reeve_Api_V1_Quota], _ call: UserCall) async throws -> [String] {
    let names = Set(quotas.flatMap { $0.customResources.filter { $0.value >= 0 }.keys })
    guard !names.isEmpty else { return [] }
    let nodes = try await call.fetchNodes()
    let ofPools = try await poolsView(call).pools.flatMap(\.pool.units)
    let known = Set((nodes.flatMap(\.status.units) + ofPools).map(\.name))
    return names.subtracting(known).sorted().map { Refusal.unknownResource($0, known: known, field: "").text }
  }

  private static func resetRole(_ request: Reeve_Api_V1_ResetRoleRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_ResetRoleResponse
  {
    try TaskName.validate(request.role, of: "role", field: "role")
    try await call.perform(.forgetRole(request.role))
    return Reeve_Api_V1_ResetRoleResponse()
  }

  private static func listUsers(_ request: Reeve_Api_V1_ListUsersRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_ListUsersResponse
  {
    let pager = try NamePager("users", size: request.pageSize, token: request.pageToken, for: call)
    let users = try await call.fetch(.users) { if case .users(let users) = $0 { users } else { nil } }
    let page = pager.page(of: users, name: \.name)
    return .with {
      $0.users = page.items.map { Reeve_Api_V1_User($0) }
      $0.nextPageToken = page.next
    }
  }

  private static func getUser(_ request: Reeve_Api_V1_GetUserRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_User
  {
    try TaskName.validate(request.user, of: "user", field: "user")
    let view: UserView = try await call.fetch(.user(request.user)) {
      if case .users(let users) = $0 { users.first } else { nil }
    }
    return Reeve_Api_V1_User(view)
  }

  private static func updateUser(_ request: Reeve_Api_V1_UpdateUserRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_User
  {
    try await call.perform(.user(try UserChange(request)))
    var user = try await getUser(.with { $0.user = request.user }, call)
    user.warnings = try await warnings(for: [request.limits.resources], call)
    return user
  }

  private static func listFrameworks(_ request: Reeve_Api_V1_ListFrameworksRequest, _ call: UserCall)
    async throws
    -> Reeve_Api_V1_ListFrameworksResponse
  {
    let pager = try NamePager("frameworks", size: request.pageSize, token: request.pageToken, for: call)
    let frameworkViews = try await call.fetch(.frameworks) {
      if case .frameworks(let frameworkViews) = $0 { frameworkViews } else { nil }
    }
    let page = pager.page(of: frameworkViews, name: \.info.id.text)
    return .with {
      $0.frameworks = page.items.map { Reeve_Api_V1_Framework($0) }
      $0.nextPageToken = page.next
    }
  }

  private static func removeFramework(_ request: Reeve_Api_V1_RemoveFrameworkRequest, _ call: UserCall)
    async throws -> Reeve_Api_V1_RemoveFrameworkResponse
  {
    let id = JobID(request.frameworkID)
    let field = "framework_id"
    try id.validateReference(field: field)
    let cancelled = try await call.perform(.removeFramework(id), fields: ["framework": field, "job": field])
    return .with { $0.cancelledTaskCount = Int64(cancelled) }
  }

  private static func listOffers(_ request: Reeve_Api_V1_ListOffersRequest, _ call: UserCall) async throws
    -> Reeve_Api_V1_ListOffersResponse
  {
    let pager = try NamePager("offers", size: request.pageSize, token: request.pageToken, for: call)
    let offers = try await call.fetch(.offers) { if case .offers(let offers) = $0 { offers } else { nil } }
    let page = pager.page(of: offers) { String($0.id.rawValue) }
    return .with {
      $0.offers = page.items.map { Reeve_Api_V1_OpenOffer($0) }
      $0.nextPageToken = page.next
    }
  }
}
