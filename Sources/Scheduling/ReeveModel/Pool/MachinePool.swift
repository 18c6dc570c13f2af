/// A kind of machine that a provider can start when tasks wait.
package struct MachinePool: Hashable, Sendable {
  package var name: String
  /// The name of a built-in provider, or the absolute path of a script on the masters.
  package var provider: String
  /// The resources of each machine.
  package var resources: Resources
  /// The attributes of each machine, besides `pool`. Sorted by name, without repeats.
  package var attributes: [TaskTemplate.Variable] = []
  /// The custom resources of each machine. Sorted by name, without repeats.
  package var units: [CustomResourceAmount] = []
  package var machinesMax = 10
  /// A machine is stopped after this time without a task.
  package var idle = TimeSpan.seconds(300)
  /// Enough machines are ordered to finish the known work within this time.
  package var finishWithin = TimeSpan.seconds(300)
  /// A machine is given up if its node hasn't joined after this time, or has been lost for this time.
  package var joinWithin = TimeSpan.seconds(600)
  /// The time after which each machine ends, such as the time limit of a pilot job. `nil`: unlimited.
  package var lifetime: TimeSpan?
  /// The time after the end of a job for which its outputs keep a machine running. `nil`: as long as the
  /// cluster keeps files.
  package var keepOutputs: TimeSpan?
  /// The price of one machine for one hour, in any currency. `nil`: unknown.
  package var hourlyPrice: Double?
  /// A JSON object that only the provider reads. Empty: none.
  package var options = ""
  /// Further options for `reeve agent` on each machine.
  package var agentArguments: [String] = []
  /// The URL from which new machines download Reeve. Empty: their image contains it.
  package var packageURL = ""
  /// The SHA-256 of the download, in hexadecimal digits.
  package var packageSHA256 = ""

  package init(name: String, provider: String, resources: Resources) {
    self.name = name
    self.provider = provider
    self.resources = resources
  }

  /// The name of the attribute by which tasks can choose a pool.
  package static let attribute = "pool"

  /// The providers that are no scripts.
  package static let builtInProviders = ["aws", "slurm"]

  /// The longest wait of a machine in its provider's queue. Its invitation must last that long.
  package static let queueTimeMax = TimeSpan.seconds(7 * 86_400)

  /// All attributes that the agent of a new machine must report, sorted by name.
  package var nodeAttributes: [TaskTemplate.Variable] {
    var allAttributes = attributes + [TaskTemplate.Variable(name: Self.attribute, value: name)]
    if let lifetime { allAttributes.append(NodeLifetime.attribute(NodeLifetime.workTime(of: lifetime))) }
    return allAttributes.sorted { $0.name < $1.name }
  }

  /// Whether an empty machine could run a task. The names of its node and rack aren't known in advance.
  package func canRun(_ shape: Shape) -> Bool {
    shape.resources.fits(in: resources) && shape.placement.units.fits(in: units)
      && shape.constraints.areMet(by: NodeAttributes(node: "", rack: "", reported: nodeAttributes))
  }

  /// Removes the settings that may contain secrets.
  package mutating func redact() {
    options = ""
    agentArguments = []
    packageURL = ""
    packageSHA256 = ""
  }
}

/// The limits for all pools together. They stop new orders, and never a machine that works.
package struct PoolLimit: Hashable, Sendable {
  package var machines = 10
  /// The total time that machines may run from `since` on. `nil`: no limit.
  package var machineTime: TimeSpan?
  /// When `machineTime` was set.
  package var since = WallTime.none

  package init() {}
}

/// An operator's command for pools.
package enum PoolCommand: Hashable, Sendable {
  /// Adds pools, or replaces those with the same names. Pools are tried in the order of their creation.
  /// Unless `previous` is `nil`, it must have the current settings of those that exist.
  case set([MachinePool], previous: [MachinePool]? = nil)
  /// Stops the pool's machines as they become idle, and then deletes the pool.
  case remove(String)
  /// Changes the limits that aren't `nil`. A machine time is counted from now on. Zero: no limit on the time.
  case limit(machines: Int?, machineTime: TimeSpan?)
}
