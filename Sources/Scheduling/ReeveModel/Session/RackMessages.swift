/// The first message of a rack-scheduler process, for one rack or as a standby.
package struct RackHello: Hashable, Sendable {
  /// The relation between the process and the rack.
  package enum Claim: UInt8, CaseIterable, Sendable {
    /// The process owns the rack by name. It gets the rack unless another owner is connected.
    case own
    /// The process got the rack as a standby. It keeps the rack unless another process has it now.
    case adopted
    /// The process takes any rack without a scheduler. `rack` is empty.
    case standby
  }

  package var rack: String
  package var claim: Claim
  /// Address for agents, as `host:port`.
  package var address: String
  /// Random ID of this rack scheduler. A process has one for each rack that it serves or could serve.
  package var incarnation: UInt64
  /// The release of the process. Empty: unknown.
  package var version = ""

  package init(rack: String, claim: Claim = .own, address: String, incarnation: UInt64) {
    self.rack = rack
    self.claim = claim
    self.address = address
    self.incarnation = incarnation
  }
}

/// The master's answer to `RackHello`: the rack, its generation and the nodes to expect.
package struct RackAssignment: Hashable, Sendable {
  package var rack: RackNumber
  package var name: String
  package var term: Term
  package var generation: Generation
  package var nodes: [RegisteredNode]
  /// Nodes of the rack with a drain or a maintenance window.
  package var services: [ServiceChange]
  /// Placement rule for tasks that don't set one.
  package var placement: PlacementRule
  /// Silence after which a node is lost.
  package var nodeTimeout: TimeSpan
  /// Nodes that were removed from the cluster. Their numbers are never reused.
  package var removed: [NodeNumber]

  package init(
    rack: RackNumber,
    name: String,
    term: Term,
    generation: Generation,
    nodes: [RegisteredNode],
    services: [ServiceChange] = [],
    placement: PlacementRule = .pack,
    nodeTimeout: TimeSpan = Limits.defaultNodeTimeout,
    removed: [NodeNumber] = []
  ) {
    self.rack = rack
    self.name = name
    self.term = term
    self.generation = generation
    self.nodes = nodes
    self.services = services
    self.placement = placement
    self.nodeTimeout = nodeTimeout
    self.removed = removed
  }
}

/// A node in the registry.
package struct RegisteredNode: Hashable, Sendable {
  package var number: NodeNumber
  package var name: String
  /// The lowest generation that may command the node, if it was in another rack.
  ///
  /// Its agent may have obeyed the other rack's generation, and never obeys a lower one.
  package var lowestGeneration: Generation
  /// Whether the node only simulates its tasks. Its first placement decides that, and racks aren't told.
  package var isVirtual: Bool

  package init(
    number: NodeNumber,
    name: String,
    lowestGeneration: Generation = .none,
    isVirtual: Bool = false
  ) {
    self.number = number
    self.name = name
    self.lowestGeneration = lowestGeneration
    self.isVirtual = isVirtual
  }
}

/// A report of a rack. As a registration it is complete, later it has only changes, in order.
package struct RackReport: Hashable, Sendable {
  /// The last batch of launches that `offer` accounts for.
  package var countedIn: UInt64
  /// Attempts in the rack's backlog. Only set in a registration.
  package var waiting: [TaskAttempt]
  /// Attempts that started. In a registration: all running attempts.
  package var started: [TaskStart]
  package var ends: [TaskEnd]
  /// Attempts returned before they started. They keep their position in the queue and use no retry.
  package var returned: [TaskAttempt]
  /// Attempts on lost nodes, or on nodes that returned without them.
  package var lost: [LostAttempt]
  package var offer: RackOffer?
  /// Nodes that changed. In a registration: all nodes.
  package var nodes: [NodeStatus]
  /// Reservations that now have a node.
  package var grantedReservations: [GrantedReservation]
  /// Reservations that failed or ended because no node fits, or the node is gone.
  package var lostReservations: [ReservationID]
  package var preempted: [PreemptedAttempt]
  package var data = DataExchange()

  /// Takes all nodes out of service if the rack scheduler has an earlier version. Their tasks continue.
  package mutating func consider(version: String) {
    guard ReleaseVersion.isOutdated(version) else { return }
    for i in nodes.indices { nodes[i].health = nodes[i].health.considering(version, of: "rack scheduler") }
    for i in offer?.nodes.indices ?? 0..<0 where offer?.nodes[i].availability.isInService == true {
      offer?.nodes[i].availability = .outOfService
    }
  }

  package init() {
    countedIn = 0
    waiting = []
    started = []
    ends = []
    returned = []
    lost = []
    nodes = []
    grantedReservations = []
    lostReservations = []
    preempted = []
  }

  /// Whether the report has no content.
  package var isEmpty: Bool {
    started.isEmpty && ends.isEmpty && returned.isEmpty && lost.isEmpty && offer == nil && nodes.isEmpty
      && waiting.isEmpty && grantedReservations.isEmpty && lostReservations.isEmpty && preempted.isEmpty
      && data.isEmpty
  }
}

/// An attempt on a lost node, or on a node that no longer has it.
package struct LostAttempt: Hashable, Sendable {
  package var name: TaskAttempt
  package var node: NodeNumber

  package init(_ name: TaskAttempt, on node: NodeNumber) {
    self.name = name
    self.node = node
  }
}

package struct NodeStatus: Hashable, Sendable {
  package enum Liveness: String, Sendable, CaseIterable {
    case up
    case suspect
    case lost
    /// The node is in the registry, but hasn't reported since its rack scheduler started.
    case unknown
  }

  package var number: NodeNumber
  package var name: String
  package var state: Liveness
  package var total: Resources
  package var free: Resources
  package var running: Int
  /// Address for other agents, as `node@host:port`.
  package var address: String
  /// Attributes reported by the agent. Sorted by name, which repeats for several values.
  package var attributes: [TaskTemplate.Variable]
  package var data = DataFigures()
  /// The images on the node. `nil`: unchanged since the last report, or not asked for.
  package var images: [NodeImage]?
  /// The last reported usage. `nil`: never measured.
  package var usage: NodeUse?
  package var waits: [AttemptWait] = []
  /// From the last registration of its agent. 0: the rack scheduler has had none.
  package var incarnation: UInt64 = 0
  /// `nil`: never reported.
  package var writes: NodeWrites?
  /// The last reported health.
  package var health: NodeHealth
  /// Why the node is lost, or why the rack avoids it after failures. Empty: neither.
  ///
  /// A node is avoided if tasks fail there and not elsewhere. It gets no tasks, or one at a time.
  package var trialReason: String
  /// The tasks whose failures have made the rack avoid the node, oldest first.
  package var failedTasks: [TaskNumber] = []
  /// The last contact with a lost node. `.none`: unknown.
  package var silentSince = WallTime.none
  /// A higher generation that the agent has obeyed in another rack, so that it rejects this one. `nil`: none.
  package var foreignGeneration: Generation?
  /// Custom resources in total and free. Sorted by name, without repeats.
  package var units: [CustomResourceAmount]
  package var unitsFree: [CustomResourceAmount]
  /// The free thousandths of each GPU that fractions use. `unitsFree` doesn't count these GPUs.
  package var gpuRemainders: [Int64] = []
  /// The release of the agent. Empty: unknown.
  package var version = ""

  package init(
    number: NodeNumber,
    name: String,
    state: Liveness,
    total: Resources = .zero,
    free: Resources = .zero,
    running: Int = 0,
    address: String = "",
    attributes: [TaskTemplate.Variable] = [],
    health: NodeHealth = .healthy,
    trialReason: String = "",
    units: [CustomResourceAmount] = [],
    unitsFree: [CustomResourceAmount] = []
  ) {
    self.number = number
    self.name = name
    self.state = state
    self.total = total
    self.free = free
    self.running = running
    self.address = address
    self.attributes = attributes
    self.health = health
    self.trialReason = trialReason
    self.units = units
    self.unitsFree = unitsFree
  }

  /// The unused GPUs and the free parts of shared ones, in thousandths.
  package var freeGPUMillis: Int64 { freeMillis(of: CustomResourceAmount.gpuName) }

  /// The largest request for GPUs that fits, in thousandths.
  package var largestGPURequest: Int64 {
    gpuRemainders.reduce(unitsFree[CustomResourceAmount.gpuName]?.millis ?? 0, max)
  }

  /// The free amount of a custom resource, in thousandths.
  package func freeMillis(of name: String) -> Int64 {
    let unused = unitsFree[name]?.millis ?? 0
    return name == CustomResourceAmount.gpuName ? unused.saturatingAdd(gpuRemainders.reduce(0, +)) : unused
  }
}

/// Commands of the master for a rack.
package struct RackCommands: Hashable, Sendable {
  /// Number of this batch of launches, counted from 1 in each session. 0: no launches.
  package var batch: UInt64
  package var launches: LaunchBatch
  package var kills: [KillCommand]
  /// Results that are journaled or no longer count.
  package var acknowledged: [AttemptID]
  package var recalls: [Recall]
  /// Shapes that this session hasn't defined yet.
  package var shapes: [NumberedShape] = []
  /// Shapes that the rack forgets first. Their numbers may be defined again.
  package var droppedShapes: [ShapeNumber] = []
  /// Whether the rack drops the templates of earlier messages. It comes with launches or dropped shapes.
  package var dropsTemplates = false
  /// All nodes that are closed because of claims. Only suggested launches may start there.
  ///
  /// `nil`: unchanged. A session starts with none.
  package var closedNodes: [NodeNumber]?
  /// Replaces the promises of this session. `nil`: unchanged.
  package var promisedMemory: [PromisedMemory]?
  package var suggestions: [NodeSuggestion] = []
  package var reservations: [ReservationRequest]
  /// Launches in this message that use a reservation. Resources that they leave over become free.
  package var reservationUses: [ReservationUse]
  package var releases: [ReservationID]
  /// Role and priority of running attempts: after a registration, and after changes.
  package var attemptFacts: [AttemptFacts]
  /// Changed drains and windows, in order.
  package var services: [ServiceChange]
  /// Nodes that now belong to the rack.
  package var arrivals: [RegisteredNode]
  /// Nodes that now belong to another rack, with their attempts.
  package var departures: [NodeNumber]
  /// Nodes that were removed from the cluster. The rack ends their sessions and rejects new ones.
  package var removals: [NodeNumber] = []
  package var recordedPowerCuts: [RecordedPowerCut] = []
  /// New placement rule for tasks that don't set one. `nil`: unchanged.
  package var placement: PlacementRule?
  package var messages: TaskMessages
  package var signals: [AttemptSignal] = []
  package var data = DataExchange()

  package init() {
    batch = 0
    launches = LaunchBatch()
    kills = []
    acknowledged = []
    recalls = []
    reservations = []
    reservationUses = []
    releases = []
    attemptFacts = []
    services = []
    arrivals = []
    departures = []
    messages = TaskMessages()
  }

  package var isEmpty: Bool { acknowledged.isEmpty && isOnlyAcknowledgements }

  /// Whether the commands have no content except acknowledgements.
  package var isOnlyAcknowledgements: Bool {
    launches.isEmpty && kills.isEmpty && recalls.isEmpty && shapes.isEmpty && closedNodes == nil
      && suggestions.isEmpty && reservations.isEmpty
      && releases.isEmpty
      && attemptFacts.isEmpty && services.isEmpty && arrivals.isEmpty && departures.isEmpty
      && placement == nil && promisedMemory == nil
      && messages.isEmpty && reservationUses.isEmpty && data.isEmpty && removals.isEmpty
      && recordedPowerCuts.isEmpty && droppedShapes.isEmpty && signals.isEmpty
  }
}

/// Asks the rack to return tasks of a shape from its backlog, the last ones first.
package struct Recall: Hashable, Sendable {
  package var shape: ShapeNumber
  package var count: Int

  package init(shape: ShapeNumber, count: Int) {
    self.shape = shape
    self.count = count
  }
}

package struct NumberedShape: Hashable, Sendable {
  package var number: ShapeNumber
  package var shape: Shape

  package init(number: ShapeNumber, shape: Shape) {
    self.number = number
    self.shape = shape
  }
}
