import ReeveModel

/// The work that a request adds for one user.
struct AddedWork {
  /// The settings of new or changed tasks.
  var templates: [TaskTemplate] = []
  var pendingTasks = 0
  var storedBytes = 0
  /// The size of the finished jobs that run again.
  var reopenedBytes = 0
  /// The resources that running tasks get in addition.
  var growth = Resources.zero
}

// The one check of requests against the limits of their user.
extension MasterCore {
  /// Each live framework slows every allocation.
  private static let frameworksPerUserMax = 256
  /// A task can run during its grace period, so the part above this counts towards the longest time.
  private static let freeGrace = TimeSpan.seconds(30)

  func admit(_ request: AddedWork, of user: String) throws(Refusal) {
    guard !cluster.state.limits.records.isEmpty else { return }
    let record = cluster.state.limits[user]
    try record.checkRights(.login)
    let limits = cluster.state.limits.limits(of: record)
    let number = cluster.state.jobs.users[name: user]
    let pending = number.map { cluster.state.jobs.users[$0].pendingCount } ?? 0
    if request.pendingTasks > 0, let limit = limits.pendingTasks, pending + request.pendingTasks > limit {
      throw Refusal(
        limit: "max-pending",
        of: user,
        field: "tasks",
        "is limited to \(Amounts.count(Int(limit), "pending task")), has \(Amounts.count(pending)), "
          + "and requests \(Amounts.count(request.pendingTasks)) more",
        advice: request.pendingTasks > limit ? "request fewer tasks at a time" : "wait for tasks to start"
      )
    }
    try admit(bytes: request.storedBytes, reopening: request.reopenedBytes, of: user)
    for i in request.templates.indices { try check(request.templates[i], against: limits, of: user) }
    if request.growth != .zero, let number, let quota = limits.resources {
      let used = allocator.limitedUse(of: number, cluster, frameworks)
      if quota.count(of: ResourceSet(request.growth), usage: used) == 0 {
        throw Refusal(
          limit: "limit",
          of: user,
          field: "",
          "is limited to \(quota.words), uses \(quota.words(of: used)), "
            + "and requests \(quota.words(of: ResourceSet(request.growth))) more",
          advice: "wait for tasks to end"
        )
      }
    }
  }

  /// Admits more tasks in a role. An operator may have withdrawn it since their job began.
  private func admit(role: String, of user: String, isFramework: Bool) throws(Refusal) {
    if let refusal = RoleAccess(of: user, in: cluster.state).refusal(of: role, isFramework: isFramework) {
      throw refusal
    }
  }

  private func check(_ template: TaskTemplate, against limits: UserLimits, of user: String) throws(Refusal) {
    if let longest = limits.longestMicros, template.timeLimit?.microseconds ?? .max > longest {
      let time = template.timeLimit.map { Quantity.text($0) } ?? "unlimited time"
      throw Refusal(
        limit: "max-time",
        of: user,
        field: "time",
        "is limited to \(Quantity.text(TimeSpan(microseconds: longest))) per task, but a task requests \(time)",
        advice: "set a shorter --time"
      )
    }
    // The warning before the last checkpoint also lets a task run beyond its time.
    let warning = template.checkpoint?.warning?.before ?? .zero
    if let longest = limits.longestMicros, let time = template.timeLimit,
      (template.grace + warning).microseconds - Self.freeGrace.microseconds > longest - time.microseconds
    {
      throw Refusal(
        limit: "max-time",
        of: user,
        field: "grace",
        "is limited to \(Quantity.text(TimeSpan(microseconds: longest))) per task, "
          + "but a task requests \(Quantity.text(time)) and a grace period of \(Quantity.text(template.grace))"
          + (warning == .zero ? "" : " after a warning of \(Quantity.text(warning))"),
        advice: "set a shorter --time or "
          + (warning == .zero ? "--grace \(Quantity.text(Self.freeGrace))" : "--checkpoint-warn")
      )
    }
    guard let quota = limits.resources else { return }
    if limits.limitsMemory, !template.isMemoryLimited {
      throw Refusal(
        limit: "limit",
        of: user,
        field: "memory",
        "is limited to \(quota.words), but a task requests unlimited memory",
        advice: "set --memory above 0"
      )
    }
    var amounts = template.shape.amounts
    amounts.standard.memory = template.memoryMax ?? amounts.standard.memory
    if template.placement.isExclusive {
      amounts.standard = amounts.standard.maximum(cluster.largestNodeSize * template.nodes)
    }
    if quota.count(of: amounts, usage: .zero) == 0 {
      let subject = template.placement.isExclusive ? "an exclusive task counts as" : "one task requests"
      throw Refusal(
        limit: "limit",
        of: user,
        field: "tasks",
        "is limited to \(quota.words), but \(subject) \(quota.words(of: amounts))",
        advice: "request less"
      )
    }
  }

  /// Admits a job, an addition, or with `role` the tasks of an accept. These start at once.
  func admit(_ spec: JobSpec, role: String? = nil) throws(Refusal) {
    try admit(role: role ?? spec.role, of: spec.user, isFramework: role != nil)
    guard !cluster.state.limits.records.isEmpty else { return }
    var request = AddedWork(templates: spec.templates)
    if role == nil { request.pendingTasks = spec.files.reused.runs.reduce(spec.count) { $0 - Int($1.count) } }
    request.pendingTasks -= cluster.state.pendingCount(replacedBy: spec)
    try admit(request, of: spec.user)
    try admit(bytes: spec.submittedBytes, of: spec.user)
  }

  /// Admits a new framework, or another role of a known one.
  func admit(_ info: FrameworkInfo, replacing known: FrameworkNumber?) throws(Refusal) {
    let table = cluster.state.frameworks
    guard known.map({ table[$0].info.role }) != info.role else { return }
    try admit(AddedWork(storedBytes: known == nil ? JobSpec(id: info.id).storedBytes : 0), of: info.user)
    try admit(role: info.role, of: info.user, isFramework: true)
    if let known, table[known].used != .zero,
      !table.role(named: info.role).allows(
        frameworks.limitedUse(ofRole: info.role, in: cluster),
        and: table[known].used
      )
    {
      throw Refusal(
        .conflict,
        field: "role",
        "the framework's tasks would exceed the limit of role \(info.role.quoted)",
        hint: "keep the role \(table[known].info.role.quoted) until they have ended"
      )
    }
    if known == nil, cluster.state.limits[info.user].isOrdinary,
      table.live.count(where: { table[$0].info.user == info.user }) >= Self.frameworksPerUserMax
    {
      throw Refusal(
        .denied,
        field: "framework",
        "user \(info.user.quoted) has reached the limit of \(Self.frameworksPerUserMax) frameworks",
        hint: "end some with `reeve frameworks remove`"
      )
    }
  }

  /// Admits a retry or a resize for each owner.
  /// - Parameters:
  ///   - resized: the tasks that get the change.
  ///   - change: the new resources.
  ///   - reopened: the ended tasks that become pending.
  /// - Throws: the first limit that is exceeded.
  func admit(
    _ resized: [TaskRange],
    by change: ResourceChange,
    reopening reopened: [TaskRange] = []
  ) throws(Refusal) {
    let jobs = cluster.state.jobs
    let reopenedByJob = jobs.taskIndices(of: reopened.distinct)
    for (job, _) in reopenedByJob where jobs[job].framework == .batch {
      try admit(role: cluster.state.role(ofJob: job), of: jobs[job].spec.user, isFramework: false)
    }
    guard !cluster.state.limits.records.isEmpty else { return }
    var requests: [String: AddedWork] = [:]
    for (tasks, change) in [(resized, change), (reopened.subtracting(resized), ResourceChange())] {
      var seen: Set<TemplateNumber> = []
      for (job, _, number) in cluster.state.pieces(of: tasks) where seen.insert(number).inserted {
        var template = cluster.state.templates[number.index].resized(by: change)
        if !reopened.isEmpty, template.timeLimit == nil {
          template.timeLimit = cluster.state.limits.defaultTime(of: jobs[job].spec.user)
        }
        if change.memory == nil, !reopened.isEmpty {
          template.limitMemory(to: cluster.state.limits.defaultMemory(of: jobs[job].spec.user))
        }
        requests[jobs[job].spec.user, default: AddedWork()].templates.append(template)
        if !change.isEmpty, cluster.state.resizedTemplates.numbers[change]?[number] == nil {
          requests[jobs[job].spec.user]?.storedBytes += template.resizedBytes
        }
      }
    }
    var seenJobs: Set<JobNumber> = []
    for (job, ranges) in reopenedByJob {
      let spec = jobs[job].spec
      let head = jobs[job].head
      requests[spec.user]?.pendingTasks += ranges.reduce(0) { $0 + $1.count }
      let reopenedJob = jobs.isOver(head) ? head : job
      if jobs.isOver(reopenedJob), seenJobs.insert(reopenedJob).inserted {
        requests[spec.user]?.reopenedBytes += jobs.storedBytes(of: reopenedJob)
      }
    }
    for (user, request) in requests.sorted(by: { $0.key < $1.key }) { try admit(request, of: user) }
  }

  /// Checks the command of a user for the user's own tasks. Operators may exceed these limits of others.
  func admit(_ command: OperatorCommand, of selected: [TaskRange], by user: String) throws(Refusal) {
    let owned = selected.filter { owner(of: $0) == user }
    guard !owned.isEmpty else { return }
    try admit(AddedWork(), of: user)
    if case .resize(let change) = command, change.time != nil {
      try admit(runs(owned) { state, _ in state.hasAttempt }, by: ResourceChange(time: change.time))
    }
    // Nodes resize running tasks one by one, so the limit could stop the command halfway.
    if case .resize(let change) = command, owned.taskCount > 1 {
      try admit(AddedWork(growth: addedResources(of: owned, by: change)), of: user)
    }
    if command == .release, cluster.state.limits[user].isOrdinary,
      let held = cluster.state.limits.heldTasks(among: runs(owned, where: { _, isHeld in isHeld })).first
    {
      throw Refusal(
        .denied,
        field: "job",
        "an operator holds task \(cluster.state.fullName(of: held.first))",
        hint: "ask an operator to release it"
      )
    }
  }

  /// The resources that a change adds to running tasks.
  private func addedResources(of selected: [TaskRange], by change: ResourceChange) -> Resources {
    let largest = cluster.largestNodeSize
    let running = runs(selected) { state, _ in state == .running }
    var sum = Resources.zero
    for task in running.tasks {
      guard let active = cluster.state.active[task],
        !cluster.state.holdings[active.template.index].isExclusive
      else { continue }
      let current = cluster.state.resources(of: task, active).standard
      sum += cluster.state.growth(of: task, active, to: change.applied(to: current).minimum(largest))
    }
    return sum
  }

  func owner(of run: TaskRange) -> String {
    cluster.state.jobs[cluster.state.jobs.job(of: run.first)].spec.user
  }
}

extension Refusal {
  init(limit option: String, of user: String, field: String, _ problem: String, advice: String) {
    self.init(
      .denied,
      field: field,
      "user \(user.quoted) \(problem)",
      hint: "\(advice), or ask an operator to run `reeve users set \(user.shellWord) --\(option)`"
    )
  }
}
