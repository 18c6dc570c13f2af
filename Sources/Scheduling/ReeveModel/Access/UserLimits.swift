/// The limits of a user. `nil`: the default applies. `Int64.max` means no limit.
package struct UserLimits: Hashable, Sendable {
  /// The most that the user's attempts and offers may hold together.
  package var resources: ResourceQuota?
  package var pendingTasks: Int64?
  /// The memory that the user takes in the master. The uploads of an hour may have this size, too.
  package var storedBytes: Int64?
  /// The size of the user's jobs in the archive, beyond which the oldest ones are removed.
  package var archivedBytes: Int64?
  /// The time limit of tasks that have none, in microseconds.
  package var defaultMicros: Int64?
  /// The memory of tasks that have no limit for it, in bytes.
  package var defaultMemory: Int64?
  /// The longest time limit, in microseconds.
  package var longestMicros: Int64?
  /// The highest priority that counts against other users.
  package var priority: Int32?
  /// The roles that the user may use, starting with the default one. `anyRole` stands for all that exist.
  package var roles: [String]?
  /// The calls per second over gRPC and HTTP, at least 1.
  package var requestsPerSecond: Int64?

  package static let anyRole = "*"
  /// Ten users fit into a master with 2 GiB.
  package static let builtInStoredBytes: Int64 = 64 << 20
  package static let builtInDiskBytes: Int64 = 1 << 30
  /// The master counts the time between two requests in microseconds.
  package static let requestRates: ClosedRange<Int64> = 1...100_000

  package init() {}

  /// The limits of ordinary users in a new cluster. They allow the largest array next to others.
  package static let builtIn: UserLimits = {
    var limits = UserLimits()
    limits.pendingTasks = 2 * Int64(Limits.tasks)
    limits.storedBytes = builtInStoredBytes
    limits.archivedBytes = builtInDiskBytes
    limits.priority = 0
    limits.roles = [Role.batchName]
    limits.requestsPerSecond = 200
    return limits
  }()

  /// The role of a user's jobs and frameworks that name none.
  package static func defaultRole(among roles: [String]) -> String {
    guard let first = roles.first, first != anyRole else { return Role.batchName }
    return first
  }

  package var limitsMemory: Bool { resources?.standard.memory ?? .max != .max }

  /// The memory that tasks without a limit get. `nil`: they stay unlimited.
  package var effectiveDefaultMemory: Int64? {
    let chosen: Int64? = defaultMemory == Int64.max ? nil : defaultMemory
    guard limitsMemory, let total = resources?.standard.memory else { return chosen }
    return max(Limits.leastMemory, min(chosen ?? TaskTemplate.defaultResources.memory, total))
  }

  /// Takes the missing limits from `defaults`.
  package func completed(by defaults: UserLimits) -> UserLimits {
    var limits = self
    limits.resources = resources ?? defaults.resources
    limits.pendingTasks = pendingTasks ?? defaults.pendingTasks
    limits.storedBytes = storedBytes ?? defaults.storedBytes
    limits.archivedBytes = archivedBytes ?? defaults.archivedBytes
    limits.defaultMicros = defaultMicros ?? defaults.defaultMicros
    limits.defaultMemory = defaultMemory ?? defaults.defaultMemory
    limits.longestMicros = longestMicros ?? defaults.longestMicros
    limits.priority = priority ?? defaults.priority
    limits.roles = roles ?? defaults.roles
    limits.requestsPerSecond = requestsPerSecond ?? defaults.requestsPerSecond
    return limits
  }
}

/// The journaled settings of a user, or the defaults of all users.
package struct UserRecord: Hashable, Sendable {
  package var name: String
  package var limits = UserLimits()
  package var isDisabled = false
  /// Whether the user submits below the level `operator`.
  package var isOrdinary = false
  /// When the user's last token was revoked. `.none`: it wasn't.
  package var revoked = WallTime.none
  /// When the user's last token expires. `.none`: the user has never had one.
  package var expires = WallTime.none
  /// Whether the user has submitted with a local login. Those can always be renewed.
  package var isLocal = false

  /// The name of the record with the defaults.
  package static let defaultName = "*"
  /// A node can act as the owner of a task for this long after the task's end. Clients renew their token.
  package static let taskLoginLifetime = TimeSpan.seconds(900)

  package init(name: String) { self.name = name }
}

/// An operator's change of a `UserRecord`. `nil`: unchanged.
package struct UserChange: Hashable, Sendable {
  package var name: String
  package var limits = UserLimits()
  package var isDisabled: Bool?
  /// Whether the earlier limits are removed first.
  package var resets = false

  package init(name: String) { self.name = name }

  /// The first own quota of a user starts from that of `defaults`, so that it lifts none of their amounts.
  package func applied(to record: UserRecord, defaults: UserRecord? = nil) -> UserRecord {
    var record = record
    if resets { record.limits = UserLimits() }
    let quota = record.limits.resources ?? (defaults?.name == name ? nil : defaults?.limits.resources)
    record.limits = limits.completed(by: record.limits)
    if let change = limits.resources { record.limits.resources = (quota ?? .unlimited).changed(by: change) }
    record.isDisabled = isDisabled ?? record.isDisabled
    if isDisabled == false { record.revoked = .none }
    return record
  }
}

/// A journaled change of the limits, or of the amounts that count towards them.
package enum LimitChange: Hashable, Sendable {
  case user(UserRecord)
  /// Only operators may release these held tasks.
  case operatorHold([TaskRange])
  /// The attempt of a task has a new size.
  case size(TaskNumber, AttemptSize)
  /// Replaces the bar of its user and node.
  case bar(NodeBar)
  /// The job is held because of its prolog, until a user releases it.
  case prologHold(JobNumber, reason: String)
}
