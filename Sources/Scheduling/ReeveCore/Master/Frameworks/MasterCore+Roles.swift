import ReeveModel

// Commands of operators for roles and frameworks.
extension MasterCore {
  mutating func set(_ change: RoleChange, into effects: inout [MasterEffect]) throws(Refusal) -> Int {
    let role = change.applied(to: cluster.state.frameworks.role(named: change.name))
    try check(role)
    commit(.roleSet(role), into: &effects)
    rescindBeyondLimit(of: role, into: &effects)
    suspendOffersInWithdrawnRoles(into: &effects)
    return 0
  }

  /// Stops the offers to frameworks whose users can't use their role, and resumes those to the others.
  mutating func suspendOffersInWithdrawnRoles(into effects: inout [MasterEffect]) {
    for number in cluster.state.frameworks.live where number != .batch {
      frameworks[number].lacksRole = cluster.state.roleRefusal(of: number) != nil
      guard frameworks[number].lacksRole else { continue }
      rescind(allocator.offerIDs { $0.framework == number }, for: .beyondLimit, into: &effects)
      allocator.dropReservations(&cluster, &frameworks) { $0.framework == number && $0.key != nil }
    }
  }

  /// Rescinds offers beyond a lowered limit, the newest first.
  private mutating func rescindBeyondLimit(of role: Role, into effects: inout [MasterEffect]) {
    var ids = allocator.offerIDs { cluster.state.frameworks[$0.framework].info.role == role.name }.sorted()
    while Self.amounts(frameworks.limitedUse(ofRole: role.name, in: cluster), role.limit)
      .contains(where: { $0.1 > $0.2 }),
      let newest = ids.popLast()
    {
      rescind([newest], for: .beyondLimit, into: &effects)
    }
  }

  /// Refuses guarantees that exceed the cluster, and a limit below the role's guarantee.
  private func check(_ role: Role) throws(Refusal) {
    try role.limit.validateNames(field: "limit")
    guard let guarantee = role.guarantee else { return }
    try guarantee.validateNames(field: "guarantee")
    for (name, minimum, maximum) in Self.amounts(guarantee.finite, role.limit) where minimum > maximum {
      throw Refusal(
        .invalid,
        field: "guarantee",
        "the \(name) guarantee of role \(role.name.quoted) is above its limit",
        hint: "raise the limit, or lower the guarantee"
      )
    }
    let total = cluster.total
    guard total != .zero else { return }
    let otherGuarantees = cluster.state.frameworks.roles.values.filter { $0.name != role.name }.compactMap(
      \.guarantee
    )
    let totalGuarantee = (otherGuarantees + [guarantee]).reduce(ResourceSet.zero) { $0 + $1.finite }
    let custom = guarantee.custom.keys.reduce(into: [String: Int64]()) { $0[$1] = total[$1] }
    for (name, guaranteed, available) in Self.amounts(
      totalGuarantee,
      ResourceQuota(total.standard, custom: custom)
    )
    where guaranteed > available {
      throw Refusal(
        .invalid,
        field: "guarantee",
        "not enough \(name) for all guarantees: they add up to \(totalGuarantee.words), but the cluster has "
          + "\(total.words)",
        hint: suggestion(for: name, among: available == 0 ? total.custom.map(\.name) : [])
          ?? "lower a guarantee"
      )
    }
  }

  private static func amounts(_ set: ResourceSet, _ quota: ResourceQuota) -> [(name: String, Int64, Int64)] {
    let a = set.standard
    let b = quota.standard
    return [("cpus", a.cpuMillis, b.cpuMillis), ("memory", a.memory, b.memory), ("disk", a.disk, b.disk)]
      + quota.sortedCustom.map { ($0.name, set[$0.name], $0.millis) }
  }

  mutating func forgetRole(_ name: String, into effects: inout [MasterEffect]) throws(Refusal) -> Int {
    guard cluster.state.frameworks.roles[name] != nil else {
      throw Refusal(
        .notFound,
        field: "role",
        "role \(name.quoted) has no settings",
        hint: "list all roles with `reeve roles`"
      )
    }
    if name != Role.batchName { try cluster.state.checkUnused(role: name) }
    commit(.roleForgotten(name), into: &effects)
    suspendOffersInWithdrawnRoles(into: &effects)
    return 0
  }

  /// Removes a framework and cancels its tasks.
  /// - Returns: the number of tasks that hadn't ended.
  mutating func removeFramework(
    _ id: JobID,
    at now: Now,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> Int {
    guard let number = cluster.state.frameworks[id], !cluster.state.frameworks[number].isRemoved else {
      if id == FrameworkInfo.batchID {
        throw Refusal(
          .conflict,
          field: "framework",
          "\"\(id)\" is the cluster's own queue and can't be removed",
          hint: "cancel its jobs instead"
        )
      }
      throw Refusal(
        .notFound,
        field: "framework",
        "framework \(id.text.quoted) not found",
        hint: "list all frameworks with `reeve frameworks`"
      )
    }
    let count = cluster.state.jobs.counts(of: cluster.state.frameworks[number].job).unfinished
    dismiss(number, "was removed by an operator", at: now, into: &effects)
    return count
  }

  /// Ends a framework as cancelled, and tells it the cause.
  mutating func dismiss(
    _ number: FrameworkNumber,
    _ cause: String,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    let session = frameworks[number].session
    let id = cluster.state.frameworks[number].info.id
    remove(number, as: .cancelled, at: now, into: &effects)
    guard let session else { return }
    effects.append(
      .refuseFramework(session, Refusal(.conflict, field: "framework", "framework \"\(id)\" \(cause)"))
    )
  }
}
