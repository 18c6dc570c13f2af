package import ReeveModel

extension Resources {
  /// Whole cores and whole gibibytes.
  package static func cores(_ n: Int, memory: Int = 0, disk: Int = 0) -> Resources {
    Resources(cpuMillis: Int64(n) * 1_000, memory: Int64(memory) << 30, disk: Int64(disk) << 30)
  }
}

extension Now {
  /// A time after boot, in milliseconds, with a matching wall time.
  package static func ms(_ n: Int64) -> Now {
    Now(boot: Instant(microseconds: n * 1_000), wall: .ms(n))
  }
}

extension WallTime {
  package static func ms(_ n: Int64) -> WallTime { WallTime(microseconds: 1_000_000_000 + n * 1_000) }
}

extension TaskTemplate {
  package static func needing(
    _ resources: Resources,
    _ constraints: AttributeConstraint...,
    timeLimit: TimeSpan? = nil,
    grace: TimeSpan = defaultGrace
  ) -> TaskTemplate {
    var template = TaskTemplate(command: ["run"], resources: resources, constraints: constraints)
    template.timeLimit = timeLimit
    template.grace = grace
    return template
  }

  /// Sets the requested memory and the maximum that the task can grow to, in bytes.
  package mutating func mayGrow(from request: Int64, to most: Int64) {
    resources.memory = request
    memoryLimit = request
    memoryMax = most
  }

  package func numbered(_ number: TemplateNumber, job: JobID = "job") -> NumberedTemplate {
    NumberedTemplate(number: number, job: job, template: self)
  }
}

// In stories, an attempt has the number of its task.
extension AttemptID {
  package var task: TaskNumber { TaskNumber(rawValue) }
  package var named: TaskAttempt { TaskAttempt(attempt: self, task: task) }

  package func start(on node: NodeNumber, at time: WallTime = .ms(0)) -> TaskStart {
    TaskStart(attempt: self, task: task, node: node, started: time)
  }

  package func end(on node: NodeNumber, _ reason: FailureReason = .none) -> TaskEnd {
    TaskEnd(attempt: self, task: task, node: node, reason: reason)
  }

  package func held(on node: NodeNumber, _ resources: Resources, since time: WallTime = .ms(0))
    -> NodeRegistration.HeldAttempt
  {
    NodeRegistration.HeldAttempt(start: start(on: node, at: time), resources: resources)
  }
}

extension TaskOutputs {
  package static func of(_ values: (String, String)...) -> TaskOutputs {
    (try? TaskOutputs(values.map { TaskTemplate.Variable(name: $0, value: $1) })) ?? TaskOutputs()
  }
}

extension TaskStart {
  /// The start as its node reports it, without the reason for the placement.
  package var asSaid: TaskStart { TaskStart(attempt: attempt, task: task, node: node, started: started) }
}

extension TaskEnd {
  /// The end as its node reports it, without the reason for the placement.
  package var asSaid: TaskEnd {
    var said = self
    said.placement = .unknown
    return said
  }
}

extension LaunchBatch {
  /// Launches of one template. The batch carries the given templates.
  package static func of(
    _ attempts: [AttemptID],
    as template: TemplateNumber,
    carrying templates: [NumberedTemplate] = []
  ) -> LaunchBatch {
    var batch = LaunchBatch()
    for attempt in attempts { batch.add(attempt, as: template) }
    for template in templates { batch.carry(template) }
    return batch
  }

  package mutating func add(_ attempt: AttemptID, as template: TemplateNumber) {
    launches.append(Launch(attempt: attempt, task: attempt.task, template: template))
    names.append("task-\(attempt.rawValue)")
    arguments.append(["--n", "\(attempt.rawValue)"])
  }
}

extension RackCommands {
  package static func launch(_ batch: UInt64, _ launches: LaunchBatch) -> RackCommands {
    var commands = RackCommands()
    commands.batch = batch
    commands.launches = launches
    return commands
  }

  package static func kill(_ attempts: AttemptID...) -> RackCommands {
    var commands = RackCommands()
    commands.kills = attempts.map { KillCommand(attempt: $0, reason: .cancelled) }
    return commands
  }

  package static func acknowledge(_ attempts: AttemptID...) -> RackCommands {
    var commands = RackCommands()
    commands.acknowledged = attempts
    return commands
  }

  /// Sends a message of one byte to each attempt.
  package static func tell(_ attempts: [AttemptID]) -> RackCommands {
    var commands = RackCommands()
    for attempt in attempts { _ = commands.messages.add(TaskMessage(to: attempt, [1])) }
    return commands
  }

  package static func recall(_ count: Int, of shape: ShapeNumber) -> RackCommands {
    var commands = RackCommands()
    commands.recalls = [Recall(shape: shape, count: count)]
    return commands
  }

  package static func ask(_ shapes: [Resources]) -> RackCommands { ask(about: shapes.map { Shape($0) }) }

  package static func ask(about shapes: [Shape]) -> RackCommands {
    var commands = RackCommands()
    commands.shapes = shapes.enumerated().map {
      NumberedShape(number: ShapeNumber(UInt32($0.offset)), shape: $0.element)
    }
    return commands
  }
}

extension NodeCommands {
  package static func launch(_ batch: LaunchBatch) -> NodeCommands {
    var commands = NodeCommands()
    commands.launches = batch
    return commands
  }

  package static func kill(_ attempts: AttemptID..., reason: FailureReason = .cancelled) -> NodeCommands {
    var commands = NodeCommands()
    commands.kills = attempts.map { KillCommand(attempt: $0, reason: reason) }
    return commands
  }

  package static func acknowledge(_ attempts: AttemptID...) -> NodeCommands {
    var commands = NodeCommands()
    commands.acknowledged = attempts
    return commands
  }
}

extension NodeRegistration {
  package static func node(
    _ number: NodeNumber,
    _ total: Resources,
    attributes: [String: String] = [:],
    running: [HeldAttempt] = [],
    ends: [TaskEnd] = [],
    incarnation: UInt64 = 1,
    serial: UInt64 = 0,
    obeyed: Generation = .none
  ) -> NodeRegistration {
    NodeRegistration(
      node: number,
      name: "n-\(number)",
      incarnation: incarnation,
      serial: serial,
      address: "n-\(number):1",
      total: total,
      attributes: .named(attributes),
      running: running,
      ends: ends,
      obeyed: obeyed
    )
  }
}

extension [TaskTemplate.Variable] {
  /// Sorted by name.
  package static func named(_ values: [String: String]) -> Self {
    values.map { TaskTemplate.Variable(name: $0.key, value: $0.value) }.sorted { $0.name < $1.name }
  }
}

extension RackAssignment {
  package static func rack(
    _ generation: Generation,
    nodes: [NodeNumber],
    drained: [NodeNumber] = [],
    placement: PlacementRule = .pack,
    nodeTimeout: TimeSpan = .seconds(10)
  ) -> RackAssignment {
    RackAssignment(
      rack: 1,
      name: "r",
      term: generation.term,
      generation: generation,
      nodes: nodes.map { RegisteredNode(number: $0, name: "n-\($0)") },
      services: drained.map { ServiceChange(node: $0, isDrained: true) },
      placement: placement,
      nodeTimeout: nodeTimeout
    )
  }
}

extension NodeStatus {
  package static func node(
    _ number: NodeNumber,
    _ state: Liveness,
    _ total: Resources,
    free: Resources? = nil,
    running: Int = 0,
    attributes: [String: String] = [:],
    incarnation: UInt64 = 0
  ) -> NodeStatus {
    var status = NodeStatus(
      number: number,
      name: "n-\(number)",
      state: state,
      total: total,
      free: free ?? total,
      running: running,
      address: "n-\(number):1",
      attributes: .named(attributes)
    )
    status.incarnation = incarnation
    return status
  }
}
