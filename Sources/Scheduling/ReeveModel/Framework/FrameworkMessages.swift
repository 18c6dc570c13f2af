/// The subscription of a framework. The same ID restores its tasks and role.
package struct FrameworkInfo: Hashable, Sendable {
  /// The ID of the framework. The first framework with an ID also gives it to its job.
  package var id: JobID
  /// The name for display.
  package var name: String
  /// Empty in a request: the master chooses it.
  package var role: String
  package var user: String
  /// How long its tasks continue after its stream has ended. Zero: they are stopped at once.
  package var failover: TimeSpan
  /// How long it keeps an offer that others need. Zero: the master chooses.
  package var answerTime: TimeSpan

  /// The ID under which the built-in queue is listed.
  package static let batchID = JobID("queue")

  package init(
    id: JobID,
    name: String = "",
    role: String = "",
    user: String = "",
    failover: TimeSpan = .zero,
    answerTime: TimeSpan = .zero
  ) {
    self.id = id
    self.name = name.isEmpty ? id.text : name
    self.role = role
    self.user = user
    self.failover = failover
    self.answerTime = answerTime
  }
}

/// The master's answer to a subscription.
package struct FrameworkWelcome: Hashable, Sendable {
  package var framework: JobID
  /// The job with its tasks.
  package var job: JobID
  package var term: Term
  /// Whether the framework had subscribed before.
  package var isResumed: Bool

  package init(framework: JobID, job: JobID, term: Term, isResumed: Bool) {
    self.job = job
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
  /// `defaults` has one element per template, or none.
  case accept([OfferID], JobSpec, hasRoom: Bool, defaults: [SliceDefaults] = [])
  case decline([OfferID], duration: TimeSpan = .zero)
  /// Stops tasks by their IDs.
  case kill([String])
  /// Acknowledges updates by their numbers.
  case acknowledge([UInt64])
  /// Requests the current state of tasks by their IDs. Empty: all tasks.
  case reconcile([String])
  /// Sends a line to a task, by its ID.
  case message(String, [UInt8])
  /// Asks for the nodes that have some inputs.
  case locate([String])
  case progress(FrameworkProgress)
  /// Ends the framework. `nil`: it has failed if one of its tasks has.
  case tearDown(FrameworkEnd.Outcome?)

  /// The names of all files that the request reads or locates.
  package var inputs: [String] {
    switch self {
    case .demand(let demands): demands.flatMap(\.inputs)
    case .accept(_, let spec, _, _): spec.templates.flatMap(\.inputs)
    case .locate(let inputs): inputs
    case .decline, .kill, .acknowledge, .reconcile, .message, .progress, .tearDown: []
    }
  }
}

/// The result of a framework's successful request.
package struct FrameworkReply: Hashable, Sendable {
  /// The number of tasks or demands that the request has changed.
  package var count: Int
  /// For an accept, the number of slices of each offer that got tasks.
  package var usedSlices: [Int]
  package var locations: [LocatedInput]

  package init(count: Int = 0, usedSlices: [Int] = [], locations: [LocatedInput] = []) {
    self.count = count
    self.usedSlices = usedSlices
    self.locations = locations
  }
}

/// A file with the nodes that have it.
package struct LocatedInput: Hashable, Sendable {
  package var input: String
  package var bytes: Int64
  package var nodes: [String]
  /// The rack of each node.
  package var racks: [String]

  package init(_ input: String, bytes: Int64, nodes: [String], racks: [String]) {
    self.input = input
    self.bytes = bytes
    self.nodes = nodes
    self.racks = racks
  }
}

/// A framework's demand for one shape, without the tasks that it has already submitted.
package struct ShapeDemand: Hashable, Sendable {
  /// The framework's number for this demand.
  package var key: UInt32
  package var resources: Resources
  /// Custom resources of one slice, sorted by name.
  package var units: [CustomResourceAmount]
  /// Constraints on nodes. Tasks that are submitted for this demand inherit them.
  package var constraints: [AttributeConstraint]
  package var count: Int
  /// Names of preferred racks.
  package var racks: [String]
  /// Files whose nodes are preferred.
  package var inputs: [String]
  /// Conditions for preferred nodes. A demand has either these or inputs.
  package var preferences: [AttributeConstraint] = []
  /// How long only the preferred racks and nodes are used.
  package var wait: TimeSpan
  /// Whether the framework needs to know the node in advance.
  package var isPinned: Bool
  /// Whether its tasks may run only on accepted nodes. A demand that only prefers nodes doesn't bind them.
  package var bindsTasks: Bool
  /// Whether the demand may wait for a node that doesn't exist yet.
  package var mayWaitForNodes = false
  /// The number of nodes of one slice. Resources and constraints apply to each.
  package var nodes = 1
  /// Whether the nodes of a slice must be in one rack.
  package var sameRack = false

  package init(
    key: UInt32,
    resources: Resources,
    units: [CustomResourceAmount] = [],
    constraints: [AttributeConstraint] = [],
    count: Int,
    racks: [String] = [],
    inputs: [String] = [],
    wait: TimeSpan = .zero,
    isPinned: Bool = false
  ) {
    self.key = key
    self.resources = resources
    self.constraints = constraints.normalised
    self.count = count
    self.racks = racks
    bindsTasks = isPinned
    self.wait = wait
    self.units = units
    self.inputs = inputs
    self.isPinned = isPinned || !inputs.isEmpty
  }

  package var shape: Shape {
    Shape(resources, constraints, PlacementRequest(units: units), nodes: nodes, sameRack: sameRack)
  }
}

/// An offer to a framework: slices of one shape on one rack.
package struct FrameworkOffer: Hashable, Sendable {
  package var id: OfferID
  package var key: UInt32
  package var resources: Resources
  package var units: [CustomResourceAmount] = []
  package var count: Int
  package var rack: String
  /// The node of pinned slices. `nil`: the slices aren't pinned.
  package var node: String?
  /// The attributes of that node, and the address of its agent.
  package var attributes: [TaskTemplate.Variable] = []
  package var address = ""
  /// The nodes of a slice on several nodes, by rank. `node` and `rack` describe the first. Empty: it has one.
  package var nodes: [String] = []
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

/// Announces that a framework's tasks on one node are going to be stopped.
package struct FrameworkInverseOffer: Hashable, Sendable {
  package enum Cause: Hashable, Sendable {
    case drain
    case maintenance
    case interruption
    /// Another role is below its guarantee.
    case reclaim
  }

  package var node: String
  package var tasks: [String]
  package var cause: Cause
  /// `nil`: no deadline.
  package var timeLeft: TimeSpan?
  /// Whether this takes an earlier announcement back.
  package var isRescinded = false

  package init(node: String, tasks: [String], cause: Cause, timeLeft: TimeSpan?) {
    self.node = node
    self.tasks = tasks
    self.cause = cause
    self.timeLeft = timeLeft
  }
}

/// Why the master withdrew an offer.
package enum RescindReason: String, Hashable, Sendable {
  case expired
  /// Another framework waits for the resources, and this one had enough time to answer.
  case wantedByOthers = "wanted-by-others"
  case rackLost = "rack-lost"
  case nodeLost = "node-lost"
  case nodeDrained = "node-drained"
  case nodeUnavailable = "node-unavailable"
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
  package var reason = FailureReason.none
  /// The exit code, or the negated signal number.
  package var status: Int32 = 0
  /// The node of the current or last attempt. Empty: none.
  package var node = ""
  package var attempt = AttemptID.none
  /// The custom resources with IDs that the running attempt has got.
  package var units: [CustomResourceAmount] = []
  package var message = ""
  /// The task whose result the runtime must add from the history. `nil`: the update is complete.
  package var resultNumber: TaskNumber?

  package init(id: UInt64, task: String, state: TaskState?) {
    self.id = id
    self.task = task
    self.state = state
  }
}

/// A framework, as recorded in the journal.
package struct SubscribedFramework: Hashable, Sendable {
  package var number: FrameworkNumber
  /// The open job with the framework's tasks.
  package var job: JobNumber
  package var jobID: JobID
  package var info: FrameworkInfo
  /// When the framework first subscribed.
  package var submitted: WallTime

  package init(
    number: FrameworkNumber,
    job: JobNumber,
    jobID: JobID,
    info: FrameworkInfo,
    submitted: WallTime
  ) {
    self.jobID = jobID
    self.number = number
    self.job = job
    self.info = info
    self.submitted = submitted
  }

  /// Creates the framework's job: open and without tasks.
  package func openJob(before task: TaskNumber, _ template: TemplateNumber) -> SubmittedJob {
    var spec = JobSpec(id: jobID, name: info.name, user: info.user)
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
