import ReeveModel

// Changes of users' settings, and the requests that runtimes have admitted here.
extension MasterCore {
  mutating func set(_ change: UserChange, at now: Now, into effects: inout [MasterEffect]) throws(Refusal)
    -> Int
  {
    for role in change.limits.roles ?? [] where role != UserLimits.anyRole {
      guard cluster.state.frameworks.hasRole(role) else { throw .unknownRole(role, field: "limits.roles") }
    }
    let record = try cluster.state.limits.record(after: change)
    if let time = change.limits.defaultMicros, time != .max,
      let longest = cluster.state.limits.limits(of: record).longestMicros, time > longest
    {
      throw Refusal(
        .invalid,
        field: "limits.default_time_limit",
        "the default time is above the longest time of \(Quantity.text(TimeSpan(microseconds: longest)))",
        hint: "lower the default time, or raise the longest time"
      )
    }
    if let memory = change.limits.defaultMemory, memory != .max,
      let total = cluster.state.limits.limits(of: record).resources?.standard.memory, memory > total
    {
      throw Refusal(
        .invalid,
        field: "limits.default_memory_bytes",
        "the default memory of \(Quantity.text(bytes: memory)) is above the limit of \(Quantity.text(bytes: total))",
        hint: "lower the default memory, or raise the limit"
      )
    }
    update(record, at: now, into: &effects)
    return 0
  }

  /// Commits a record, and applies it to the offers and tasks that exist.
  private mutating func update(_ record: UserRecord, at now: Now, into effects: inout [MasterEffect]) {
    let old = cluster.state.limits[record.name]
    guard record != old else { return }
    commit(.limitChanged(.user(record)), into: &effects)
    guard
      record.limits != old.limits || record.isDisabled != old.isDisabled
        || record.isOrdinary != old.isOrdinary
    else { return }
    suspendOffersInWithdrawnRoles(into: &effects)
    let isDefault = record.name == UserRecord.defaultName
    for number in cluster.state.frameworks.live where number != .batch {
      guard
        allocator.countWithinLimit(
          of: .zero,
          in: cluster.state.frameworks[number].job,
          cluster,
          queue,
          frameworks
        )
          == 0
      else { continue }
      rescind(allocator.offerIDs { $0.framework == number }, for: .beyondLimit, into: &effects)
      allocator.dropReservations(&cluster, &frameworks) { $0.framework == number }
    }
    guard isDefault || cluster.state.hasUnfinishedTasks(record.name) else { return }
    limitUnfinishedTasks(into: &effects)
    rebuildQueue(at: now)
    cluster.recallAll()
    let attempts = cluster.state.active.filter {
      isDefault || cluster.state.jobs[$0.value.job].spec.user == record.name
    }
    for (task, active) in attempts.sorted(by: { $0.key < $1.key }) {
      sendKnownAttempts(task, active, to: active.rack)
    }
  }

  /// Notes the login with which a user submits work.
  mutating func noteLevel(of caller: Caller, at now: Now, into effects: inout [MasterEffect]) {
    guard caller.access != .operator || !cluster.state.limits.records.isEmpty else { return }
    update(cluster.state.userRecord(afterSubmissionBy: caller), at: now, into: &effects)
  }

  /// Notes that an operator has created or revoked a token.
  mutating func noteToken(
    _ token: CredentialRecord,
    by actor: String,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    guard let record = cluster.state.userRecord(afterChangeOf: token, by: actor, at: now.wall) else { return }
    update(record, at: now, into: &effects)
  }

  func admitLogin(of task: TaskNumber, at now: Now) throws(Refusal) {
    try cluster.state.credentials.tokenHistory.admitLogin(of: task)
    if let job = cluster.state.jobs.number(of: task) { try cluster.state.checkRights(of: job, at: now) }
  }

  mutating func admit(_ archive: UploadedArchive, of user: String, at now: WallTime) throws(Refusal) {
    let bytes = usage.uploads.addedBytes(of: archive, by: user, at: now)
    try cluster.state.limits[user].checkRights(.login)
    let earlier = usage.uploads.bytes(of: user, at: now)
    let limit = cluster.state.limits.uploadBytesMax(of: user)
    guard bytes == 0 || earlier + bytes <= limit else {
      throw Refusal(
        limit: "max-stored",
        of: user,
        field: "",
        "is limited to \(Amounts.size(limit)) of uploads in an hour, has \(Amounts.size(Int64(earlier))), "
          + "and requests \(Amounts.size(Int64(bytes))) more",
        advice: "try again later"
      )
    }
    usage.uploads.add(archive, by: user, at: now)
  }

  /// Journals the resources that an attempt has from now on. Its growth must pass the same checks as a launch.
  mutating func admitResize(
    of task: TaskNumber,
    _ active: ActiveTask,
    to resources: Resources,
    at now: Now,
    into effects: inout [MasterEffect]
  ) throws(Refusal) {
    let request = state.templates[active.template.index].resources
    let current = state.limits.sizes[task] ?? AttemptSize(request, since: now.wall)
    guard resources != current.resources else { return }
    if state.isActiveGang(task) { throw Refusal(resizingGang: "the task") }
    // An exclusive attempt already counts as its whole node.
    guard !state.holdings[active.template.index].isExclusive else { return }
    let growth = state.growth(of: task, active, to: resources)
    if growth != .zero {
      try admit(AddedWork(growth: growth), of: state.owner(of: active.job))
      let kept = allocator.keptAmounts(ofRole: state.role(ofJob: active.job), queue)
      try frameworks.checkRoleLimit(of: active.job, adding: ResourceSet(growth), kept: kept, in: cluster)
      try allocator.checkClaims(against: growth, of: task, active, cluster)
    }
    let size = current.replaced(by: resources, at: now.wall, request: request)
    commit(.limitChanged(.size(task, size)), into: &effects)
  }

  /// Journals the rest of the node as a part of an exclusive attempt that ends. The ledger knows no node sizes.
  mutating func chargeExclusiveNodes(
    of task: TaskNumber,
    on node: NodeNumber?,
    into effects: inout [MasterEffect]
  ) {
    guard let size = cluster.exclusiveSize(of: task, endingOn: node) else { return }
    commit(.limitChanged(.size(task, size)), into: &effects)
  }

  /// Keeps the owners from releasing the tasks that another user holds. Only an operator can be that user.
  mutating func protectHolds(of selected: [TaskRange], by user: String, into effects: inout [MasterEffect]) {
    guard !user.isEmpty else { return }
    let held = runs(selected.filter { owner(of: $0) != user }) { _, isHeld in isHeld }
    let added = held.subtracting(cluster.state.limits.operatorHolds)
    if !added.isEmpty { commit(.limitChanged(.operatorHold(added)), into: &effects) }
  }

  /// The views of one user. `nil`: of the users with attempts, ready tasks or own settings.
  func userViews(named name: String?, at now: Now) -> [UserView] {
    let table = cluster.state.limits
    let active = allocation.competingUsers(CurrentUse(allocation), allocation.fairDivision())
    let configured = table.records.values.filter { $0.isDisabled || $0.limits != UserLimits() }.map(\.name)
    let listed = Set(active.keys).union(configured).subtracting([UserRecord.defaultName]).sorted()
    return (name.map { [$0] } ?? listed).map { name in
      var view = active[name] ?? UserView(name: name, used: .zero, now: SharePair())
      var record = table[name]
      if let user = cluster.state.jobs.users[name: name] {
        view.pendingTasks = cluster.state.jobs.users[user].pendingCount
        view.history = usage.history(ofUser: name, at: now.boot)
      } else {
        record.isOrdinary = true
      }
      view.limits = table.limits(of: record)
      view.isDisabled = record.isDisabled
      view.storedBytes = storedBytes(of: name).total
      return view
    }
  }
}
