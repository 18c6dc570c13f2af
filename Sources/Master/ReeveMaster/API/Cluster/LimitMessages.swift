import ReeveAPI
import ReeveModel
import SwiftProtobuf

extension Reeve_Api_V1_UserLimits {
  init(_ limits: UserLimits) {
    self.init()
    if let quota = limits.resources, quota != .unlimited { resources = Reeve_Api_V1_Quota(quota) }
    if let count = limits.pendingTasks, count != .max { maxPendingTasks = count }
    if let bytes = limits.storedBytes, bytes != .max { maxStoredBytes = bytes }
    if let bytes = limits.archivedBytes, bytes != .max { maxArchivedBytes = bytes }
    let longest = limits.longestMicros ?? .max
    let usual = min(limits.defaultMicros ?? .max, longest)
    if usual != .max { defaultTimeLimit = Google_Protobuf_Duration(TimeSpan(microseconds: usual)) }
    if let bytes = limits.effectiveDefaultMemory { defaultMemoryBytes = bytes }
    if longest != .max { maxTimeLimit = Google_Protobuf_Duration(TimeSpan(microseconds: longest)) }
    if let priority = limits.priority, priority < Limits.priority.upperBound { maxPriority = priority }
    roles = limits.roles ?? []
    if let rate = limits.requestsPerSecond, rate != .max { maxRequestsPerSecond = rate }
  }
}

extension UserChange {
  /// Converts and validates a request.
  init(_ request: Reeve_Api_V1_UpdateUserRequest) throws(Refusal) {
    try TaskName.validate(request.user, of: "user", field: "user")
    self.init(name: request.user)
    do throws(Refusal) { limits = try UserLimits(request.limits) } catch { throw error.below("limits") }
    isDisabled = request.hasDisabled ? request.disabled : nil
    resets = request.resetLimits
    guard self != UserChange(name: name) else {
      throw Refusal(
        .invalid,
        field: "limits",
        "no setting given",
        hint: "set a limit, or disable or enable the user"
      )
    }
    guard name != UserRecord.defaultName || isDisabled == nil else {
      throw Refusal(
        .invalid,
        field: "disabled",
        "the defaults can't be disabled or enabled",
        hint: "name a user"
      )
    }
  }
}

extension UserLimits {
  /// Each accept searches the list.
  private static var rolesMax: Int { 100 }

  fileprivate init(_ message: Reeve_Api_V1_UserLimits) throws(Refusal) {
    func amount(_ value: Int64, _ field: String) throws(Refusal) -> Int64 {
      value == -1 ? .max : try Refusal.check(value, in: Limits.amounts, field: field)
    }
    func micros(_ duration: Google_Protobuf_Duration, _ field: String) throws(Refusal) -> Int64 {
      let span = try TimeSpan(duration, field: field)
      if span == .zero { return .max }
      try CredentialRecord.validate(lifetime: span, field: field)
      return span.microseconds
    }
    self.init()
    if message.hasResources {
      resources = try RoleChange.Quota(message.resources, field: "resources").change
      try resources?.validateNames(field: "resources")
    }
    if message.hasMaxPendingTasks { pendingTasks = try amount(message.maxPendingTasks, "max_pending_tasks") }
    if message.hasMaxStoredBytes { storedBytes = try amount(message.maxStoredBytes, "max_stored_bytes") }
    if message.hasMaxArchivedBytes {
      archivedBytes = try amount(message.maxArchivedBytes, "max_archived_bytes")
    }
    if message.hasDefaultTimeLimit {
      defaultMicros = try micros(message.defaultTimeLimit, "default_time_limit")
    }
    if message.hasDefaultMemoryBytes {
      let bytes = message.defaultMemoryBytes
      let range = Limits.leastMemory...Limits.bytes
      defaultMemory =
        bytes == -1 ? Int64.max : try Refusal.check(bytes, in: range, field: "default_memory_bytes")
    }
    if message.hasMaxTimeLimit { longestMicros = try micros(message.maxTimeLimit, "max_time_limit") }
    if message.hasMaxPriority {
      priority = try Refusal.check(message.maxPriority, in: Limits.priority, field: "max_priority")
    }
    if message.hasMaxRequestsPerSecond {
      let rate = message.maxRequestsPerSecond
      requestsPerSecond =
        rate == -1 ? .max : try Refusal.check(rate, in: Self.requestRates, field: "max_requests_per_second")
    }
    try Refusal.check(count: message.roles.count, of: "entries", atMost: Self.rolesMax, field: "roles")
    for role in message.roles { try TaskName.validate(role, of: "role", field: "roles") }
    if let first = message.roles.first { roles = [first] + Set(message.roles).subtracting([first]).sorted() }
  }
}
