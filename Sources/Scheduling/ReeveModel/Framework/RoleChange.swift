/// New settings of a role. `nil`: unchanged.
package struct RoleChange: Hashable, Sendable {
  package var name: String
  package var weight: Double?
  package var guarantee: Quota?
  package var limit: Quota?

  package enum Quota: Hashable, Sendable {
    case none
    /// The parts of a `ResourceQuota`.
    case amounts(Resources, custom: [String: Int64] = [:])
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
    switch guarantee {
    case .amounts(let amounts, let custom)?: role.guarantee = ResourceQuota(amounts, custom: custom)
    case Quota.none?: role.guarantee = nil
    case nil: break
    }
    switch limit {
    case .amounts(let amounts, let custom)?: role.limit = ResourceQuota(amounts, custom: custom)
    case Quota.none?: role.limit = .unlimited
    case nil: break
    }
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
      try custom.keys.sorted().map { CustomResourceAmount($0, 1) }.validate(field: field)
      for amount in [amounts.cpuMillis, amounts.memory, amounts.disk] + custom.values.sorted()
      where amount != .max && !Limits.amounts.contains(amount) {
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
  /// Parses `none`, or amounts such as `cpus=64,memory=256GiB,gpu=4`.
  package init(parsing text: String, field: String) throws(Refusal) {
    if text == "none" {
      self = .none
      return
    }
    var amounts = Resources.unlimited
    var custom: [String: Int64] = [:]
    for part in text.split(separator: ",", omittingEmptySubsequences: false) {
      let pair = part.split(separator: "=", maxSplits: 1).map(String.init)
      guard pair.count == 2 else { throw Self.notAmounts(text, field) }
      switch pair[0] {
      case "cpus": amounts.cpuMillis = try Quantity.cpuMillis(pair[1], field: "\(field).cpus")
      case "memory": amounts.memory = try Quantity.bytes(pair[1], field: "\(field).memory")
      case "disk": amounts.disk = try Quantity.bytes(pair[1], field: "\(field).disk")
      // The option of tasks is `--gpus`. A limit with that name would have no effect on them.
      case "gpus": throw Self.notAmounts(text, field)
      case let name: custom[name] = try Quantity.unitMillis(pair[1], of: name, field: "\(field).\(name)")
      }
    }
    self = .amounts(amounts, custom: custom)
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
