package import ReeveAPI
package import ReeveModel
import SwiftProtobuf

/// A user in `reeve users`.
package struct UserRow: Row {
  package let user: Reeve_Api_V1_User

  package init(_ user: Reeve_Api_V1_User) { self.user = user }

  package var selector: String { user.name }
  package var state: String { user.disabled ? "disabled" : Share.state(user.share) }
  package static var stateColumn: Int { 1 }

  package var fields: [Field] {
    let fields: [Field] = [
      Field("name", .text(user.name)),
      Field("state", .text(state)),
      Field("cpus", .thousandths(user.used.cpuMillis)),
      Field("memory", .integer(user.used.memoryBytes)),
      Field("disk", .integer(user.used.diskBytes)),
      Field("resources", .object(Use.fields(of: user.usedCustomResources))),
      Field("share", Share.value(user.share.actual)),
      Field("fairShare", Share.value(user.share.fair)),
      Field("pending", .integer(user.pendingTaskCount)),
      Field("stored", .integer(user.storedBytes)),
      Field("limit", limits.hasResources ? .object(RoleRow.fields(of: limits.resources)) : .null),
      Field("maxPending", limits.hasMaxPendingTasks ? .integer(limits.maxPendingTasks) : .null),
      Field("maxStored", limits.hasMaxStoredBytes ? .integer(limits.maxStoredBytes) : .null),
      Field("maxArchived", limits.hasMaxArchivedBytes ? .integer(limits.maxArchivedBytes) : .null),
      Field("defaultTime", Self.seconds(limits.defaultTimeLimit.span)),
      Field("maxTime", Self.seconds(limits.maxTimeLimit.span)),
      Field("defaultMemory", limits.hasDefaultMemoryBytes ? .integer(limits.defaultMemoryBytes) : .null),
      Field("maxPriority", limits.hasMaxPriority ? .integer(limits.maxPriority) : .null),
      Field("roles", .strings(roles)),
      Field("defaultRole", .text(UserLimits.defaultRole(among: roles))),
      Field("maxRequests", limits.hasMaxRequestsPerSecond ? .integer(limits.maxRequestsPerSecond) : .null),
    ]
    return fields + Share.fields(of: user.history)
  }

  package static var columns: [Table.Column] {
    [Table.Column("USER"), Table.Column("STATE")]
      + ["CPUS", "MEMORY", "SHARE", "FAIR SHARE", "SHARE 1H", "FAIR 1H"].map {
        Table.Column($0, isNumber: true)
      }
  }

  package static var wideColumns: [Table.Column] { limitNames.map { Table.Column($0.uppercased()) } }

  package func cells(at now: WallTime) -> [String] {
    [
      user.name, state, Amounts.cpus(user.used.cpuMillis), Amounts.size(user.used.memoryBytes),
      Share.text(user.share.actual), Share.text(user.share.fair), Share.text(user.history.mean.actual),
      Share.text(user.history.mean.fair),
    ]
  }

  package func wideCells(at now: WallTime) -> [String] {
    [
      limits.hasResources ? RoleRow.text(limits.resources) : "none",
      limits.hasMaxPendingTasks ? Amounts.count(Int(limits.maxPendingTasks)) : "none",
      limits.hasMaxStoredBytes ? Amounts.size(limits.maxStoredBytes) : "none",
      limits.hasMaxArchivedBytes ? Amounts.size(limits.maxArchivedBytes) : "none",
      limits.hasDefaultTimeLimit ? Quantity.text(limits.defaultTimeLimit.span) : "none",
      limits.hasMaxTimeLimit ? Quantity.text(limits.maxTimeLimit.span) : "none",
      limits.hasDefaultMemoryBytes ? Amounts.size(limits.defaultMemoryBytes) : "none",
      limits.hasMaxPriority ? "\(limits.maxPriority)" : "none",
      roles.joined(separator: ","),
      UserLimits.defaultRole(among: roles),
      limits.hasMaxRequestsPerSecond ? "\(limits.maxRequestsPerSecond)/s" : "none",
    ]
  }

  package static var optionalColumns: [String] { ["RESOURCES"] }
  package var optionalCells: [String] { [Use.words(user.usedCustomResources).joined(separator: ",")] }

  /// The text of `reeve users show`.
  package var limitLines: [String] {
    let usage = [
      ("user", user.name + (user.disabled ? " (disabled)" : "")),
      ("pending", Amounts.count(Int(user.pendingTaskCount))), ("stored", Amounts.size(user.storedBytes)),
    ]
    let rows =
      (user.name == UserRecord.defaultName ? [] : usage) + Array(zip(Self.limitNames, wideCells(at: .none)))
    return rows.map { name, value in "\(name)\(String(repeating: " ", count: 14 - name.count))\(value)" }
  }

  private static let limitNames = [
    "limit", "max pending", "max stored", "max archived", "default time", "max time", "task memory",
    "max priority", "roles", "default role", "max requests",
  ]
  private var limits: Reeve_Api_V1_UserLimits { user.limits }
  private var roles: [String] { limits.roles.isEmpty ? [UserLimits.anyRole] : limits.roles }
  private static func seconds(_ span: TimeSpan) -> Value {
    span == .zero ? .null : .thousandths(span.milliseconds)
  }
}
