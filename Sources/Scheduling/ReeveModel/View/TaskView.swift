/// A task, as shown to users.
package struct TaskView: Hashable, Sendable {
  package var number: TaskNumber
  package var name: String
  package var job: JobID
  /// The owner of the job.
  package var user = ""
  /// The selector `JOB/TASK`. In answers to users, `job` names the owner if its ID is ambiguous.
  package var fullName: String { "\(job)/\(name)" }
  /// The name `FILE_ID/TASK`, under which the files are kept. `nil`: it follows from `job.plain` and `name`.
  package var keptAs: String?
  /// The task that ran instead of this reused one, and its selector. `nil` and empty: none.
  package var origin: TaskNumber?
  package var originName = ""
  /// Array index. `nil`: the task isn't part of an array.
  package var index: UInt32?
  /// The array value for tables, from `shortened`. Empty: the task has none.
  package var shortValue = ""
  package var state: TaskState
  package var reason: FailureReason
  /// The exit code, or the negated signal number.
  package var status: Int32
  /// Empty: not started yet.
  package var node: String
  package var rack: String
  package var attempt: AttemptID
  package var attempts: Int
  package var priority: Int32
  package var resources: Resources
  /// Bytes that the task may get if it needs more than requested. `nil`: no more than requested.
  package var memoryMax: Int64?
  /// Constraints that the node must all meet.
  package var constraints: [AttributeConstraint] = []
  package var preferences: [AttributeConstraint] = []
  package var placement = PlacementRequest.none
  /// The number of nodes. Each has `resources`, and `node` is the first.
  package var nodes = 1
  package var sameRack = false
  package var timeLimit: TimeSpan?
  /// The earliest start. `nil`: none.
  package var beginTime: WallTime?
  /// Whether the task waits for a lost node to return.
  package var awaitsNode = false
  package var isHeld = false
  /// Whether the task failed and waits for its next retry.
  package var isInBackOff = false
  package var pendingReason = PendingReason.none
  /// Whether the task waits on a node for its image.
  package var isFetchingImage = false
  /// Whether the task waits on a node for its inputs.
  package var isFetchingInputs = false
  /// The operator's program for which the task waits on its node.
  package var hook: TaskHook?
  /// Whether the node went down after the end of the task, before its files were synced.
  package var isHitByPowerCut = false
  /// Labels of the task, without those of its job.
  package var labels: [TaskTemplate.Variable] = []
  package var inputs: [String] = []
  package var outputs: [String] = []
  /// With placeholders, and with the working directory before relative paths.
  package var outputFiles = OutputFiles.none
  package var submitted: WallTime
  package var started: WallTime
  package var ended: WallTime
  package var usage: TaskEnd.Usage
  /// `nil`: no GPUs were measured.
  package var gpuUse: GPUUse?
  /// `nil`: not requested.
  package var details: Details? {
    get { if case .kept(let details) = boxedDetails { details } else { nil } }
    set { boxedDetails = newValue.map { BoxedDetails.kept($0) } ?? .absent }
  }
  private var boxedDetails = BoxedDetails.absent

  /// Long lists have no details, which would double the size of each view.
  indirect enum BoxedDetails: Hashable, Sendable {
    case absent
    case kept(Details)
  }

  /// A priority that the task inherits from another one that depends on it.
  package struct PrioritySource: Hashable, Sendable {
    package var priority: Int32
    /// The task with that priority, in the format of a selector.
    package var task: String

    package init(priority: Int32, task: String) {
      self.priority = priority
      self.task = task
    }
  }

  /// Shortens a value to at most 60 characters. Both ends remain, because paths differ at their end.
  package static func shortened(_ value: String) -> String {
    let length = 60
    let start = 20
    guard value.utf8.count > length, !value.unicodeScalars.dropFirst(length).isEmpty else { return value }
    let scalars = value.unicodeScalars
    return "\(Substring(scalars.prefix(start)))…\(Substring(scalars.suffix(length - start - 1)))"
  }

  package var shape: Shape { Shape(resources, constraints, placement, nodes: nodes, sameRack: sameRack) }

  /// The number under which the history has the result.
  package var resultNumber: TaskNumber { origin ?? number }

  /// Whether the result of the last attempt must still be added.
  package var needsOutcome: Bool { state.isTerminal && ended == .none }

  /// The ended task because of which another one never ran.
  package struct FailedDependency: Hashable, Sendable {
    package var number: TaskNumber
    /// The task's name. If it belongs to another job, its selector.
    package var name: String
    package var state: TaskState
    /// `.none`: the task ran, so the history has the reason.
    package var reason: FailureReason

    package init(number: TaskNumber, name: String, state: TaskState, reason: FailureReason) {
      self.number = number
      self.name = name
      self.state = state
      self.reason = reason
    }
  }

  package struct Details: Hashable, Sendable {
    /// The command as it runs. Placeholders remain only if their value isn't known.
    package var command: [String]
    /// The task's own variables, with placeholders like those of the command.
    package var environment: [TaskTemplate.Variable]
    /// Names of the secrets that the task gets.
    package var secrets: [String] = []
    /// Array value. `nil`: the task has none.
    package var value: String?
    /// Names of all dependencies, including those that are met.
    package var after: [String]
    package var end: TaskEnd.Detail?
    /// Why the task never ran. The master's runtime replaces it by the message of `end`, so it isn't sent.
    package var failedDependency: FailedDependency?
    /// The last attempts, oldest first, including the current one.
    package var attempts: [AttemptView]
    /// When the job became durable. `.none`: too long ago to be known.
    package var durable = WallTime.none
    /// When the task last entered the queue. `.none`: too long ago to be known.
    package var queued = WallTime.none
    /// `nil`: the task doesn't inherit a higher priority.
    package var prioritySource: PrioritySource?
    /// Usage of the running attempt. `nil`: not running, or not reported yet.
    package var live: LiveUse?
    /// The user that cancelled the task. Empty: none did.
    package var cancelledBy = ""
    package var notes = JobNotes()
    /// The number of the task, or else of its job, that users see.
    package var serial: UInt64 = 0
    package var hasTerminal = false
    /// Whether the task has neither a directory of the node nor one of a container.
    package var startsInSandbox = false
    /// `nil`: its results have caused no repeat.
    package var repeats: RepeatRecord?
    /// The most of each resource that a retry can request. `nil`: the task hasn't failed, or a framework owns it.
    package var largestRequest: Resources?
    /// `nil`: the task runs directly on the node.
    package var container: ContainerSpec?
    /// `nil`: the command runs once.
    package var ranksPerNode: Int?
    /// The members of the current or last attempt, by rank. Empty: the task isn't a gang, or is pending.
    package var members: [MemberView] = []
    /// The custom resources with IDs that the running attempt has got.
    package var units: [CustomResourceAmount] = []

    package init(
      command: [String],
      environment: [TaskTemplate.Variable],
      after: [String],
      end: TaskEnd.Detail?,
      attempts: [AttemptView] = []
    ) {
      self.command = command
      self.environment = environment
      self.after = after
      self.end = end
      self.attempts = attempts
    }
  }

  package init(number: TaskNumber, name: String, job: JobID, state: TaskState) {
    self.number = number
    self.name = name
    self.job = job
    self.state = state
    reason = .none
    status = 0
    node = ""
    rack = ""
    attempt = .none
    attempts = 0
    priority = 0
    resources = .zero
    submitted = .none
    started = .none
    ended = .none
    usage = TaskEnd.Usage()
  }
}
