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
  init(quota: ResourceQuota) {
    func named(_ amount: Int64) -> Int64 { amount == .max ? -1 : amount }
    self.init()
    cpuMillis = named(quota.standard.cpuMillis)
    memory = named(quota.standard.memory)
    disk = named(quota.standard.disk)
    custom = quota.sortedCustom.map(Reeve_V1_CustomSum.init)
  }
}

extension Reeve_V1_CustomSum {
  fileprivate init(_ sum: ResourceSet.CustomSum) {
    self.init()
    name = sum.name
    millis = sum.millis.clamped(to: Limits.amounts)
  }
}

extension ResourceQuota {
  init(_ field: String, quota wire: Reeve_V1_ResourceSet) throws(WireError) {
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
