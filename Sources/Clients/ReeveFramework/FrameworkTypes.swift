public import ReeveAPI

// The library takes and returns the messages of `proto/reeve/api/v1`, whose comments give bounds and defaults.

/// A number of CPUs, and bytes of memory and disk.
public typealias Resources = Reeve_Api_V1_Resources
/// Slices of one size that a framework wants, in addition to those that it has accepted.
public typealias Demand = Reeve_Api_V1_Demand
/// A condition on an attribute of a node.
public typealias Constraint = Reeve_Api_V1_Constraint
/// Slices of one size on one rack. Each slice can hold one or several tasks.
public typealias Offer = Reeve_Api_V1_Offer
/// Tasks on one node that the cluster is going to stop, with the reason and the time left.
public typealias InverseOffer = Reeve_Api_V1_InverseOffer
/// The nodes that have a file.
public typealias FileLocation = Reeve_Api_V1_FileLocation
/// The progress of a framework in its own units of work.
public typealias WorkProgress = Reeve_Api_V1_JobProgress
/// The description of a task. `ClusterClient` takes the same type.
public typealias TaskSpec = Reeve_Api_V1_TaskSpec
/// The latest state of a task. Its state is `unspecified` if the framework has no such task.
public typealias TaskUpdate = Reeve_Api_V1_TaskUpdate

/// The identity and settings of a framework. A framework that restarts with the same ID keeps its tasks.
public struct FrameworkOptions: Sendable {
  /// The ID of the framework: 1 to 64 letters, digits, `-`, `_` and `.`.
  public var id: String
  /// A name for people, up to 256 bytes. Empty: the ID.
  public var name = ""
  /// The role, which decides the framework's share of the cluster. Empty: your default role.
  public var role = ""
  /// How long its tasks continue without a session, up to 3,650 days. Zero: they are cancelled at once.
  public var failover = Duration.seconds(60)
  /// How long you keep an offer while others wait, up to the operator's limit. Zero: one second at first.
  public var answerTime = Duration.zero
  /// The variables for finding the cluster, such as `REEVE_CLUSTER`. `nil`: those of this process.
  public var environment: [String: String]?

  /// Creates options with your default role, and a failover time of 60 seconds.
  public init(id: String) { self.id = id }
}

extension Resources {
  /// Creates a size with CPUs in steps of 0.001. Memory and disk are limits of the tasks, unless they are 0.
  public init(cpus: Double, memoryBytes: Int64 = 0, diskBytes: Int64 = 0) {
    self.init()
    self.cpus = cpus
    self.memoryBytes = memoryBytes
    self.diskBytes = diskBytes
  }
}

extension Constraint {
  /// Requires that the attribute has one of the values. Every node has the attributes `node` and `rack`.
  public init(_ attribute: String, in values: [String]) {
    self.init()
    self.attribute = attribute
    self.values = values
  }

  /// Requires that the attribute has none of the values. Nodes without the attribute qualify, too.
  public init(_ attribute: String, notIn values: [String]) {
    self.init(attribute, in: values)
    negated = true
  }
}

extension Demand {
  /// Creates a demand. Set its other properties for ports, inputs, a container, racks or several nodes.
  /// - Parameters:
  ///   - key: Your number for this demand, which its offers repeat. Each demand needs another one.
  ///   - resources: The size of one slice.
  ///   - gpus: The GPUs of one slice: a whole number, or a fraction of one.
  ///   - count: The number of slices.
  ///   - constraints: Conditions that the node must meet. The tasks in these slices inherit them.
  ///   - prefer: Conditions for the nodes that you get first. Offers then name their node.
  ///   - pinned: Whether each offer names its node, and its tasks stay there. Otherwise Reeve chooses the node.
  public init(
    key: UInt32 = 0,
    resources: Resources,
    gpus: Double = 0,
    count: Int,
    constraints: [Constraint] = [],
    prefer: [Constraint] = [],
    pinned: Bool = false
  ) {
    self.init()
    self.key = key
    self.resources = resources
    self.count = Int32(clamping: count)
    self.constraints = constraints
    self.prefer = prefer
    self.pinned = pinned
    self.gpus = gpus
  }
}

extension TaskSpec {
  /// Creates a task for an offer.
  /// - Parameters:
  ///   - id: An ID that is new in the framework.
  ///   - command: The program and its arguments. No shell is involved.
  ///   - resources: The reservation. The task fails if it uses more memory or disk, unless that amount is 0.
  ///     `nil`: a whole slice.
  public init(id: String, command: [String], resources: Resources? = nil) {
    self.init()
    taskID = id
    self.command = command
    guard let resources else { return }
    cpus = resources.cpus
    memoryBytes = resources.memoryBytes
    diskBytes = resources.diskBytes
  }
}

extension TaskUpdate {
  /// The ports of a running task.
  public var ports: [Int] { resourceIds["port", default: ""].split(separator: ",").compactMap { Int($0) } }

  /// Whether the task has completed, has failed or was cancelled.
  public var hasEnded: Bool { state == .completed || state == .failed || state == .cancelled }
}
