/// The resources that a rack offers to the master, node by node.
///
/// The first offer of a session lists all nodes. Later ones list only the nodes that have changed.
package struct RackOffer: Hashable, Sendable {
  package var nodes: [NodeOffer]
  /// The whole backlog, sorted by shape. Shapes that the session hasn't defined are left out.
  package var backlog: [ShapeBacklog]
  /// The lowest priority among the attempts of each role, sorted by role.
  package var lowestPriorities: [RolePriority]
  /// The longest time that a task should wait for a node with its inputs. `nil`: the rack ignores data.
  package var localityWait: TimeSpan?

  /// The number of tasks of a shape that wait at the rack.
  package struct ShapeBacklog: Hashable, Sendable {
    package var shape: ShapeNumber
    package var count: Int

    package init(shape: ShapeNumber, count: Int) {
      self.shape = shape
      self.count = count
    }
  }

  package struct RolePriority: Hashable, Sendable {
    package var role: RoleNumber
    package var priority: Int32

    package init(role: RoleNumber, priority: Int32) {
      self.role = role
      self.priority = priority
    }
  }

  package init(
    nodes: [NodeOffer] = [],
    backlog: [ShapeBacklog] = [],
    lowestPriorities: [RolePriority] = [],
    localityWait: TimeSpan? = nil
  ) {
    self.nodes = nodes
    self.backlog = backlog
    self.lowestPriorities = lowestPriorities
    self.localityWait = localityWait
  }
}

/// The values of one node that decide which tasks can start there.
package struct NodeOffer: Hashable, Sendable {
  package enum Availability: UInt8, CaseIterable, Sendable {
    case open
    /// The node takes one task, because tasks have failed there and not elsewhere.
    case onTrial
    /// Attempts are being preempted. The free resources belong to the preemptors.
    case preempting
    /// The node takes no tasks for a short time.
    case paused
    /// The node is drained, unhealthy or suspect.
    case outOfService
    /// The node is lost, hasn't registered yet, or belongs to another rack.
    case absent

    /// Whether the node counts in the resources of the cluster.
    package var isInService: Bool { self != .outOfService && self != .absent }
  }

  package var node: NodeNumber
  package var availability: Availability
  /// Negative: launches wait on the node for resources.
  package var free: Resources
  /// Number of attempts and granted reservations.
  package var occupants: Int
  package var extras: UsedExtras
  /// `nil`: unchanged.
  package var profile: NodeProfile?

  package init(
    node: NodeNumber,
    availability: Availability = .open,
    free: Resources,
    occupants: Int = 0,
    extras: UsedExtras = UsedExtras(),
    profile: NodeProfile? = nil
  ) {
    self.node = node
    self.availability = availability
    self.free = free
    self.occupants = occupants
    self.extras = extras
    self.profile = profile
  }
}

/// The values of a node that tasks don't change.
package struct NodeProfile: Hashable, Sendable {
  package var name: String
  package var total: Resources
  /// Custom resources without IDs. Sorted by name, without repeats.
  package var units: [CustomResourceAmount]
  /// Sorted by name, which repeats for several values.
  package var attributes: [TaskTemplate.Variable]

  package init(
    name: String,
    total: Resources,
    units: [CustomResourceAmount] = [],
    attributes: [TaskTemplate.Variable] = []
  ) {
    self.name = name
    self.total = total
    self.units = units
    self.attributes = attributes
  }
}

/// The parts of a node that are in use, besides CPU, memory and disk.
package struct UsedExtras: Hashable, Sendable {
  /// Number of GPUs that belong to one task each.
  package var wholeGPUs: Int64 = 0
  package var sharedGPUs: [SharedGPU] = []
  /// Other custom resources. Sorted by name, without repeats.
  package var units: [CustomResourceAmount] = []
  /// The anti-affinity name of each occupant that has one.
  package var groups: [String] = []
  /// Number of occupants that need the node for themselves.
  package var exclusiveCount = 0

  /// A GPU of which tasks have fractions.
  package struct SharedGPU: Hashable, Sendable {
    /// Index among the node's GPUs. Negative: the agent hasn't reported its choice yet.
    package var device: Int
    /// Thousandths in use.
    package var usedMillis: Int64

    package init(device: Int, usedMillis: Int64) {
      self.device = device
      self.usedMillis = usedMillis
    }
  }

  package init() {}

  package var isEmpty: Bool {
    wholeGPUs == 0 && exclusiveCount == 0 && sharedGPUs.isEmpty && units.isEmpty && groups.isEmpty
  }
}
