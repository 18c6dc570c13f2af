import ArgumentParser
import Glibc
import ReeveAgent
import ReeveClient
import ReeveModel
import ReeveOutput
import ReeveProcess
import ReeveRuntime

struct Up: Command {
  static let configuration = CommandConfiguration(
    commandName: "up",
    abstract: "Run a whole cluster on this machine, until Ctrl-C",
    discussion: """
      Examples:
        reeve up                 Start a cluster with one node
        reeve up --detach        Start it in the background
        reeve up --nodes 4       Divide this machine into four nodes
        reeve up --nodes 0       Run tasks only on other machines
        reeve up --virtual 1000  Simulate 1,000 nodes

      Ctrl-C or `reeve down` stops the cluster. Running tasks continue, and the next `reeve up` with the \
      same data directory takes them over. Without options, it uses those of the last start.

      Each process of the cluster restarts if it dies, and logs to DIR/log. Other commands find the \
      default data directory by themselves. For another one, set the variables that this command prints.
      """
  )

  @Flag(
    name: .shortAndLong,
    help: ArgumentHelp(
      "Return when the cluster is ready, and let it run in the background",
      discussion: "`reeve down` stops it."
    )
  )
  var detach = false

  @Flag(help: ArgumentHelp("Be the process that --detach starts", visibility: .hidden))
  var inBackground = false

  @Option(help: ArgumentHelp("Number of nodes (default: 1)", valueName: "n")) var nodes: Int?
  @Option(help: ArgumentHelp("Number of racks", valueName: "n")) var racks = 1

  @Option(
    help: ArgumentHelp(
      "Number of masters",
      discussion: "If the leader dies, a standby takes over.",
      valueName: "n"
    )
  ) var masters = 1

  @Option(
    help: ArgumentHelp(
      "CPUs of each node (default: its part of the machine)",
      discussion: "The default is at least one CPU.",
      valueName: "n"
    ),
    transform: { try Quantity.cpuMillis($0, field: "") }
  )
  var cpus: Int64?

  @Option(
    help: ArgumentHelp(
      "Memory of each node (default: its part of the machine)",
      discussion: "The tasks of a node together can't use more.",
      valueName: "size"
    ),
    transform: { try Quantity.bytes($0, field: "") }
  )
  var memory: Int64?

  @OptionGroup var attributes: AttributeOptions
  @OptionGroup var units: UnitOptions

  @Option(help: DataDirectory.help)
  var data: String?

  @Option(
    help: ArgumentHelp(
      "Address of the first master",
      discussion: "The default is the same as last time, or a free port.",
      valueName: "host:port"
    )
  )
  var address: String?

  @Flag(
    help: ArgumentHelp(
      "Also stop running tasks when the cluster stops",
      discussion: "The next start requeues those that may run again."
    )
  )
  var stopTasks = false

  @OptionGroup var log: LogOption
  @OptionGroup var parentDeathPipe: ParentDeathPipeOption
  @OptionGroup var store: StoreOption
  @OptionGroup var snapshots: SnapshotOptions
  @OptionGroup var losses: NodeLossOptions
  @OptionGroup var offers: OfferOptions
  @OptionGroup var retention: RetentionOptions
  @OptionGroup var storage: StorageOption
  @OptionGroup var web: WebOptions
  @OptionGroup var local: LocalAccessOption
  @OptionGroup var locality: LocalityOptions
  @OptionGroup var buckets: BucketOptions
  @OptionGroup var limits: LimitOptions
  @OptionGroup var drivers: NodeDriverOptions
  @OptionGroup var health: NodeHealthOptions
  @OptionGroup var virtual: VirtualOptions

  func validate() throws {
    if detach, parentDeathPipe.exitWithParent { throw UsageError.conflict("--detach", "--exit-with-parent") }
    guard (1...1_000).contains(racks) else { throw UsageError.outOfRange("--racks", racks, use: "1 to 1000") }
    guard (1...9).contains(masters) else { throw UsageError.outOfRange("--masters", masters, use: "1 to 9") }
    guard masters == 1 || (web.http?.port ?? 0) == 0 else {
      throw UsageError(
        "--http names one port, but each master needs its own",
        hint: "leave out --http or --masters"
      )
    }
    guard nodes == nil || virtual.count == nil else {
      throw UsageError.conflict("--nodes", "--virtual")
    }
    let realNodeArguments =
      health.names + limits.names + drivers.names + buckets.names + (stopTasks ? ["--stop-tasks"] : [])
    if virtual.count != nil, let name = realNodeArguments.first {
      throw UsageError.conflict(name, "--virtual", hint: "leave out \(name): virtual nodes run no processes")
    }
    if nodes == 0 { return try rejectOptionsOfNodes(besides: realNodeArguments) }
    guard (racks...VirtualOptions.nodesMax).contains(nodeCount) else {
      throw UsageError.outOfRange(
        virtual.count == nil ? "--nodes" : "--virtual",
        nodeCount,
        use: "\(racks) to \(VirtualOptions.nodesMax), because each rack needs a node"
      )
    }
  }

  private func rejectOptionsOfNodes(besides otherOptions: [String]) throws {
    let givenOptions = [
      ("--racks", racks > 1), ("--cpus", cpus != nil), ("--memory", memory != nil),
      ("--attribute", !attributes.texts.isEmpty), ("--resource", !units.texts.isEmpty),
    ]
    if let name = (givenOptions.filter(\.1).map(\.0) + otherOptions).first {
      let forPools = otherOptions.contains(name) && name != "--stop-tasks"
      let step = forPools ? "put \(name) into the agentArguments of your pools" : "leave out \(name)"
      throw UsageError.conflict(name, "--nodes 0", hint: "\(step): it only applies to local nodes")
    }
  }

  private var nodeCount: Int { virtual.count ?? nodes ?? 1 }

  @concurrent func perform() async throws -> Int32 {
    if detach, !inBackground { return try await BackgroundStart.run() }
    parentDeathPipe.follow()
    Readiness.begin(awaiting: "the nodes")
    try store.pass(for: data)
    let options = StartOptions()
    let path = data ?? ClusterAddress.dataDirectory()
    guard let last = try StartOptions(lastIn: path) else { return try await start(with: options) }
    guard options.words.isEmpty else {
      options.reportOmissions(since: last)
      return try await start(with: options)
    }
    let words = try last.words + CommandLine.arguments.dropFirst(2) + ["--data", wholePath(path)]
    try last.restore()
    return try await Up.parse(words).start(with: last)
  }

  @concurrent private func start(with options: StartOptions) async throws -> Int32 {
    let givenAddress = try address.map { text throws(Refusal) in try Address(parsing: text) }
    let attributesOfNodes = try attributes.ofNodes(nodeCount)
    let unitsOfNodes =
      try virtual.count == nil
      ? (0..<nodeCount).map { try units.arguments(ofNode: $0, of: nodeCount) } : [units.arguments]
    let directory = try DataDirectory(holding: data ?? ClusterAddress.dataDirectory())
    try limits.rights.validate(for: directory.path)
    directory.recordHolder()
    leaveSession(for: directory)
    var addresses = givenAddress.map { [$0] } ?? directory.lastAddresses
    if addresses.isEmpty { addresses = [Address(host: "127.0.0.1", port: 0)] }
    let cluster = LocalCluster(
      directory: directory,
      options: options,
      nodes: nodeCount,
      virtual: virtual.count == nil ? nil : virtual.arguments + attributes.arguments,
      racks: racks,
      share: try share(of: directory),
      attributes: attributesOfNodes,
      agent: try health.arguments + limits.arguments + drivers.arguments() + buckets.arguments
        + storage.arguments + limits.processArguments(nodes: nodeCount),
      limitsTasks: limits.limitsTasks,
      units: unitsOfNodes,
      masters: masters,
      addresses: addresses,
      snapshotBytes: snapshots.every,
      masterOptions: losses.arguments + offers.arguments + retention.arguments + storage.arguments
        + web.arguments
        + local.arguments,
      locality: locality.arguments,
      log: log.arguments,
      stopsTasks: stopTasks,
      isDetached: inBackground
    )
    return try await cluster.run()
  }

  /// Moves this process into a scope of its own, because systemd may kill all processes of a login at its end.
  private func leaveSession(for directory: DataDirectory) {
    guard ServiceManager.isInSession, let manager = ServiceManager.current else { return }
    let description = "Reeve cluster in \(directory.path)"
    do { try manager.startScope("reeve-up", for: getpid(), ["Description": .text(description)]) } catch {
      StandardError.notice("the cluster stays in your login session: \(error)")
    }
  }

  private func share(of directory: DataDirectory) throws -> Resources {
    guard nodeCount > 0 else { return .zero }
    if virtual.count != nil { return VirtualOptions.resources(cpuMillis: cpus, memory: memory) }
    let machine = try discoverMachine(data: directory.path)
    let share = Resources(
      cpuMillis: cpus ?? max(1_000, machine.cpuMillis / Int64(nodeCount)),
      memory: memory ?? machine.memory / Int64(nodeCount),
      // Each node sees all free space. Several ones must not promise the same bytes.
      disk: nodeCount == 1 ? machine.disk : try freeDisk(data: directory.path) / Int64(nodeCount)
    )
    try share.validate(on: machineLimits(data: directory.path))
    return share
  }
}
