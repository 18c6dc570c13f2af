extension Limits {
  /// Pools per cluster. The master calls the provider of each one regularly.
  package static let pools = 100
  /// Machines per pool, and in all pools together.
  package static let machines = 0...10_000
  /// Size of a provider's options, because each snapshot and each call contains them.
  package static let poolOptionBytes = 64 << 10
  /// Further arguments for the agents of a pool.
  package static let agentArguments = 64
  /// The largest limit on the total time of machines: 100 million hours.
  package static let machineTime = TimeSpan.seconds(3_600 * 100_000_000)
  /// Price of a machine for one hour.
  package static let hourlyPrice = 0.0...1e9
}

extension MachinePool {
  /// Rejects settings that no pool can have.
  /// - Parameter path: the start of the names of fields in errors, such as `pools[0].`.
  /// - Throws: a refusal for the first invalid field.
  package func validate(at path: String = "") throws(Refusal) {
    try Self.validate(name: name, field: path + "name")
    try validateProvider(field: path + "provider")
    try validateMachine(at: path)
    try PoolCommand.validate(machines: machinesMax, field: path + "max")
    try Self.validate(idle, from: .zero, field: path + "idle")
    try Self.validate(finishWithin, from: .seconds(1), field: path + "finishWithin")
    try Self.validate(joinWithin, from: .seconds(1), field: path + "joinWithin")
    if let lifetime { try Self.validate(lifetime, from: .seconds(10), field: path + "time") }
    if let keepOutputs { try Self.validate(keepOutputs, from: .zero, field: path + "keepOutputs") }
    if let hourlyPrice, !Limits.hourlyPrice.contains(hourlyPrice) {
      throw Refusal(
        .invalid,
        field: path + "price",
        "price \(hourlyPrice) is out of range",
        hint: "use the price of one machine for one hour, such as 0.68"
      )
    }
    guard options.utf8.count <= Limits.poolOptionBytes else {
      throw Refusal(
        .tooLarge,
        field: path + "options",
        "the options have \(options.utf8.count) bytes, but the limit is \(Limits.poolOptionBytes)",
        hint: "let the script read large settings from a file"
      )
    }
    guard agentArguments.allSatisfy(Self.isLine), agentArguments.count <= Limits.agentArguments else {
      throw Refusal(
        .invalid,
        field: path + "agentArguments",
        "the arguments of the agent are too many, too long, or contain control characters",
        hint: "use up to \(Limits.agentArguments) arguments of one line each"
      )
    }
    try validatePackage(at: path)
  }

  /// Checks the name of a pool. Providers use it in tags and host names.
  package static func validate(name: String, field: String) throws(Refusal) {
    let isAllowed = name.utf8.allSatisfy { (0x61...0x7a).contains($0) || "0123456789-".utf8.contains($0) }
    if !isAllowed || !(1...32).contains(name.utf8.count) || name.hasPrefix("-") {
      throw Refusal(
        .invalid,
        field: field,
        "invalid pool name \(name.quoted)",
        hint: "use 1 to 32 lower-case letters, digits or '-', such as \"spot-2\""
      )
    }
  }

  private func validateProvider(field: String) throws(Refusal) {
    guard !Self.builtInProviders.contains(provider) else { return }
    guard provider.hasPrefix("/"), Self.isLine(provider) else {
      throw Refusal(
        .invalid,
        field: field,
        "invalid provider \(provider.quoted)",
        hint: "use \(Self.builtInProviders.joined(separator: ", ")), or the absolute path of a script"
      )
    }
  }

  private func validateMachine(at path: String) throws(Refusal) {
    guard (1...Limits.cpuMillis).contains(resources.cpuMillis) else {
      throw Refusal(
        .invalid,
        field: path + "cpus",
        "\(Quantity.words(cpuMillis: resources.cpuMillis)) per machine is out of range",
        hint: "use the number of CPUs of one machine, such as 16"
      )
    }
    for (name, bytes, minimum) in [
      ("memory", resources.memory, Limits.leastMemory), ("disk", resources.disk, 0),
    ]
    where bytes < minimum || !Limits.nodeAmounts.contains(bytes) {
      throw Refusal(
        .invalid,
        field: path + name,
        "\(Quantity.text(bytes: bytes)) of \(name) per machine is out of range",
        hint: "use the \(name) of one machine with a unit, such as 30GiB"
      )
    }
    guard !attributes.contains(where: { $0.name == Self.attribute }) else {
      throw Refusal(
        .invalid,
        field: path + "attributes",
        "the attribute \"pool\" is reserved for the name of the pool",
        hint: "choose another name"
      )
    }
    guard !attributes.contains(where: { $0.name == NodeLifetime.attribute }) else {
      throw Refusal(
        .invalid,
        field: path + "attributes",
        "the attribute \"time-left\" is reserved for the remaining time of a node",
        hint: "set the pool's time instead"
      )
    }
    try nodeAttributes.validateAttributes(field: path + "attributes")
    try units.validate(field: path + "resources")
  }

  private func validatePackage(at path: String) throws(Refusal) {
    guard !packageURL.isEmpty || !packageSHA256.isEmpty else { return }
    guard !packageURL.isEmpty, Self.isLine(packageURL) else {
      throw Refusal(
        .invalid,
        field: path + "package",
        "invalid package URL \(packageURL.quoted)",
        hint: "use the URL from which machines download Reeve"
      )
    }
    if DataChecksum(hexadecimal: packageSHA256) == nil {
      throw Refusal(
        .invalid,
        field: path + "packageSHA256",
        "invalid SHA-256 \(packageSHA256.quoted) of the package",
        hint: "use the 64 digits that `sha256sum` prints"
      )
    }
  }

  private static func isLine(_ text: String) -> Bool {
    text.utf8.count <= Limits.pathBytes && !text.utf8.contains { $0 < 0x20 || $0 == 0x7f }
  }

  private static func validate(_ span: TimeSpan, from shortest: TimeSpan, field: String) throws(Refusal) {
    if span < shortest || span > Limits.timeLimit {
      throw Refusal(
        .invalid,
        field: field,
        "the time \(Quantity.text(span)) is out of range",
        hint: "use \(Quantity.text(shortest)) to \(Quantity.text(Limits.timeLimit))"
      )
    }
  }
}

extension PoolCommand {
  /// Rejects commands that are invalid on any cluster.
  package func validate() throws(Refusal) {
    switch self {
    case .set(let pools, _): try Self.validate(pools)
    case .remove(let name): try MachinePool.validate(name: name, field: "name")
    case .limit(nil, nil):
      throw Refusal(.invalid, field: "machines", "no limit given", hint: "limit the machines or the hours")
    case .limit(let machines, let time):
      if let machines { try Self.validate(machines: machines, field: "machines") }
      if let time, time < .zero || time > Limits.machineTime {
        throw Refusal(
          .invalid,
          field: "hours",
          "the limit of \(Quantity.text(time)) is out of range",
          hint: "use up to 100000000 hours, or 0 for no limit"
        )
      }
    }
  }

  private static func validate(_ pools: [MachinePool]) throws(Refusal) {
    guard (1...Limits.pools).contains(pools.count) else {
      throw Refusal(.invalid, field: "pools", "\(pools.count) pools given", hint: "give 1 to \(Limits.pools)")
    }
    var names: Set<String> = []
    for (i, pool) in pools.enumerated() {
      try pool.validate(at: "pools[\(i)].")
      guard names.insert(pool.name).inserted else {
        throw Refusal(
          .duplicate,
          field: "pools[\(i)].name",
          "pool \(pool.name.quoted) is given twice",
          hint: "give each pool its own name"
        )
      }
    }
  }

  fileprivate static func validate(machines: Int, field: String) throws(Refusal) {
    guard Limits.machines.contains(machines) else {
      throw Refusal(
        .invalid,
        field: field,
        "the limit of \(machines) machines is out of range",
        hint: "use 0 to \(Limits.machines.upperBound)"
      )
    }
  }
}
