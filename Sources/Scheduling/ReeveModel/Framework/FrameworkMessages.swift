/// The subscription of a framework. The same ID restores its tasks and role.
package struct FrameworkInfo: Hashable, Sendable {
  /// The ID of the framework, and of the open job with its tasks.
  package var id: JobID
  /// The name for display.
  package var name: String
  package var role: String
  package var user: String
  /// How long its tasks continue after its stream has ended. Zero: they are stopped at once.
  package var failover: TimeSpan

  /// The ID under which the built-in queue is listed.
  package static let batchID = JobID(Role.batchName)

  package init(
    id: JobID,
    name: String = "",
    role: String = Role.defaultName,
    user: String = "",
    failover: TimeSpan = .zero
  ) {
    self.id = id
    self.name = name.isEmpty ? id.text : name
    self.role = role
    self.user = user
    self.failover = failover
  }
}

/// The master's answer to a subscription.
package struct FrameworkWelcome: Hashable, Sendable {
  package var framework: JobID
  package var term: Term
  /// Whether the framework had subscribed before.
  package var isResumed: Bool

  package init(framework: JobID, term: Term, isResumed: Bool) {
    self.framework = framework
    self.term = term
    self.isResumed = isResumed
  }
}

/// A message of a framework on its stream.
package enum FrameworkRequest: Hashable, Sendable {
  /// Replaces the previous demand.
  case demand([ShapeDemand])
  /// Submits tasks for slices of offers. `hasRoom`: whether the journal has space for them.
  case accept([OfferID], JobSpec, hasRoom: Bool)
  case decline([OfferID])
  /// Stops tasks by their IDs.
  case kill([String])
  /// Acknowledges updates by their numbers.
  case acknowledge([UInt64])
  /// Requests the current state of tasks by their IDs. Empty: all tasks.
  case reconcile([String])
  /// Sends a line to a task, by its ID.
  case message(String, [UInt8])
  case tearDown
}

/// A framework's demand for one shape, without the tasks that it has already submitted.
package struct ShapeDemand: Hashable, Sendable {
  /// The framework's number for this demand.
  package var key: UInt32
  package var resources: Resources
  /// Constraints on nodes. Tasks that are submitted for this demand inherit them.
  package var constraints: [AttributeConstraint]
  package var count: Int
  /// Names of preferred racks.
  package var racks: [String]
  /// How long only the preferred racks are used.
  package var wait: TimeSpan
  /// Whether the framework needs to know the node in advance.
  package var isPinned: Bool

  package init(
    key: UInt32,
    resources: Resources,
    constraints: [AttributeConstraint] = [],
    count: Int,
    racks: [String] = [],
    wait: TimeSpan = .zero,
    isPinned: Bool = false
  ) {
    self.key = key
    self.resources = resources
    self.constraints = constraints.normalised
    self.count = count
    self.racks = racks
    self.wait = wait
    self.isPinned = isPinned
  }

  package var shape: Shape { Shape(resources, constraints) }
}

/// An offer to a framework: slices of one shape on one rack.
package struct FrameworkOffer: Hashable, Sendable {
  package var id: OfferID
  package var key: UInt32
  package var resources: Resources
  package var count: Int
  package var rack: String
  /// The node of pinned slices. `nil`: the slices aren't pinned.
  package var node: String?
  /// Time from the creation of the offer to its end.
  package var expires: TimeSpan

  package init(
    id: OfferID,
    key: UInt32,
    resources: Resources,
    count: Int,
    rack: String,
    node: String? = nil,
    expires: TimeSpan
  ) {
    self.id = id
    self.key = key
    self.resources = resources
    self.count = count
    self.rack = rack
    self.node = node
    self.expires = expires
  }
}

/// Why the master withdrew an offer.
package enum RescindReason: String, Hashable, Sendable {
  case expired
  /// Another framework waits for the resources, and this one had enough time to answer.
  case wantedByOthers = "wanted-by-others"
  case rackLost = "rack-lost"
  case nodeLost = "node-lost"
  /// The limit of the role was lowered.
  case beyondLimit = "beyond-limit"
  /// The framework changed its demand.
  case notDemanded = "not-demanded"
}

/// The state of a framework's task.
package struct TaskUpdate: Hashable, Sendable {
  /// Number for the acknowledgement. 0: none is needed.
  package var id: UInt64
  package var task: String
  /// `nil`: the framework has no such task.
  package var state: TaskState?
  package var reason: FailureReason
  /// The exit code, or the negated signal number.
  package var status: Int32
  /// The node of the current or last attempt. Empty: none.
  package var node: String
  package var attempt: AttemptID

  package init(
    id: UInt64,
    task: String,
    state: TaskState?,
    reason: FailureReason = .none,
    status: Int32 = 0,
    node: String = "",
    attempt: AttemptID = .none
  ) {
    self.id = id
    self.task = task
    self.state = state
    self.reason = reason
    self.status = status
    self.node = node
    self.attempt = attempt
  }
}

/// A framework, as recorded in the journal.
package struct SubscribedFramework: Hashable, Sendable {
  package var number: FrameworkNumber
  /// The open job with the framework's tasks.
  package var job: JobNumber
  package var info: FrameworkInfo
  /// When the framework first subscribed.
  package var submitted: WallTime

  package init(number: FrameworkNumber, job: JobNumber, info: FrameworkInfo, submitted: WallTime) {
    self.number = number
    self.job = job
    self.info = info
    self.submitted = submitted
  }

  /// Creates the framework's job: open and without tasks.
  package func openJob(before task: TaskNumber, _ template: TemplateNumber) -> SubmittedJob {
    var spec = JobSpec(id: info.id, name: info.name, user: info.user)
    spec.isOpen = true
    return SubmittedJob(
      number: job,
      firstTask: task,
      firstTemplate: template,
      submitted: submitted,
      spec: spec
    )
  }
}

/// The result of a framework's task that the framework hasn't acknowledged yet.
package struct UnacknowledgedEnd: Hashable, Sendable {
  package var reason: FailureReason
  package var status: Int32
  package var node: NodeNumber
  package var attempt: AttemptID

  package init(
    reason: FailureReason,
    status: Int32 = 0,
    node: NodeNumber = NodeNumber(0),
    attempt: AttemptID = .none
  ) {
    self.reason = reason
    self.status = status
    self.node = node
    self.attempt = attempt
  }
}
