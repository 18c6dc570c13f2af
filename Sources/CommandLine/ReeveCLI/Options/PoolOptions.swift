import ArgumentParser
import ReeveJobFile
import ReeveModel

/// Options for the settings of one pool.
struct PoolOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp("Source of machines: aws, slurm, or a script on the master", valueName: "provider"),
    completion: .file()
  )
  var provider: String?

  @Option(
    help: ArgumentHelp("CPUs of each machine", valueName: "n"),
    transform: { try Quantity.cpuMillis($0, field: "") }
  )
  var cpus: Int64?

  @Option(
    help: ArgumentHelp("Memory that each machine offers to tasks", valueName: "size"),
    transform: { try Quantity.bytes($0, field: "") }
  )
  var memory: Int64?

  @Option(
    help: ArgumentHelp("Disk space of each machine, for tasks with --disk", valueName: "size"),
    transform: { try Quantity.bytes($0, field: "") }
  )
  var disk: Int64?

  @Option(
    help: ArgumentHelp("Custom resource of each machine, such as gpu=2 (repeatable)", valueName: "name=count")
  )
  var resource: [String] = []

  @Option(
    help: ArgumentHelp("Attribute of each machine, for --constraint (repeatable)", valueName: "name=value")
  )
  var attribute: [String] = []

  @Option(help: ArgumentHelp("Most machines of this pool (default: 10)", valueName: "n")) var max: Int?

  @Option(
    help: ArgumentHelp("Stop a machine after this time without tasks (default: 5m)", valueName: "time"),
    transform: TaskOptions.span
  )
  var idle: TimeSpan?

  @Option(
    help: ArgumentHelp("Order enough machines to finish in this time (default: 5m)", valueName: "time"),
    transform: TaskOptions.span
  )
  var finishWithin: TimeSpan?

  @Option(
    help: ArgumentHelp("Stop a machine that hasn't joined after this time (default: 10m)", valueName: "time"),
    transform: TaskOptions.span
  )
  var joinWithin: TimeSpan?

  @Option(
    help: ArgumentHelp("Time after which each machine ends, such as 12h for Slurm", valueName: "time"),
    transform: TaskOptions.span
  )
  var time: TimeSpan?

  @Option(
    help: ArgumentHelp(
      "Keep a machine with outputs for this time after their job",
      discussion: "The default is the cluster's --keep-finished.",
      valueName: "time"
    ),
    transform: TaskOptions.span
  )
  var keepOutputs: TimeSpan?

  @Option(help: ArgumentHelp("Price of one machine for one hour", valueName: "number")) var price: Double?

  @Option(help: ArgumentHelp("Archive of Reeve that new machines download", valueName: "url"))
  var package: String?

  @Option(
    name: .customLong("package-sha256"),
    help: ArgumentHelp("SHA-256 of the archive", valueName: "digits")
  )
  var packageSHA256: String?

  @Option(
    parsing: .unconditionalSingleValue,
    help: ArgumentHelp("Further argument of `reeve agent` on each machine (repeatable)", valueName: "word")
  )
  var agentArgument: [String] = []

  @Option(
    help: ArgumentHelp("Settings for the provider, such as '{zone: a}'", valueName: "yaml"),
    transform: { try PoolFile.options($0) }
  )
  var options: String?

  /// The names of the given options.
  var names: [String] {
    let givenOptions: [(String, Any?)] = [
      ("--provider", provider), ("--cpus", cpus), ("--memory", memory), ("--disk", disk),
      ("--resource", resource.first), ("--attribute", attribute.first), ("--max", max), ("--idle", idle),
      ("--finish-within", finishWithin), ("--join-within", joinWithin), ("--keep-outputs", keepOutputs),
      ("--price", price), ("--package", package), ("--package-sha256", packageSHA256),
      ("--agent-argument", agentArgument.first), ("--options", options), ("--time", time),
    ]
    return givenOptions.filter { $0.1 != nil }.map(\.0)
  }

  private static func isRemoval(_ pair: String) -> Bool { pair.drop { $0 != "=" } == "=" }

  /// Applies the options to a known pool or to a new one, and validates the result.
  func pool(named name: String, among existingPools: [MachinePool]) throws -> MachinePool {
    let existingPool = existingPools.first { $0.name == name }
    if existingPool == nil,
      let missingOption = ["--provider", "--cpus", "--memory"].first(where: { !names.contains($0) })
    {
      throw UsageError(
        "the new pool \(name.quoted) needs \(missingOption)",
        hint: "give --provider, --cpus and --memory, or see the existing pools with `reeve pools`"
      )
    }
    var pool = existingPool ?? MachinePool(name: name, provider: "", resources: .zero)
    if let provider { pool.provider = PoolFile.provider(provider, in: try wholePath(".")) }
    if let cpus { pool.resources.cpuMillis = cpus }
    if let memory { pool.resources.memory = memory }
    if let disk { pool.resources.disk = disk }
    let namedUnits = Set(resource.map { String($0.prefix { $0 != "=" }) })
    pool.units.removeAll { namedUnits.contains($0.name) }
    pool.units = (pool.units + (try UnitOptions.units(resource.filter { !Self.isRemoval($0) }))).inOrder
    let namedAttributes = Set(attribute.map { String($0.prefix { $0 != "=" }) })
    pool.attributes.removeAll { namedAttributes.contains($0.name) }
    pool.attributes += try AttributeOptions.attributes(attribute.filter { !Self.isRemoval($0) })
    pool.attributes = pool.attributes.normalisedAttributes
    if let max { pool.machinesMax = max }
    if let idle { pool.idle = idle }
    if let finishWithin { pool.finishWithin = finishWithin }
    if let joinWithin { pool.joinWithin = joinWithin }
    if let time { pool.lifetime = time }
    if let keepOutputs { pool.keepOutputs = keepOutputs }
    if let price { pool.hourlyPrice = price }
    if let package { pool.packageURL = package }
    if let packageSHA256 { pool.packageSHA256 = packageSHA256 }
    if !agentArgument.isEmpty { pool.agentArguments = agentArgument }
    if let options { pool.options = options }
    try pool.validate()
    return pool
  }
}
