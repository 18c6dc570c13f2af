package import ReeveModel

extension Reeve_V1_Role {
  package init(_ role: Role) {
    self.init()
    name = role.name
    weight = role.weight
    if let guarantee = role.guarantee { self.guarantee = Reeve_V1_ResourceSet(quota: guarantee) }
    if role.limit != .unlimited { limit = Reeve_V1_ResourceSet(quota: role.limit) }
  }
}

extension Role {
  package init(wire: Reeve_V1_Role) throws(WireError) {
    guard RoleChange.weights.contains(wire.weight) || OwnRecords.areRead else {
      throw WireError("weight", "\(wire.weight) is not between \(RoleChange.weights)")
    }
    self.init(
      name: wire.name,
      weight: min(max(wire.weight, RoleChange.weights.lowerBound), RoleChange.weights.upperBound),
      guarantee: wire.hasGuarantee ? try ResourceQuota("guarantee", quota: wire.guarantee) : nil,
      limit: wire.hasLimit ? try ResourceQuota("limit", quota: wire.limit) : .unlimited
    )
  }
}

/// Encodes a quota. -1: the resource has no quota.
extension Reeve_V1_ResourceSet {
  fileprivate init(quota: ResourceQuota) {
    func named(_ amount: Int64) -> Int64 { amount == .max ? -1 : amount }
    self.init()
    cpuMillis = named(quota.standard.cpuMillis)
    memory = named(quota.standard.memory)
    disk = named(quota.standard.disk)
    custom = quota.sortedCustom.map(Reeve_V1_CustomSum.init)
  }

  init(_ set: ResourceSet) {
    self.init(quota: ResourceQuota(set.standard.clamped))
    custom = set.custom.map(Reeve_V1_CustomSum.init)
  }
}

extension Reeve_V1_CustomSum {
  fileprivate init(_ sum: ResourceSet.CustomSum) {
    self.init()
    (name, millis) = (sum.name, sum.millis.clamped(to: Limits.amounts))
  }
}

extension ResourceSet {
  init(_ field: String, wire: Reeve_V1_ResourceSet) throws(WireError) {
    self = try ResourceQuota(field, quota: wire).finite
  }
}

extension ResourceQuota {
  fileprivate init(_ field: String, quota wire: Reeve_V1_ResourceSet) throws(WireError) {
    func named(_ name: String, _ amount: Int64) throws(WireError) -> Int64 {
      amount == -1 ? .max : try check("\(field).\(name)", amount, in: Limits.amounts)
    }
    let standard = Resources(
      cpuMillis: try named("cpu_millis", wire.cpuMillis),
      memory: try named("memory", wire.memory),
      disk: try named("disk", wire.disk)
    )
    self.init(standard)
    for sum in wire.custom {
      guard custom[sum.name] == nil else {
        throw WireError("\(field).custom", "found \(sum.name.quoted) twice")
      }
      custom[sum.name] = try check("\(field).custom.millis", sum.millis, in: Limits.amounts)
    }
  }
}

extension Reeve_V1_RoleOrder {
  package init(_ change: RoleChange) {
    self.init()
    name = change.name
    weight = change.weight ?? 0
    if let quota = change.guarantee { guarantee = Reeve_V1_Quota(quota) }
    if let quota = change.limit { limit = Reeve_V1_Quota(quota) }
  }
}

extension RoleChange {
  package init(wire: Reeve_V1_RoleOrder) throws(WireError) {
    self.init(
      name: wire.name,
      weight: wire.weight == 0 ? nil : wire.weight,
      guarantee: wire.hasGuarantee ? try Quota("guarantee", wire: wire.guarantee) : nil,
      limit: wire.hasLimit ? try Quota("limit", wire: wire.limit) : nil
    )
  }
}

extension Reeve_V1_Quota {
  fileprivate init(_ quota: RoleChange.Quota) {
    self.init()
    if case .amounts(let amounts, let custom) = quota {
      self.amounts = Reeve_V1_ResourceSet(quota: ResourceQuota(amounts, custom: custom))
    }
  }
}

extension RoleChange.Quota {
  fileprivate init(_ field: String, wire: Reeve_V1_Quota) throws(WireError) {
    let quota = try ResourceQuota(field, quota: wire.amounts)
    self = wire.hasAmounts ? .amounts(quota.standard, custom: quota.custom) : .none
  }
}
