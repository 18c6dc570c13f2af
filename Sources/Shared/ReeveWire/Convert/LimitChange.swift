import ReeveModel

extension Reeve_V1_LimitChange {
  init(_ change: LimitChange) {
    self.init()
    switch change {
    case .operatorHold(let runs): operatorHold = Reeve_V1_TaskRuns(runs)
    case .size(let task, let attemptSize): size = Reeve_V1_AttemptSize(attemptSize, of: task)
    case .bar(let nodeBar): bar = Reeve_V1_NodeBar(nodeBar)
    case .prologHold(let job, let reason):
      prologHold.job = job.rawValue
      prologHold.reason = reason
    case .user(let record):
      user.name = record.name
      user.disabled = record.isDisabled
      user.ordinary = record.isOrdinary
      user.revokedMicros = record.revoked.microseconds
      user.roles = record.limits.roles ?? []
      user.expiresMicros = record.expires.microseconds
      user.local = record.isLocal
      if let quota = record.limits.resources { user.resources = Reeve_V1_ResourceSet(quota: quota) }
      if let count = record.limits.pendingTasks { user.pendingTasks = count }
      if let bytes = record.limits.storedBytes { user.storedBytes = bytes }
      if let bytes = record.limits.archivedBytes { user.archivedBytes = bytes }
      if let micros = record.limits.defaultMicros { user.defaultMicros = micros }
      if let bytes = record.limits.defaultMemory { user.defaultMemory = bytes }
      if let micros = record.limits.longestMicros { user.longestMicros = micros }
      if let rate = record.limits.requestsPerSecond { user.requestsPerSecond = rate }
      if let priority = record.limits.priority { user.priority = priority }
    }
  }
}

extension LimitChange {
  init(wire: Reeve_V1_LimitChange) throws(WireError) {
    switch wire.change {
    case .operatorHold(let runs): self = .operatorHold(try [TaskRange]("operator_hold", wire: runs))
    case .size(let row): self = .size(TaskNumber(row.task), try AttemptSize(wire: row))
    case .bar(let bar): self = .bar(try NodeBar(wire: bar))
    case .prologHold(let hold): self = .prologHold(JobNumber(hold.job), reason: hold.reason)
    case .user(let user):
      var record = UserRecord(name: user.name)
      record.isDisabled = user.disabled
      record.isOrdinary = user.ordinary
      record.revoked = try WallTime("revoked_micros", wire: user.revokedMicros)
      record.expires = try WallTime("expires_micros", wire: user.expiresMicros)
      record.isLocal = user.local
      if user.hasResources { record.limits.resources = try ResourceQuota("resources", quota: user.resources) }
      if user.hasPendingTasks { record.limits.pendingTasks = user.pendingTasks }
      if user.hasStoredBytes { record.limits.storedBytes = user.storedBytes }
      if user.hasArchivedBytes { record.limits.archivedBytes = user.archivedBytes }
      if user.hasDefaultMicros { record.limits.defaultMicros = user.defaultMicros }
      if user.hasDefaultMemory { record.limits.defaultMemory = user.defaultMemory }
      if user.hasLongestMicros { record.limits.longestMicros = user.longestMicros }
      if user.hasRequestsPerSecond { record.limits.requestsPerSecond = user.requestsPerSecond }
      if user.hasPriority { record.limits.priority = user.priority }
      if !user.roles.isEmpty { record.limits.roles = user.roles }
      self = .user(record)
    case nil: throw WireError("limit_changed", "missing, or unknown to this version")
    }
  }
}

extension Reeve_V1_AttemptSize {
  init(_ size: AttemptSize, of number: TaskNumber) {
    self.init()
    task = number.rawValue
    resources = Reeve_V1_Resources(size.resources)
    sinceMicros = size.since.microseconds
    excessCpuSeconds = size.earlierExcess.cpu
    excessByteSeconds = size.earlierExcess.memory
  }
}

extension AttemptSize {
  init(wire: Reeve_V1_AttemptSize) throws(WireError) {
    self.init(
      try Resources(wire: wire.resources),
      since: try WallTime("since_micros", wire: wire.sinceMicros)
    )
    earlierExcess = UsageSum.ResourceTime(cpu: wire.excessCpuSeconds, memory: wire.excessByteSeconds)
  }
}

extension Reeve_V1_NodeBar {
  fileprivate init(_ bar: NodeBar) {
    self.init()
    node = bar.node.rawValue
    user = bar.user
    cause = bar.cause.rawValue
    job = bar.job.rawValue
    reason = bar.reason
    durationMillis = UInt32(clamping: bar.duration.microseconds / 1_000)
    phase = bar.phase.rawValue
  }
}

extension NodeBar {
  fileprivate init(wire: Reeve_V1_NodeBar) throws(WireError) {
    guard let cause = Cause(rawValue: wire.cause) else { throw WireError("bar.cause", "unknown value") }
    guard let phase = Phase(rawValue: wire.phase) else { throw WireError("bar.phase", "unknown value") }
    self.init(node: NodeNumber(wire.node), user: wire.user, cause: cause, reason: wire.reason)
    job = JobNumber(wire.job)
    duration = .milliseconds(Int64(wire.durationMillis))
    self.phase = phase
  }
}
