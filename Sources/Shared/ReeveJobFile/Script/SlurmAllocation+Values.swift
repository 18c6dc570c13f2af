import ReeveModel

// Values of options that describe nodes and resources.
extension SlurmArgument {
  /// The largest number of processes, and of CPUs or GPUs for each. Products of three stay in range.
  static let countMax: Int64 = 1_000_000

  static func wholeNumber(_ text: some StringProtocol) -> Int64? {
    text.utf8.allSatisfy { (0x30...0x39).contains($0) } ? Int64(text) : nil
  }

  /// Reads a whole number from 1.
  func count() throws(Refusal) -> Int64 {
    guard let count = Self.wholeNumber(value), (1...Self.countMax).contains(count) else {
      throw refusal("\(value.quoted) is out of range", hint: "use a whole number from 1 to \(Self.countMax)")
    }
    return count
  }

  /// Reads the possible numbers of nodes, from `2` or `2-4`. In `2-8:2`, only the smallest counts.
  func nodes() throws(Refusal) -> ClosedRange<Int64> {
    let ends = value.prefix { $0 != ":" }.split(
      separator: "-",
      maxSplits: 1,
      omittingEmptySubsequences: false
    )
    guard let least = Self.wholeNumber(ends[0]), let most = Self.wholeNumber(ends[ends.count - 1]),
      least > 0, least <= most
    else { throw refusal("invalid number of nodes \(value.quoted)", hint: "use a form such as 2 or 2-4") }
    return least...(value.contains(":") ? least : most)
  }

  /// Reads a size and converts it to bytes. Without a unit, it is in MiB.
  func memory() throws(Refusal) -> Int64 {
    let digits = value.prefix { $0.isASCII && $0.isNumber }
    let scale: Int64? =
      switch value.dropFirst(digits.count).lowercased() {
      case "k", "kb": 1 << 10
      case "", "m", "mb": 1 << 20
      case "g", "gb": 1 << 30
      case "t", "tb": 1 << 40
      default: nil
      }
    guard let scale, let amount = Self.wholeNumber(digits), !digits.isEmpty else {
      throw refusal("invalid size \(value.quoted)", hint: "use a form such as 512M or 4G")
    }
    let (bytes, overflow) = amount.multipliedReportingOverflow(by: scale)
    guard !overflow, bytes <= Limits.bytes else { throw refusal("size \(value.quoted) is more than 1EiB") }
    // Slurm counts whole MiB.
    return ((bytes + (1 << 20) - 1) >> 20) << 20
  }

  /// Reads resources such as `gpu:2`, `gpu:a100:1,nvme:100` or `gres/gpu:2`.
  func genericResources() throws(Refusal) -> NodeDemand {
    var demand = NodeDemand()
    for part in value.split(separator: ",") where part != "none" {
      let parts = (part.hasPrefix("gres/") ? part.dropFirst(5) : part).split(separator: ":", maxSplits: 1)
      try add(parts.dropFirst().first ?? "1", of: String(parts.first ?? ""), to: &demand)
    }
    return demand
  }

  /// Reads a number of GPUs such as `2` or `a100:2`.
  func gpus() throws(Refusal) -> NodeDemand {
    var demand = NodeDemand()
    for part in value.split(separator: ",") { try add(part, of: "gpu", to: &demand) }
    guard !value.isEmpty else {
      throw refusal("the number is missing", hint: "add a number, such as 2")
    }
    return demand
  }

  /// Reads licences such as `matlab` or `matlab:2,ansys@server`. The server is ignored.
  ///
  /// They are custom resources of nodes. As each node has its own part of them, no more than all are in use.
  func licenses() throws(Refusal) -> NodeDemand {
    guard !value.contains("|") else {
      throw refusal("alternative licences in \(value.quoted) aren't supported", hint: "name one licence")
    }
    var demand = NodeDemand()
    for part in value.split(separator: ",") {
      let parts = part.split(separator: ":", maxSplits: 1)
      let name = part.prefix { $0 != "@" && $0 != ":" }
      try add(parts.dropFirst().first ?? "1", of: String(name), to: &demand)
    }
    return demand
  }

  /// Adds a resource, whose amount is `2`, `a100` or `a100:2`. The type becomes a constraint.
  private func add(_ amount: Substring, of name: String, to demand: inout NodeDemand) throws(Refusal) {
    let parts = amount.split(separator: ":")
    let counts = parts.compactMap { Self.wholeNumber($0) }
    let types = parts.filter { Self.wholeNumber($0) == nil }
    guard counts.count < 2, types.count < 2, !parts.isEmpty else {
      throw refusal("invalid resource \(value.quoted)", hint: "use a form such as gpu:a100:2")
    }
    let count = counts.first ?? 1
    // Slurm ignores a number of 0.
    guard count > 0 else { return }
    let unit = try parsed { () throws(Refusal) in
      try CustomResourceAmount(parsing: "\(name)=\(count)", field: "")
    }
    demand.units[name] = (demand.units[name] ?? 0) + unit.count
    guard let type = types.first.map(String.init) else { return }
    // Slurm ignores the case of types.
    demand.constraints.append(AttributeConstraint(name, in: [type, type.lowercased()]))
  }

  /// Adds the option to a refusal of `read`.
  func parsed<Value>(_ read: () throws(Refusal) -> Value) throws(Refusal) -> Value {
    do throws(Refusal) { return try read() } catch { throw refusal(error.message, hint: error.hint) }
  }
}

// Values of options that choose nodes.
extension SlurmArgument {
  /// Reads features such as `haswell` or `haswell&infiniband`. A node has a feature if it has an attribute
  /// with this name and the value `yes`.
  func features() throws(Refusal) -> NodeDemand {
    guard !value.contains(where: { "|[](){}*".contains($0) }) else {
      throw refusal(
        "alternative features in \(value.quoted) aren't supported",
        hint: "give the nodes an attribute, such as cpu=haswell, and use #REEVE --constraint "
          + "cpu=haswell,skylake"
      )
    }
    let words = value.split { $0 == "&" || $0 == "," }.map { $0.contains("=") ? String($0) : "\($0)=yes" }
    let constraints = try words.map { word throws(Refusal) in
      try parsed { () throws(Refusal) in try AttributeConstraint(parsing: word, field: "") }
    }
    return NodeDemand(constraints: constraints)
  }

  func excludedNodes() throws(Refusal) -> AttributeConstraint {
    AttributeConstraint("node", in: try hosts(), isNegated: true)
  }

  /// Reads a list of nodes such as `n1,gpu[01-03,7]`.
  func hosts() throws(Refusal) -> [String] {
    try parsed { () throws(Refusal) in try HostList.expand(value, limit: Limits.constraintValues) }
  }
}
