import ArgumentParser
import ReeveAgent
import ReeveClient
import ReeveModel
import ReeveOutput
import ReeveRuntime

struct AgentRole: Verb {
  static let configuration = CommandConfiguration(
    commandName: "agent",
    abstract: "Run the agent of a node",
    discussion: """
      To add this machine to a cluster, run the command that `reeve nodes invite` prints there. The agent \
      keeps its certificate in the data directory, so later starts don't need --join.

      With --virtual N, one process simulates N nodes, called NAME-0001 and so on. They accept tasks but \
      run nothing. When the process ends, their tasks are lost.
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
    help: "Rack of the node (default: the master chooses). Repeat it to spread virtual nodes over several"
  )
  var rack: [String] = []

  func validate() throws {
    try check(
      virtual.count.map { VirtualOptions.names($0, of: name) }?.last ?? name,
      of: "node",
      as: "--name"
    )
    for one in rack { try check(one, of: "rack", as: "--rack") }
    guard rack.count <= 1 || virtual.count != nil else {
      throw ValidationError(
        "--rack is there \(rack.count) times: a node stands in one rack. Only --virtual nodes are several."
      )
    }
    if virtual.count != nil, joining.join != nil {
      throw ValidationError(
        "--virtual nodes can't use --join. Give them the cluster's token with --token-file."
      )
    }
    if virtual.count != nil, let name = (health.names + limits.names).first {
      throw ValidationError("\(name) is about real nodes: what --virtual ones are given only seems to run.")
    }
  }

  @Option(
    help: "CPUs to offer (default: all)",
    transform: { try Quantity.cpuMillis($0, field: "") }
  )
  var cpus: Int64?

  @Option(
    help: "Memory to offer. All tasks together can't use more (default: all)",
    transform: { try Quantity.bytes($0, field: "") }
  )
  var memory: Int64?

  @Option(
    help: "Disk space to offer (default: all that is free)",
    transform: { try Quantity.bytes($0, field: "") }
  )
  var disk: Int64?

  @OptionGroup var attributes: AttributeOptions
  @OptionGroup var units: UnitOptions

  @Option(help: "Data directory (default: REEVE_DATA, or ~/.local/state/reeve)")
  var data: String?

  @Option(
    help: ArgumentHelp(
      "Path of reeve-spawn (default: REEVE_SPAWN, or next to this program)",
      valueName: "file"
    )
  )
  var supervisor: String?

  @OptionGroup(title: "Data") var ownData: DataOptions
  @OptionGroup var limits: LimitOptions
  @Flag(help: "Run the tasks of root, too. No effect without root") var allowRoot = false
  @OptionGroup(title: "Health of the node") var health: NodeHealthOptions
  @OptionGroup(title: "Virtual nodes") var virtual: VirtualOptions
  @OptionGroup var locator: MasterLocator
  @OptionGroup var role: RoleOptions
  @OptionGroup var reach: AdvertiseOption
  @OptionGroup var metrics: MetricsOption

  /// Only virtual agents yield, because real tasks would inherit the low priority.
  var yields: Bool { virtual.count != nil && BatchPolicy.yieldsFully }

  @concurrent func perform() async throws -> Int32 {
    role.begin()
    let attributes = try attributes.ofNodes(virtual.count ?? 1)
    if virtual.count == nil { try await runOne(attributes[0]) } else { try await play(attributes) }
    return ExitStatus.done
  }

  @concurrent private func runOne(_ attributes: [TaskTemplate.Variable]) async throws {
    let invitation = try joining.take()
    let data = data ?? ClusterAddress.dataDirectory()
    try limits.rights.validate(for: data)
    try makeDirectory("\(data)/agent/\(name)")
    // Tasks get paths below this directory, and they start elsewhere.
    let directory = "\(try wholePath(data))/agent/\(name)"
    let resources = try resources(of: directory)
    try resources.validate(on: machineLimits(data: directory))
    let units = try units.unitsOfMachine()
    let identity = try await AgentCredentials(node: name, in: directory, invitation: invitation, locator)
    let renewal = Task { await identity.joined?.keepRenewed() }
    defer { renewal.cancel() }
    let options = AgentOptions(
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
      checkpoints: ownData.checkpoints,
      health: health.options,
      limits: limits.limits ?? .soft,
      rights: TaskRights(runAs: limits.runAs, allowsRoot: allowRoot, hasOwnTmp: limits.privateTmp),
      keptOutput: limits.keepOutput ?? LimitOptions.usualOutput
    )
    try await metrics.tell { try await runAgent(options) }
  }

  @concurrent private func play(_ attributes: [[TaskTemplate.Variable]]) async throws {
    let (masters, token) = try locator.find()
    let resources = try resources(of: "/")
    let names = VirtualOptions.names(attributes.count, of: name)
    let (units, authority) = (try units.units(), Authority(token))
    let options = VirtualAgentsOptions(
      names.indices.map { i in
        AgentMembership(
          node: names[i],
          rack: rack.isEmpty ? nil : rack[i % rack.count],
          masters: masters,
          certificate: ProcessCertificate(ProcessName(.node, names[i]), issuedBy: authority),
          resources: resources,
          attributes: attributes[i],
          units: units
        )
      },
      reach: agentReach,
      runTimes: virtual.runTime?.times ?? .always(.zero),
      failureRate: virtual.fail ?? 0,
      outages: virtual.outages,
      seed: virtual.seed ?? 1
    )
    try await metrics.tell { try await runVirtualAgents(options) }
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
    AgentReach(address: role.address, advertised: reach.advertise)
  }
}
