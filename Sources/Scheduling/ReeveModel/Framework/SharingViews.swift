/// A framework, as shown to users.
package struct FrameworkView: Hashable, Sendable {
  package enum Presence: String, Sendable, CaseIterable {
    case connected
    /// The stream has ended. The framework may return.
    case away
  }

  /// Why the framework gets no more offers now. Codes are part of the API.
  package enum OfferCode: String, Sendable, CaseIterable {
    /// The stream has ended, and offers need a stream.
    case away
    /// The framework has no demand.
    case noDemand = "no-demand"
    /// All demanded resources are offered, but not answered yet.
    case offered
    /// Earlier offers were declined or expired, so the next ones come after a delay.
    case resting
    /// The role has reached its limit.
    case limit
    /// Other roles or frameworks are further below their fair share and come first.
    case share
    /// Resources for one of its shapes are being reserved.
    case gathering
    /// No rack has enough free resources for one of its shapes.
    case resources
    /// No rack with a node is connected.
    case noRack = "no-rack"
    /// The master's disk is nearly full, so no tasks are started.
    case diskLow = "disk-low"
    /// The demand arrived a moment ago.
    case notYetConsidered = "not-yet-considered"
  }

  package var info: FrameworkInfo
  package var state: Presence
  /// Time until a disconnected framework is removed.
  package var leaves: TimeSpan
  package var used: ResourceSet
  package var offered: Resources
  /// The dominant share of used and offered resources.
  package var share: Double
  /// The share that results from the role's weight and all demand.
  package var fairShare: Double
  package var demands: [DemandView]
  /// Progress of the framework's tasks.
  package var job: JobProgress
  package var code: OfferCode
  /// The reason in a sentence for users.
  package var sentence: String
  package var history = ShareHistory()
  package var offerCounts = OfferCounts()

  /// The offers that have ended in each way, since the master became the leader.
  package struct OfferCounts: Hashable, Sendable {
    package var accepted = 0
    package var declined = 0
    package var expired = 0
    package var rescinded = 0

    package init() {}
  }

  package struct DemandView: Hashable, Sendable {
    package var key: UInt32
    package var resources: Resources
    package var units: [CustomResourceAmount]
    /// The number of nodes of one slice.
    package var nodes: Int
    package var constraints: [AttributeConstraint]
    /// Demanded tasks that aren't submitted yet.
    package var count: Int
    package var offered: Int
    /// Number of consecutive offers that were declined or expired.
    package var declines: Int
    /// Time until the next offer for this demand.
    package var remainingPause: TimeSpan

    package init(
      key: UInt32,
      resources: Resources,
      units: [CustomResourceAmount] = [],
      nodes: Int = 1,
      constraints: [AttributeConstraint] = [],
      count: Int,
      offered: Int,
      declines: Int,
      remainingPause: TimeSpan
    ) {
      self.key = key
      self.resources = resources
      self.units = units
      self.nodes = nodes
      self.constraints = constraints
      self.count = count
      self.offered = offered
      self.declines = declines
      self.remainingPause = remainingPause
    }
  }

  package init(
    info: FrameworkInfo,
    state: Presence,
    leaves: TimeSpan = .zero,
    used: ResourceSet = .zero,
    offered: Resources = .zero,
    share: Double = 0,
    fairShare: Double = 0,
    demands: [DemandView] = [],
    job: JobProgress,
    code: OfferCode,
    sentence: String
  ) {
    self.info = info
    self.state = state
    self.leaves = leaves
    self.used = used
    self.offered = offered
    self.share = share
    self.fairShare = fairShare
    self.demands = demands
    self.job = job
    self.code = code
    self.sentence = sentence
  }
}

/// An unanswered offer, as shown to users.
package struct OfferView: Hashable, Sendable {
  package var id: OfferID
  package var framework: JobID
  package var role: String
  package var rack: String
  package var resources: Resources
  package var units: [CustomResourceAmount]
  /// The number of nodes of one slice.
  package var nodes: Int
  package var count: Int
  package var age: TimeSpan
  /// Time until the offer expires.
  package var expires: TimeSpan

  package init(
    id: OfferID,
    framework: JobID,
    role: String,
    rack: String,
    resources: Resources,
    units: [CustomResourceAmount] = [],
    nodes: Int = 1,
    count: Int,
    age: TimeSpan,
    expires: TimeSpan
  ) {
    self.id = id
    self.framework = framework
    self.role = role
    self.rack = rack
    self.resources = resources
    self.units = units
    self.nodes = nodes
    self.count = count
    self.age = age
    self.expires = expires
  }
}

/// A role, as shown to users.
package struct RoleView: Hashable, Sendable {
  package var role: Role
  /// Number of frameworks, including disconnected ones.
  package var frameworks: Int
  package var used: ResourceSet
  package var offered: Resources
  /// The dominant share of resources that its frameworks use or are offered.
  package var share: Double
  /// The share that results from the weight and all demand.
  package var fairShare: Double
  package var history: ShareHistory
  /// `nil`: the role has its fair share, or no more demand.
  package var blocked: BlockedShape?
  /// Work that the role's tasks lost by preemption.
  package var wasted: WastedWork

  package init(
    role: Role,
    frameworks: Int = 0,
    used: ResourceSet = .zero,
    offered: Resources = .zero,
    share: Double = 0,
    fairShare: Double = 0,
    history: ShareHistory = ShareHistory(),
    blocked: BlockedShape? = nil,
    wasted: WastedWork = WastedWork()
  ) {
    self.role = role
    self.frameworks = frameworks
    self.used = used
    self.offered = offered
    self.share = share
    self.fairShare = fairShare
    self.history = history
    self.blocked = blocked
    self.wasted = wasted
  }
}
