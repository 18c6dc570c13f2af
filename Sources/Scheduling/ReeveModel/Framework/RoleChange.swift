/// New settings of a role. `nil`: unchanged.
package struct RoleChange: Hashable, Sendable {
  package var name: String
  package var weight: Double?
  package var guarantee: Quota?
  package var limit: Quota?

  package enum Quota: Hashable, Sendable {
    case none
    case amounts(Resources, custom: [String: Int64] = [:])

    /// The argument for `ResourceQuota.changed(by:)`.
    package var change: ResourceQuota {
      if case .amounts(let amounts, let custom) = self {
        ResourceQuota(amounts, custom: custom)
      } else {
        .unlimited
      }
    }
  }

  package init(name: String, weight: Double? = nil, guarantee: Quota? = nil, limit: Quota? = nil) {
    self.name = name
    self.weight = weight
    self.guarantee = guarantee
    self.limit = limit
  }

  package func applied(to role: Role) -> Role {
    var role = role
    if let weight { role.weight = weight }
    if let guarantee {
      let quota = (role.guarantee ?? .unlimited).changed(by: guarantee.change)
      role.guarantee = quota == .unlimited ? nil : quota
    }
    if let limit { role.limit = role.limit.changed(by: limit.change) }
    return role
  }

  /// Rejects settings that are invalid on any cluster.
  package func validate() throws(Refusal) {
    try TaskName.validate(name, of: "role", field: "role")
    if let weight, !Self.weights.contains(weight) {
      throw Refusal(
        .invalid,
        field: "weight",
        "weight \(weight) is out of range",
        hint: "use 0.000001 to 1000000; weight 2 gets twice the share of weight 1"
      )
    }
    for (field, quota) in [("guarantee", guarantee), ("limit", limit)] {
      guard case .amounts(let amounts, let custom)? = quota else { continue }
      try quota?.change.validateNames(field: field)
      for amount in [amounts.cpuMillis, amounts.memory, amounts.disk] + custom.values.sorted()
      where amount != .max && amount != ResourceQuota.removal && !Limits.amounts.contains(amount) {
        throw Refusal(
          .invalid,
          field: field,
          "\(field): \(amount) is out of range",
          hint: "use 0 to \(Limits.amounts.upperBound), or `none`"
        )
      }
    }
    if weight == nil, guarantee == nil, limit == nil {
      throw Refusal(
        .invalid,
        field: "role",
        "no setting given for role \(name.quoted)",
        hint: "set its weight, guarantee or limit"
      )
    }
  }

  /// Valid weights. Beyond them, rounding errors would distort the shares of other roles.
  package static let weights = 0.000_001...1_000_000
}

extension RoleChange.Quota {
  /// Parses `none`, or amounts such as `cpus=64,memory=256GiB,gpu=none`.
  package init(parsing text: String, field: String) throws(Refusal) {
    if text == "none" {
      self = .none
      return
    }
    var named: [String: Int64] = [:]
    for part in text.split(separator: ",", omittingEmptySubsequences: false) {
      let pair = part.split(separator: "=", maxSplits: 1).map(String.init)
      guard pair.count == 2 else { throw Self.notAmounts(text, field) }
      let name = ["cpu": "cpus", "gpus": CustomResourceAmount.gpuName][pair[0]] ?? pair[0]
      guard named[name] == nil else {
        throw Refusal(.duplicate, field: field, "\(text.quoted) names \(name) twice", hint: "name it once")
      }
      switch name {
      case _ where pair[1] == "none": named[name] = ResourceQuota.removal
      case _ where pair[1].hasPrefix("-"): throw Self.notAmounts(text, field)
      case "cpus": named[name] = try Quantity.cpuMillis(pair[1], field: "\(field).cpus")
      case "memory", "disk": named[name] = try Quantity.bytes(pair[1], field: "\(field).\(name)")
      default: named[name] = try Quantity.unitMillis(pair[1], of: name, field: "\(field).\(name)")
      }
    }
    let standard = ["cpus", "memory", "disk"].map { named.removeValue(forKey: $0) ?? .max }
    self = .amounts(Resources(cpuMillis: standard[0], memory: standard[1], disk: standard[2]), custom: named)
  }

  private static func notAmounts(_ text: String, _ field: String) -> Refusal {
    Refusal(
      .invalid,
      field: field,
      "invalid resource list \(text.quoted)",
      hint: "use a list such as \"cpus=64,memory=256GiB,gpu=4\", or \"none\""
    )
  }
}
