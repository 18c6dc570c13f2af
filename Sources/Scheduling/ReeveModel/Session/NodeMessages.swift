/// The full report of a node that opens its session.
package struct NodeRegistration: Hashable, Sendable {
  package var node: NodeNumber
  package var name: String
  /// Random ID, created with the agent's outbox.
  package var incarnation: UInt64
  /// Grows with each registration of an incarnation, so that delayed ones are recognised.
  package var serial: UInt64
  /// Address for other agents, as `node@host:port`.
  package var address: String
  package var total: Resources
  /// Attributes for constraints, besides node and rack. Sorted by name, which repeats for several values.
  package var attributes: [TaskTemplate.Variable]
  /// Custom resources of the node. Sorted by name, without repeats.
  package var units: [CustomResourceAmount]
  package var running: [HeldAttempt]
  /// Results that aren't acknowledged yet.
  package var ends: [TaskEnd]
  /// The highest generation that the agent has obeyed.
  package var obeyed: Generation
  package var health: NodeHealth
  /// `nil`: the node has no files to lose.
  package var writes: NodeWrites?
  /// Whether the agent has maintenance windows, which may have been cancelled meanwhile.
  package var knowsWindows = false
  /// The release of the agent. Empty: unknown.
  package var version = ""

  /// A running attempt with its resources.
  package struct HeldAttempt: Hashable, Sendable {
    package var start: TaskStart
    package var resources: Resources
    /// Placement needs of the attempt, such as custom resources and exclusive use.
    package var placement: PlacementRequest
    /// Index of the GPU of which the attempt has a fraction. `nil`: it has no fraction.
    package var sharedGPU: Int?

    package init(start: TaskStart, resources: Resources, placement: PlacementRequest = .none) {
      self.start = start
      self.resources = resources
      self.placement = placement
    }
  }

  package init(
    node: NodeNumber,
    name: String,
    incarnation: UInt64,
    serial: UInt64 = 0,
    address: String,
    total: Resources,
    attributes: [TaskTemplate.Variable] = [],
    units: [CustomResourceAmount] = [],
    running: [HeldAttempt] = [],
    ends: [TaskEnd] = [],
    obeyed: Generation = .none,
    health: NodeHealth = .healthy
  ) {
    self.node = node
    self.name = name
    self.incarnation = incarnation
    self.serial = serial
    self.address = address
    self.total = total
    self.attributes = attributes
    self.units = units
    self.running = running
    self.ends = ends
    self.obeyed = obeyed
    self.health = health
  }

  /// Sets the node of all attempts to the registering one, so that an agent can't speak for another node.
  package mutating func attributeToSender() {
    for i in running.indices { running[i].start.node = node }
    for i in ends.indices { ends[i].node = node }
  }
}

/// Changes on a node since its last report, in order.
package struct NodeReport: Hashable, Sendable {
  package var starts: [TaskStart]
  package var ends: [TaskEnd]
  /// Launches that the node returned without starting them.
  ///
  /// Either they exceed the node, waited there for too long, were killed before the start, or the node was
  /// unhealthy.
  package var refused: [TaskAttempt]
  /// Attempts whose resources changed since the launch or the last report.
  package var resized: [ResizedAttempt] = []
  /// Attempts that got a fraction of a GPU.
  package var sharedGPUs: [SharedGPUGrant] = []
  package var data = NodeData()
  /// `nil`: unchanged.
  package var health: NodeHealth?
  package var usage: NodeUse?
  /// All attributes, after the node has lost or regained a driver. `nil`: unchanged.
  package var attributes: [TaskTemplate.Variable]?
  /// All waits, sorted by attempt. `nil`: unchanged. A session starts with none.
  package var waits: [AttemptWait]?
  /// The bytes of disk that all attempts together can request now, including the running ones. `nil`:
  /// unchanged. A session starts with the node's total.
  package var usableDisk: Int64?
  /// `nil`: unchanged.
  package var writes: NodeWrites?

  package init(
    starts: [TaskStart] = [],
    ends: [TaskEnd] = [],
    refused: [TaskAttempt] = [],
    health: NodeHealth? = nil
  ) {
    self.starts = starts
    self.ends = ends
    self.refused = refused
    self.health = health
  }

  package var isEmpty: Bool {
    starts.isEmpty && ends.isEmpty && refused.isEmpty && data.isEmpty && health == nil
      && usage == nil && resized.isEmpty && attributes == nil && waits == nil && sharedGPUs.isEmpty
      && usableDisk == nil && writes == nil
  }

  /// Sets the node of all attempts, so that an agent can't speak for another node.
  package mutating func attribute(to sender: NodeNumber) {
    for i in starts.indices { starts[i].node = sender }
    for i in ends.indices { ends[i].node = sender }
  }
}

/// The GPU of which an attempt has a fraction. The agent chooses it, and the rack counts what is left of it.
package struct SharedGPUGrant: Hashable, Sendable {
  package var attempt: AttemptID
  /// Index among the node's GPUs.
  package var device: Int

  package init(attempt: AttemptID, device: Int) {
    self.attempt = attempt
    self.device = device
  }
}

/// An attempt with its new resources.
package struct ResizedAttempt: Hashable, Sendable {
  package var attempt: AttemptID
  package var resources: Resources

  package init(attempt: AttemptID, resources: Resources) {
    self.attempt = attempt
    self.resources = resources
  }
}

/// Commands of a rack scheduler for a node.
package struct NodeCommands: Hashable, Sendable {
  package var launches: LaunchBatch
  package var kills: [KillCommand]
  package var acknowledged: [AttemptID]
  /// Launches that the node must return if they haven't started.
  package var recalled: [AttemptID] = []
  package var messages: TaskMessages
  package var signals: [AttemptSignal] = []
  package var data = NodeDataCommands()
  /// The last lost epoch of a power cut that the master has journaled. `.none`: no news.
  package var recordedPowerCut = WriteEpoch.none
  /// Answers all failed prologs and epilogs.
  package var confirmsDrain = false
  /// Answers the `HookFailure` of this task without a drain.
  package var excusedTask: TaskNumber?
  /// The maintenance windows of the node, sorted by start. `nil`: unchanged.
  package var windows: [Range<WallTime>]?
  /// Replaces the promises of this session. `nil`: unchanged.
  package var promisedMemory: [PromisedMemory]?

  package init() {
    launches = LaunchBatch()
    kills = []
    acknowledged = []
    messages = TaskMessages()
  }

  package var isEmpty: Bool {
    launches.isEmpty && kills.isEmpty && acknowledged.isEmpty && recalled.isEmpty && messages.isEmpty
      && data.isEmpty && recordedPowerCut == .none && !confirmsDrain && signals.isEmpty && windows == nil
      && promisedMemory == nil && excusedTask == nil
  }
}
