/// A rack, as shown to users.
package struct RackView: Hashable, Sendable {
  package enum Connectivity: String, Sendable, CaseIterable {
    case connected
    /// The rack scheduler is connected, but some of its nodes haven't reported yet.
    case recovering
    case away
  }

  package var number: RackNumber
  package var name: String
  package var state: Connectivity
  package var address: String
  package var nodes: Int
  /// Sum over the nodes that accept tasks.
  package var occupancy: Occupancy
  /// Number of attempts that wait or run on the rack.
  package var assigned: Int
  package var generation: Generation
  /// The release of the rack scheduler. Empty: unknown.
  package var version: String

  package init(
    number: RackNumber,
    name: String,
    state: Connectivity,
    address: String = "",
    nodes: Int = 0,
    occupancy: Occupancy = Occupancy(),
    assigned: Int = 0,
    generation: Generation = .none,
    version: String = ""
  ) {
    self.number = number
    self.name = name
    self.state = state
    self.address = address
    self.nodes = nodes
    self.occupancy = occupancy
    self.assigned = assigned
    self.generation = generation
    self.version = version
  }
}

/// A node, as shown to users.
package struct NodeView: Hashable, Sendable {
  package var status: NodeStatus
  package let occupancy: Occupancy
  package var rack: String
  /// `nil`: the node isn't drained.
  package var drain: Drain?
  package var windows: [MaintenanceWindow] = []
  /// The active ones, sorted by user.
  package var bars: [NodeBar] = []
  /// The task on several nodes that waits for the node, as `JOB/TASK`, or its framework. Empty: none.
  package var plannedFor = ""
  /// Only the query `nodeLoads` sets them.
  package var loads: [Load] = []

  /// The running tasks of one framework and one user.
  package struct Load: Hashable, Sendable {
    package var framework: JobID
    package var user: String
    package var tasks = 0
    /// Gangs among `tasks` that another node counts first.
    package var repeatedTasks = 0
    package var requested = ResourceSet.zero

    package init(framework: JobID, user: String) {
      self.framework = framework
      self.user = user
    }
  }

  package init(status: NodeStatus, rack: String, drain: Drain? = nil, usableDisk: Int64 = .max) {
    occupancy = Occupancy(status, usableDisk: usableDisk)
    self.status = status
    self.rack = rack
    self.drain = drain
  }
}
