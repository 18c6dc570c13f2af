/// Settings that tasks of a job share. They are stored once per job in the journal and on each stream.
///
/// A task consists of a template, its own arguments (appended to `command`) and its dependencies.
package struct TaskTemplate: Hashable, Sendable {
  /// The program and its first arguments. A program without a slash is looked up in the task's `PATH`.
  ///
  /// The command with the task's own arguments is never empty, unless the task has an image.
  package var command: [String] = []
  /// Variables besides those that every task gets. Sorted by name, without repeats.
  package var environment: [Variable] = []
  /// Names of the owner's secrets, which the task gets as variables. Sorted, without repeats.
  package var secrets: [String] = []
  /// Variables of the process that submitted the task. Sorted by name, without repeats.
  ///
  /// `environment` and the variables that Reeve sets win. Placeholders in the values stay as they are.
  package var inheritedEnvironment: [Variable] = []
  /// The umask of the process that submitted the task. `nil`: that of the node's agent.
  package var umask: UInt32?
  /// Whether the command runs in a terminal, to which a client attaches. Such a task is never repeated.
  package var hasTerminal = false
  package var standardInput = TaskInput.empty
  package var resources = defaultResources
  /// Bytes that all processes of the task may use together. `nil`: no limit.
  package var memoryLimit: Int64?
  /// Bytes that the task may get if it needs more than requested. `nil`: no more than requested.
  package var memoryMax: Int64?
  /// Constraints that the node must all meet. Sorted, without repeats.
  package var constraints: [AttributeConstraint] = []
  /// Conditions for the nodes that the task prefers. They are no part of its shape. Sorted, without repeats.
  package var preferences: [AttributeConstraint] = []
  package var placement = PlacementRequest.none
  /// The number of nodes. Resources and constraints apply to each of them. Above 1, the task is a gang.
  package var nodes = 1
  /// Whether all nodes must be in one rack.
  package var sameRack = false
  /// The copies of the command on each node. `nil`: it runs once, on the first node.
  package var ranksPerNode: Int?
  /// Maximum run time of an attempt. `nil`: no limit.
  package var timeLimit: TimeSpan?
  /// Time after submission by which the task should end. The `priority` policy can use it. `nil`: none.
  package var deadline: TimeSpan?
  /// The earliest start. `nil`: the task starts as soon as possible.
  package var beginTime: WallTime?
  /// Time between SIGTERM and SIGKILL when an attempt is stopped.
  package var grace = defaultGrace
  /// Larger is more urgent with the `priority` policy. `fcfs` ignores it.
  package var priority: Int32 = 0
  package var onNodeLoss = NodeLossChoice.requeue
  /// Working directory of the command. `nil`: the task's sandbox.
  package var directory: String?
  package var outputFiles = OutputFiles.none
  package var retry = RetryRule()
  /// Signal before the time limit. `nil`: none.
  package var warning: TimeWarning?
  /// Labels for display and for selection by `@label=value`. Sorted by name, without repeats.
  package var labels: [Variable] = []
  /// Files that the task reads and writes. See `DataName`.
  ///
  /// Inputs are `SET:PATH`, or paths of files that tasks of the same job write. Outputs are paths in the
  /// sandbox, in which `*`, `?` and `[…]` match several files.
  package var inputs: [String] = []
  package var outputs: [String] = []

  /// Saves the state for the next attempt. `nil`: each attempt starts from the beginning.
  package var checkpoint: CheckpointRule?
  /// The container that the command runs in. `nil`: it runs directly on the node.
  package var container: ContainerSpec?

  /// Whether Reeve may start the command again by itself, after it may have run.
  ///
  /// Otherwise an eviction or a lost node is a failure. Only the task's `retry` or a user then repeats it.
  package var mayRunAgain: Bool { onNodeLoss != .fail }

  package struct Variable: Hashable, Sendable {
    package var name: String
    package var value: String
    package init(name: String, value: String) {
      self.name = name
      self.value = value
    }
  }

  package static let defaultResources = Resources(cpuMillis: 1_000, memory: 64 << 20, disk: 0)
  package static let defaultGrace = TimeSpan.seconds(5)
  /// A umask has only the nine permission bits.
  package static let umaskMax: UInt32 = 0o777

  /// Creates a template with defaults for all other settings.
  package init(
    command: [String] = [],
    resources: Resources = defaultResources,
    constraints: [AttributeConstraint] = [],
    placement: PlacementRequest = .none,
    inputs: [String] = [],
    outputs: [String] = []
  ) {
    self.command = command
    self.resources = resources
    self.constraints = constraints.normalised
    self.placement = placement
    self.inputs = inputs
    self.outputs = outputs
  }

  /// Creates a template from all settings. There are no defaults, so that no caller can forget one.
  package init(
    command: [String],
    environment: [Variable],
    secrets: [String],
    inheritedEnvironment: [Variable],
    umask: UInt32?,
    hasTerminal: Bool,
    standardInput: TaskInput,
    resources: Resources,
    memoryLimit: Int64?,
    memoryMax: Int64?,
    constraints: [AttributeConstraint],
    preferences: [AttributeConstraint],
    placement: PlacementRequest,
    nodes: Int,
    sameRack: Bool,
    ranksPerNode: Int?,
    timeLimit: TimeSpan?,
    deadline: TimeSpan?,
    beginTime: WallTime?,
    grace: TimeSpan,
    priority: Int32,
    onNodeLoss: NodeLossChoice,
    directory: String?,
    outputFiles: OutputFiles,
    retry: RetryRule,
    warning: TimeWarning?,
    labels: [Variable],
    inputs: [String],
    outputs: [String],
    checkpoint: CheckpointRule?,
    container: ContainerSpec?
  ) {
    self.command = command
    self.environment = environment
    self.secrets = secrets
    self.inheritedEnvironment = inheritedEnvironment
    self.umask = umask
    self.hasTerminal = hasTerminal
    self.standardInput = standardInput
    self.resources = resources
    self.memoryLimit = memoryLimit
    self.memoryMax = memoryMax
    self.constraints = constraints.normalised
    self.preferences = preferences.normalised
    self.placement = placement
    self.nodes = nodes
    self.sameRack = sameRack
    self.ranksPerNode = ranksPerNode
    self.timeLimit = timeLimit
    self.deadline = deadline
    self.beginTime = beginTime
    self.grace = grace
    self.priority = priority
    self.onNodeLoss = onNodeLoss
    self.directory = directory
    self.outputFiles = outputFiles
    self.retry = retry
    self.warning = warning
    self.labels = labels
    self.inputs = inputs
    self.outputs = outputs
    self.checkpoint = checkpoint
    self.container = container
  }
}

extension TaskTemplate {
  /// Rejects invalid settings. Errors name fields as in a job file, below `path` (`tasks[4]`).
  package func validate(at path: String) throws(Refusal) {
    try validateSize(at: path)
    try resources.validate(at: "\(path).")
    try validateMemoryMax(at: path)
    try validateTimes(at: path)
    if !Limits.priority.contains(priority) {
      throw Refusal(
        .invalid,
        field: "\(path).priority",
        "priority \(priority) is out of range",
        hint: "use \(Limits.priority.lowerBound) to \(Limits.priority.upperBound); higher is more urgent"
      )
    }
    try validateDirectory(at: path)
    if let umask, umask > Self.umaskMax {
      throw Refusal(
        .invalid,
        field: "\(path).umask",
        "umask \(String(umask, radix: 8)) is out of range",
        hint: "use octal 0 to 777"
      )
    }
    try outputFiles.validate(at: path, allowing: plannedPlaceholders)
    try environment.validateEnvironment(field: "\(path).env")
    try inheritedEnvironment.validateEnvironment(field: "\(path).env")
    if !secrets.isEmpty { try validateSecrets(field: "\(path).secrets") }
    try constraints.validate(field: "\(path).constraints")
    if !preferences.isEmpty { try preferences.validatePreferences(field: "\(path).prefer") }
    try placement.validate(at: path)
    try validateNodes(at: path)
    try labels.validateLabels(field: "\(path).labels")
    try validateRetry(at: path)
    try validateInputs(field: "\(path).inputs")
    try validateOutputs(field: "\(path).outputs")
    try checkpoint?.validate(field: "\(path).checkpoint")
    try container?.validate(at: path)
    try validateCombination(at: path)
    for word in command { try validateWord(word, noun: "argument", field: "\(path).command") }
    if command.first == "" { throw emptyProgram(at: path) }
  }

  private func validateTimes(at path: String) throws(Refusal) {
    if let timeLimit {
      let field = "\(path).time"
      if timeLimit <= .zero {
        throw Refusal(
          .invalid,
          field: field,
          "invalid time limit \(Quantity.text(timeLimit))",
          hint: "use more than 0, or leave it out for no limit"
        )
      }
      if timeLimit > Limits.timeLimit {
        throw Refusal(
          .invalid,
          field: field,
          "time limit \(Quantity.text(timeLimit)) is longer than ten years",
          hint: "leave it out for no limit"
        )
      }
    }
    if let deadline, deadline <= .zero || deadline > Limits.timeLimit {
      throw Refusal(
        .invalid,
        field: "\(path).deadline",
        "deadline \(Quantity.text(deadline)) is out of range",
        hint: "use more than 0 and at most ten years"
      )
    }
    if grace < .zero || grace > Limits.grace {
      throw Refusal(
        .invalid,
        field: "\(path).grace",
        "grace period \(Quantity.text(grace)) is out of range",
        hint: "use 0s to 1h"
      )
    }
  }
}

extension TaskTemplate {
  /// Shares the inherited variables in memory with the previous template, if they are equal.
  ///
  /// A script for Slurm inherits all variables of a shell, and users submit many scripts from one shell.
  /// - Parameter last: the variables of the previous template. They are replaced by those of this one.
  package mutating func shareEnvironment(with last: inout [Variable]) {
    guard !inheritedEnvironment.isEmpty else { return }
    if inheritedEnvironment == last { inheritedEnvironment = last } else { last = inheritedEnvironment }
  }
}
