/// An amount of CPU, memory and disk.
public struct Resources: Hashable, Sendable {
  /// Number of cores. 0.5 is half a core.
  public var cpus: Double
  /// Bytes.
  public var memory: Int64
  /// Bytes.
  public var disk: Int64

  public init(cpus: Double, memory: Int64 = 64 << 20, disk: Int64 = 0) {
    self.cpus = cpus
    self.memory = memory
    self.disk = disk
  }
}

/// The identity and settings of a framework. A framework that restarts with the same ID keeps its tasks.
public struct FrameworkOptions: Sendable {
  /// The ID of the framework and of the job that contains its tasks. 1 to 64 letters, digits, `-`, `_` and
  /// `.`.
  public var id: String
  /// A name for users. Empty: the ID.
  public var name = ""
  /// Roles share the cluster by their weights.
  public var role = "default"
  /// Leave it empty. The owner is the user of the token, and the master rejects any other name.
  public var user = ""
  /// How long its tasks continue after its stream has ended. Zero: they are stopped at once.
  public var failover = Duration.seconds(60)
  /// Contains `REEVE_ADDRESS` and `REEVE_TOKEN_FILE`. `nil`: the environment of this process.
  public var environment: [String: String]?

  public init(id: String) { self.id = id }
}

/// A condition for an attribute of a node.
///
/// Every node has the attributes `node` and `rack` with their names, and those that its agent was started
/// with.
public struct Constraint: Hashable, Sendable {
  public var attribute: String
  public var values: [String]
  /// Whether the attribute must have none of the values. Nodes without the attribute then match, too.
  public var isNegated: Bool

  public init(_ attribute: String, in values: [String]) {
    (self.attribute, self.values, isNegated) = (attribute, values, false)
  }

  public init(_ attribute: String, notIn values: [String]) {
    (self.attribute, self.values, isNegated) = (attribute, values, true)
  }
}

/// Slices of one shape that a framework wants, in addition to those it has accepted.
public struct Demand: Hashable, Sendable {
  /// Chosen by the framework. Offers for this demand contain it.
  public var key: UInt32
  public var shape: Resources
  public var count: Int
  /// Names of preferred racks. For the time `wait`, only they are used.
  public var racks: [String]
  public var wait: Duration
  /// Whether each slice must be on a known node. Its rack reserves the resources there.
  public var pinned: Bool
  /// Conditions that a node must all meet. Tasks that use the demand run only on such nodes.
  public var constraints: [Constraint]

  public init(
    key: UInt32 = 0,
    shape: Resources,
    count: Int,
    racks: [String] = [],
    wait: Duration = .zero,
    constraints: [Constraint] = [],
    pinned: Bool = false
  ) {
    self.key = key
    self.shape = shape
    self.count = count
    self.racks = racks
    self.wait = wait
    self.pinned = pinned
    self.constraints = constraints
  }
}

/// Slices of one shape on one rack. Each slice can hold one or several tasks.
public struct Offer: Hashable, Sendable {
  public let id: UInt64
  /// The key of the demand.
  public let key: UInt32
  public let shape: Resources
  public let count: Int
  public let rack: String
  /// The node of the slices, if they are pinned. `nil`: the rack chooses a node for each task.
  public let node: String?
  /// Time from the creation of the offer to its expiry.
  public let expires: Duration
}

/// A task that runs in a slice.
public struct FrameworkTask: Hashable, Sendable {
  /// Must never be reused within the framework.
  public var id: String
  public var command: [String]
  public var environment: [String: String]
  public var resources: Resources
  /// The longest run time. `nil`: unlimited.
  public var timeLimit: Duration?
  /// How often the task is automatically started again if it fails.
  public var retries: Int

  public init(
    id: String,
    command: [String],
    environment: [String: String] = [:],
    resources: Resources,
    timeLimit: Duration? = nil,
    retries: Int = 0
  ) {
    self.id = id
    self.command = command
    self.environment = environment
    self.resources = resources
    self.timeLimit = timeLimit
    self.retries = retries
  }
}

/// The current state of a task, sent repeatedly until the framework acknowledges it.
public struct TaskUpdate: Hashable, Sendable {
  public enum State: Sendable {
    /// The framework has no such task.
    case unknown
    /// The task was accepted, or it waits to be placed again.
    case queued
    case assigned
    case running
    case succeeded
    case failed
    case cancelled

    public var isTerminal: Bool { self == .succeeded || self == .failed || self == .cancelled }
  }

  public let task: String
  public let state: State
  /// A code such as `out-of-memory`. Empty: no problem.
  public let reason: String
  /// The exit code, or the negative number of a signal.
  public let status: Int32
  /// The node of the task. Empty: it hasn't started.
  public let node: String
}

/// A rejected request, or a failed connection to the master.
public struct FrameworkError: Error, Hashable, Sendable, CustomStringConvertible {
  /// A code for programs, such as `conflict`, `too-large` or `unavailable`. The command line uses the same
  /// codes.
  public let code: String
  /// The invalid field. Empty: the error isn't about a single field.
  public let field: String
  /// A description for users.
  public let message: String

  public var description: String { field.isEmpty ? message : "\(field): \(message)" }
}
