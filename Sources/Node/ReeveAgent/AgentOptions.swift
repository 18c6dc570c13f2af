import Logging
import ReeveCloud
package import ReeveCore
package import ReeveModel
package import ReeveRuntime

/// The identity of a node and its connection to the cluster.
package struct AgentMembership: Sendable {
  package var node: String
  /// The rack of the node. `nil`: the master chooses one.
  package var rack: String?
  package var masters: MasterEndpoints
  package var certificate: ProcessCertificate
  /// The resources that the node offers.
  package var resources: Resources
  /// Attributes for constraints, sorted by name, without duplicates.
  package var attributes: [TaskTemplate.Variable]
  /// Custom resources, sorted by name, without duplicates.
  package var units: [CustomResourceAmount]
  /// Whether the node only simulates its tasks.
  let isVirtual: Bool
  let dialer: AgentDialer
  let directory: MasterDirectory
  /// The address for other agents. `nil`: the agent doesn't listen yet.
  let address = LatestValue<NodeAddress>()

  package init(
    node: String,
    rack: String?,
    masters: MasterEndpoints,
    certificate: ProcessCertificate,
    resources: Resources,
    attributes: [TaskTemplate.Variable],
    units: [CustomResourceAmount],
    isVirtual: Bool = false
  ) {
    self.node = node
    self.rack = rack
    self.masters = masters
    self.certificate = certificate
    self.resources = resources
    self.attributes = attributes
    self.units = units
    self.isVirtual = isVirtual
    dialer = AgentDialer(masters, as: certificate, log: Logger(label: "reeve.agent.\(node)"))
    directory = MasterDirectory(masters, credentials: Credentials(certificate))
  }
}

extension AgentMembership {
  var credentials: Credentials { Credentials(certificate) }
}

/// The addresses of this process.
package struct AgentReach: Sendable {
  /// The address to listen on. Port 0: any free port.
  package var address: Address
  /// The address for other agents. `nil`: the one that the process listens on.
  package var advertised: Address?
  /// Whether the agent announces the IP address from which it reaches the masters, also after a change.
  let followsRoute: Bool

  package init(address: Address, advertised: Address? = nil, followsRoute: Bool = false) {
    self.followsRoute = followsRoute || address.isAnywhere && advertised == nil
    self.address = address
    self.advertised = advertised
  }
}

/// The options of an agent.
package struct AgentOptions: Sendable {
  package var membership: AgentMembership
  package var reach: AgentReach
  /// The node's directory. It must exist.
  package var data: String
  /// The path of `reeve-spawn`.
  package var supervisor: String
  package var health: HealthOptions
  package var limits: TaskLimits
  /// The maximum number of processes and threads in all tasks of one account.
  package var userProcesses = defaultUserProcesses()
  /// Whether a task can open only its own GPUs, if the host can enforce that.
  package var isolatesGPUs = true
  package var rights: TaskRights
  package var drivers: DriverOptions
  /// The number of bytes to keep of each output stream of a task. 0: all.
  package var keptOutput: Int64
  package var interruptions = InterruptionOptions()

  /// Directories of the machine whose files are available as data.
  package var shares: [SharedDirectoryOption]
  /// The maximum size of data fetched from other nodes, in bytes.
  package var cacheBytes: Int64
  /// The directory or the S3 URL for checkpoints that all agents share. `nil`: they are in `storage`, or agents
  /// keep copies for each other.
  package var checkpoints: String?
  /// The S3 URL under which the cluster keeps its files. `nil`: they stay on the nodes.
  package var storage: String?
  /// The other nodes on this node's disk. A copy there would protect nothing.
  package var sameDisk: [String] = []
  /// The S3 URLs of the prefixes that tasks may name as inputs.
  package var allowedInputs: [String] = []
  /// Is called whenever a rack scheduler has accepted the node.
  package var onReady: @Sendable () -> Void = {}
  let s3 = S3Client(session: AWSSession(checkCommand: FileTrust.check(credentialProcess:)))

  package struct SharedDirectoryOption: Sendable {
    package var set: String
    package var directory: String

    package init(set: String, directory: String) {
      self.set = set
      self.directory = directory
    }
  }

  package init(
    _ membership: AgentMembership,
    reach: AgentReach,
    data: String,
    supervisor: String,
    shares: [SharedDirectoryOption] = [],
    cacheBytes: Int64,
    checkpoints: String?,
    health: HealthOptions,
    limits: TaskLimits,
    rights: TaskRights,
    drivers: DriverOptions,
    keptOutput: Int64
  ) {
    self.membership = membership
    self.reach = reach
    self.data = data
    self.supervisor = supervisor
    self.shares = shares
    self.cacheBytes = cacheBytes
    self.checkpoints = checkpoints
    self.health = health
    self.limits = limits
    self.rights = rights
    self.drivers = drivers
    self.keptOutput = keptOutput
  }
}

extension AgentOptions {
  var objectInputs: ObjectInputRule {
    func prefixes(_ urls: [String?]) -> [String] {
      urls.compactMap { url in url.flatMap { try? S3Location($0) }?.appending("").description }
    }
    return ObjectInputRule(allowed: prefixes(allowedInputs), reserved: prefixes([storage, checkpoints]))
  }
}

/// The options of a process that simulates many nodes without running tasks.
package struct VirtualAgentsOptions: Sendable {
  package var memberships: [AgentMembership]
  package var reach: AgentReach
  package var runTimes: RunTimes
  /// The fraction of tasks that exit with 1.
  package var failureRate: Double
  /// The rule for node failures. `nil`: nodes never fail.
  package var outages: Outages.Rule?
  package var seed: UInt64

  package init(
    _ memberships: [AgentMembership],
    reach: AgentReach,
    runTimes: RunTimes,
    failureRate: Double,
    outages: Outages.Rule? = nil,
    seed: UInt64
  ) {
    self.memberships = memberships
    self.reach = reach
    self.runTimes = runTimes
    self.failureRate = failureRate
    self.outages = outages
    self.seed = seed
  }
}
