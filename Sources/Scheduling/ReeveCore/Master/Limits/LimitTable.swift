import ReeveModel

/// The journaled limits of users, and the holds of operators.
struct LimitTable: Equatable, Sendable {
  /// The resources that a user's exclusive attempts hold beyond their requests.
  struct Surcharge: Equatable, Sendable {
    /// The number of exclusive attempts. Each counts as a whole node.
    var nodeCount = 0
    var requested = Resources.zero
  }

  private(set) var records: [String: UserRecord] = [:]
  /// Parts of `records` that each request reads. Whole records are slow to copy.
  private var quotas: [String: ResourceQuota] = [:]
  private(set) var disabledUsers: Set<String> = []
  /// Distinct ranges of held tasks. Tasks that end stay in them, so that a retry holds them again.
  private(set) var operatorHolds: [TaskRange] = []
  var bars = BarTable()
  /// The sums of users, roles and frameworks include these.
  var sizes: [TaskNumber: AttemptSize] = [:]
  var headroom = MemoryHeadroom()
  /// By user and role. Frameworks have no role here, because they can change it.
  private(set) var surcharges: [String: [String?: Surcharge]] = [:]
  /// Whether any user is disabled or has a limit for resources. If not, the allocator skips its look-ups.
  var hasQuotas: Bool { !quotas.isEmpty || !disabledUsers.isEmpty }
  /// Priorities up to this one count in full for all users.
  private(set) var commonPriorityMax = Int32.max
  /// No user has a lower limit for memory in the master.
  private(set) var lowestStoredBytes = UserLimits.builtInStoredBytes

  subscript(user: String) -> UserRecord { records[user] ?? UserRecord(name: user) }

  func record(after change: UserChange) throws(Refusal) -> UserRecord {
    let record = change.applied(to: self[change.name], defaults: self[UserRecord.defaultName])
    try record.limits.resources?.validateNames(field: "limits.resources")
    return record
  }

  /// The limits that apply to a user. For operators, only their own settings limit priorities, roles and requests.
  func limits(of record: UserRecord) -> UserLimits {
    var defaults = self[UserRecord.defaultName].limits
    if record.isOrdinary { return record.limits.completed(by: defaults).completed(by: .builtIn) }
    defaults.priority = nil
    defaults.roles = nil
    defaults.requestsPerSecond = nil
    return record.limits.completed(by: defaults)
  }

  /// The limit for a user's resources. `nil`: none.
  func quota(of user: String) -> ResourceQuota? {
    guard hasQuotas else { return nil }
    let quota = quotas[user] ?? quotas[UserRecord.defaultName]
    return quota == .unlimited ? nil : quota
  }

  /// The limit for a user's memory in the master. `nil`: none.
  func storedBytesMax(of user: String) -> Int? {
    records.isEmpty ? nil : limits(of: self[user]).storedBytes.flatMap { $0 == .max ? nil : Int($0) }
  }

  /// The limit for a user's uploads in one hour. They are on the disk, so only a lowered limit restricts them.
  func uploadBytesMax(of user: String) -> Int64 {
    let stored = limits(of: self[user]).storedBytes ?? .max
    return stored < UserLimits.builtInStoredBytes ? stored : max(stored, UserLimits.builtInDiskBytes)
  }

  /// The time limit for a user's tasks that have none. `nil`: none.
  func defaultTime(of user: String) -> TimeSpan? {
    let own = limits(of: self[user])
    let micros: Int64 = min(own.defaultMicros ?? .max, own.longestMicros ?? .max)
    return micros == .max ? nil : TimeSpan(microseconds: micros)
  }

  /// The memory for a user's tasks that have no limit. `nil`: they stay unlimited.
  func defaultMemory(of user: String) -> Int64? {
    records.isEmpty ? nil : limits(of: self[user]).effectiveDefaultMemory
  }

  mutating func apply(_ change: LimitChange) {
    switch change {
    case .user(let record):
      records[record.name] = record == UserRecord(name: record.name) ? nil : record
      quotas[record.name] = record.limits.resources
      if record.isDisabled { disabledUsers.insert(record.name) } else { disabledUsers.remove(record.name) }
      commonPriorityMax = records.values.reduce(Int32.max) { min($0, $1.limits.priority ?? 0) }
      lowestStoredBytes = records.values.reduce(UserLimits.builtInStoredBytes) {
        min($0, $1.limits.storedBytes ?? .max)
      }
    case .operatorHold(let runs): operatorHolds = (operatorHolds + runs).distinct
    case .bar(let bar): bars.set(bar)
    case .prologHold(let job, let reason): bars.prologHolds[job] = reason
    case .size(let task, let size): sizes[task] = size
    }
  }

  /// Counts exclusive attempts. A negative number subtracts.
  mutating func addExclusive(
    _ count: Int,
    requesting resources: Resources,
    of job: JobNumber,
    in jobs: JobTable
  ) {
    let user = jobs[job].spec.user
    let role = jobs.queueRole(of: job)
    var sum = surcharges[user]?[role] ?? Surcharge()
    sum.nodeCount += count
    sum.requested += resources * count
    surcharges[user, default: [:]][role] = sum == Surcharge() ? nil : sum
    if surcharges[user]?.isEmpty == true { surcharges[user] = nil }
  }

  func heldTasks(among runs: [TaskRange]) -> [TaskRange] {
    operatorHolds.isEmpty ? [] : runs.subtracting(runs.subtracting(operatorHolds))
  }

  mutating func endHolds(of runs: [TaskRange]) {
    if !operatorHolds.isEmpty { operatorHolds = operatorHolds.subtracting(runs.distinct) }
  }

  /// The changes that restore the table, except its exclusive attempts.
  var snapshot: [LimitChange] {
    var changes = records.sorted { $0.key < $1.key }.map { LimitChange.user($0.value) }
    if !operatorHolds.isEmpty { changes.append(.operatorHold(operatorHolds)) }
    changes += bars.snapshot
    return changes + sizes.sorted { $0.key < $1.key }.map { LimitChange.size($0.key, $0.value) }
  }
}

extension ClusterState {
  mutating func restoreLimits(_ changes: [LimitChange]) {
    for attempt in active.values {
      countExclusive(1, of: attempt.template, in: attempt.job)
      countHeadroom(1, of: attempt.template, in: attempt.job)
    }
    for change in changes { apply(change) }
  }

  @inline(__always) mutating func countExclusive(_ count: Int, of template: TemplateNumber, in job: JobNumber)
  {
    guard holdings[template.index].isExclusive else { return }
    limits.addExclusive(
      count * templates[template.index].nodes,
      requesting: templates[template.index].resources,
      of: job,
      in: jobs
    )
  }

  /// The priority with which a task of a job competes against other users.
  func cappedPriority(_ priority: Int32, in job: JobNumber) -> Int32 {
    guard priority > limits.commonPriorityMax else { return priority }
    let cap = limits.limits(of: limits[jobs[job].spec.user]).priority ?? .max
    return min(priority, max(cap, Limits.priority.lowerBound))
  }

  /// The owner of a job, if that is disabled or has a limit for resources.
  func limitedUser(of job: JobNumber) -> UserNumber? {
    guard limits.hasQuotas else { return nil }
    let name = jobs[job].spec.user
    return limits.disabledUsers.contains(name) || limits.quota(of: name) != nil ? jobs.user(of: job) : nil
  }
}

extension Cluster {
  /// The most of each resource on any node.
  var largestNodeSize: Resources { nodes.sizes.reduce(Resources.zero) { $0.maximum($1) } }

  /// The resources that count towards a user's share and limit, without offers.
  func chargedUse(of user: UserNumber) -> ResourceSet {
    state.jobs.users[user].used + ResourceSet(surcharge(of: user))
  }

  /// The resources that a user's exclusive attempts take beyond their requests, in some roles.
  func surcharge(of user: UserNumber, inRoles isCounted: (String?) -> Bool = { _ in true }) -> Resources {
    guard !state.limits.surcharges.isEmpty else { return .zero }
    let name = state.jobs.users[user].name
    guard let surcharges = state.limits.surcharges[name] else { return .zero }
    var sum = Resources.zero
    for (role, surcharge) in surcharges where isCounted(role) {
      sum += largestNodeSize * surcharge.nodeCount - surcharge.requested
    }
    return sum
  }

  /// Calls `body` with the charged resources of each user's jobs in each role.
  func forEachChargedUse(_ body: (UserNumber, _ role: String, ResourceSet) -> Void) {
    state.jobs.users.forEachJobUse { user, use in
      body(user, use.role, use.used + ResourceSet(surcharge(of: user) { $0 == use.role }))
    }
  }

  /// The resources that a task of this template adds to its owner's account.
  func chargedAmounts(of template: TemplateNumber, in job: JobNumber) -> ResourceSet {
    var amounts = state.holdings[template.index].resources
    if state.holdings[template.index].isExclusive {
      amounts.standard = amounts.standard.maximum(largestNodeSize * state.templates[template.index].nodes)
    }
    return amounts
  }

  /// The nodes of an exclusive attempt that ends. `nil`: it counts with its request.
  func exclusiveSize(of task: TaskNumber, endingOn node: NodeNumber?) -> AttemptSize? {
    guard let active = state.active[task], state.holdings[active.template.index].isExclusive else {
      return nil
    }
    var growth = Resources.zero
    let members = state.gangs[task]?.nodes.map { ($0, state.registry[$0].rack) }
    for (number, rack) in members ?? [(active.hasStarted ? active.node : node ?? active.node, active.rack)] {
      let size = nodes.index(of: number, in: rack).map { nodes.rows[$0].total.standard } ?? largestNodeSize
      growth += (size - state.templates[active.template.index].resources).orZero
    }
    guard growth != .zero else { return nil }
    return AttemptSize(state.holdings[active.template.index].resources.standard + growth)
  }

  /// Whether a task can't start until an operator changes the settings of its user or its role.
  func exceedsLimit(_ task: TaskNumber, in job: JobNumber) -> Bool {
    let role = state.frameworks.role(named: state.role(ofJob: job))
    return !role.allows(.zero, and: limitedAmounts(of: task)) || isStuckAtLimit(task)
  }

  /// The resources that a task counts with in limits.
  func limitedAmounts(of task: TaskNumber) -> ResourceSet {
    chargedAmounts(of: task).grown(to: state.holdings[state.template(of: task).index].memoryMax)
  }
}
