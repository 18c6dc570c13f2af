import ArgumentParser
import ReeveAgent
import ReeveClient
import ReeveModel
import ReeveOutput
import ReeveProcess
import ReeveRuntime

struct AgentRole: Command {
  static let configuration = CommandConfiguration(
    commandName: "agent",
    abstract: "Run the agent of a node",
    discussion: """
      Examples:
        reeve agent --join INVITATION        Add this machine to a cluster
        reeve agent                          Start again after the first join
        reeve agent --cpus 8 --memory 32GiB  Offer only a part of the machine

      `reeve nodes invite` on the master prints the command with the invitation. The agent keeps its \
      certificate in the data directory, so later starts need only the other options.

      With --virtual N, one process simulates N nodes, called NAME-0001 and so on. When the process ends, \
      their tasks are lost. Virtual and real nodes can't share a cluster.
      """
  )

  @Option(
    name: .customLong("name"),
    help: ArgumentHelp("Name of the node (default: the host name)", valueName: "name")
  )
  var chosenName: String?

  @OptionGroup var joining: JoinOption

  private var name: String { chosenName ?? Address.machineName }

  @Option(
    help: ArgumentHelp(
      "Rack of the node (default: the master chooses)",
      discussion: "Repeat it to spread virtual nodes over several racks.",
      valueName: "name"
    )
  )
  var rack: [String] = []

  func validate() throws {
    try check(
      virtual.count.map { VirtualOptions.names($0, of: name) }?.last ?? name,
      of: "node",
      as: "--name"
    )
    for rackName in rack { try check(rackName, of: "rack", as: "--rack") }
    guard rack.count <= 1 || virtual.count != nil else {
      throw UsageError(
        "--rack is given \(rack.count) times, but a node belongs to one rack",
        hint: "keep one --rack; only --virtual nodes can have several"
      )
    }
    if virtual.count != nil, joining.join != nil {
      throw UsageError.conflict(
        "--virtual",
        "--join",
        hint: "give virtual nodes the cluster's token with --token-file"
      )
    }
    if virtual.count != nil,
      let name = [health.names, limits.names, drivers.names, buckets.names, spot.names, storage.arguments]
        .joined().first
    {
      throw UsageError.conflict(name, "--virtual", hint: "leave out \(name): virtual nodes run no processes")
    }
  }

  @Option(
    help: ArgumentHelp("CPUs to offer (default: all)", valueName: "n"),
    transform: { try Quantity.cpuMillis($0, field: "") }
  )
  var cpus: Int64?

  @Option(
    help: ArgumentHelp("Memory to offer, and the limit for all tasks (default: all)", valueName: "size"),
    transform: { try Quantity.bytes($0, field: "") }
  )
  var memory: Int64?

  @Option(
    help: ArgumentHelp("Most disk space to offer (default: all that is free)", valueName: "size"),
    transform: { try Quantity.bytes($0, field: "") }
  )
  var disk: Int64?

  @OptionGroup var attributes: AttributeOptions
  @OptionGroup var units: UnitOptions

  @Option(help: DataDirectory.help)
  var data: String?

  @Option(
    help: ArgumentHelp(
      "Path of reeve-spawn (default: next to this program)",
      discussion: "[env: REEVE_SPAWN]",
      valueName: "file"
    )
  )
  var supervisor: String?

  @OptionGroup var ownData: DataOptions
  @Option(
    help: ArgumentHelp("Nodes on the same disk, which get no copies (repeatable)", valueName: "node,...")
  )
  var sameDisk: [String] = []
  @OptionGroup var storage: StorageOption
  @OptionGroup var buckets: BucketOptions
  @OptionGroup var limits: LimitOptions
  @OptionGroup var drivers: NodeDriverOptions
  @Flag(help: "Also run the tasks of root, if the agent runs as root") var allowRoot = false
  @OptionGroup var health: NodeHealthOptions
  @OptionGroup var spot: SpotOptions
  @OptionGroup var virtual: VirtualOptions
  @OptionGroup var locator: MasterLocator
  @Option(
    help: ArgumentHelp(
      "Address to listen on (default: any free port)",
      discussion: "By default, an agent that has joined listens on the IP address from which it reaches the "
        + "master. Other agents listen on 127.0.0.1.",
      valueName: "host:port"
    ),
    transform: { try Address(parsing: $0) }
  )
  var address = RoleOptions.defaultAddress

  @OptionGroup var role: RoleOptions
  @OptionGroup var reach: AdvertiseOption
  @OptionGroup var metrics: MetricsOption

  /// Only virtual agents yield, because real tasks would inherit the low priority.
  var yields: Bool { virtual.count != nil && BatchPolicy.yieldsFully }

  @concurrent func perform() async throws -> Int32 {
    role.begin()
    Readiness.begin(awaiting: "the master")
    let attributes = try attributes.ofNodes(virtual.count ?? 1)
    if virtual.count == nil { try await runOne(attributes[0]) } else { try await runVirtualNodes(attributes) }
    return ExitStatus.done
  }

  @concurrent private func runOne(_ attributes: [TaskTemplate.Variable]) async throws {
    let invitation = try joining.takeInvitation()
    let data = data ?? ClusterAddress.dataDirectory()
    try limits.rights.validate(for: data)
    if chosenName == nil, invitation == nil { try AgentCredentials.checkDefaultName(name, in: data) }
    try makeDirectory("\(data)/agent/\(name)")
    // Tasks get paths below this directory, and they start elsewhere.
    let directory = "\(try wholePath(data))/agent/\(name)"
    let resources = try resources(of: directory)
    try resources.validate(on: machineLimits(data: directory))
    let units = try units.unitsOfMachine()
    let identity = try await AgentCredentials(node: name, in: directory, invitation: invitation, locator)
    let renewal = Task { await identity.joined?.keepRenewed() }
    defer { renewal.cancel() }
    var options = AgentOptions(
      AgentMembership(
        node: name,
        rack: rack.first,
        masters: identity.masters,
        certificate: identity.certificate,
        resources: resources,
        attributes: attributes,
        units: units
      ),
      reach: try identity.complete(agentReach),
      data: directory,
      supervisor: supervisor ?? Executable.supervisor,
      shares: try ownData.shares(),
      cacheBytes: ownData.cache ?? DataOptions.defaultCache,
      checkpoints: buckets.checkpoints,
      health: health.options,
      limits: limits.limits ?? .soft,
      rights: TaskRights(runAs: limits.runAs, allowsRoot: allowRoot, hasOwnTmp: limits.privateTmp),
      drivers: try drivers.options(),
      keptOutput: limits.keepOutput ?? LimitOptions.usualOutput
    )
    if let count = limits.userProcesses { options.userProcesses = count }
    options.isolatesGPUs = !limits.noGpuIsolation
    options.storage = storage.url
    options.sameDisk = sameDisk.flatMap { $0.split(separator: ",").map(String.init) }
    options.allowedInputs = buckets.allowInput
    options.interruptions = spot.options
    options.onReady = { Readiness.report() }
    try await metrics.start()
    try await runAgent(options)
  }

  @concurrent private func runVirtualNodes(_ attributes: [[TaskTemplate.Variable]]) async throws {
    let (masters, token) = try locator.find()
    let resources = VirtualOptions.resources(cpuMillis: cpus, memory: memory, disk: disk)
    let names = VirtualOptions.names(attributes.count, of: name)
    let units = try units.units()
    let authority = Authority(token)
    let options = VirtualAgentsOptions(
      names.indices.map { i in
        AgentMembership(
          node: names[i],
          rack: rack.isEmpty ? nil : rack[i % rack.count],
          masters: masters,
          certificate: ProcessCertificate(ProcessName(.node, names[i]), issuedBy: authority),
          resources: resources,
          attributes: attributes[i].normalisedAttributes,
          units: units,
          isVirtual: true
        )
      },
      reach: agentReach,
      runTimes: virtual.runTime?.times ?? .always(.zero),
      failureRate: virtual.fail ?? 0,
      outages: virtual.outages,
      seed: virtual.seed ?? 1
    )
    Readiness.report()
    try await metrics.start()
    try await runVirtualAgents(options)
  }

  /// The machine's resources, unless options replace them.
  private func resources(of directory: String) throws -> Resources {
    var resources = try discoverMachine(data: directory)
    if let cpus { resources.cpuMillis = cpus }
    if let memory { resources.memory = memory }
    if let disk { resources.disk = disk }
    return resources
  }

  private var agentReach: AgentReach {
    AgentReach(address: address, advertised: reach.advertise)
  }
}
