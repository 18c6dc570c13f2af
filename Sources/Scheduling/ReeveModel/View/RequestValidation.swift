// Validates queries and commands before a core sees them. Cores can therefore repeat their texts in messages.

extension Refusal {
  package static let tooManySelectors = Refusal(
    tooMany: "jobs and tasks",
    field: "job",
    hint: "name fewer at a time, and at most \(Limits.selectors)"
  )
}

extension TaskSelector {
  /// The number of ranges of array indices, at least 1.
  fileprivate var rangeCount: Int { 1 + (job + (task ?? "")).utf8.count { $0 == UInt8(ascii: ",") } }

  /// Rejects names that no job, task, state, label or user can have.
  package func validate() throws(Refusal) {
    guard rangeCount <= Limits.selectors else { throw Refusal.tooManySelectors }
    // Array indices may be separated by commas.
    if !job.isEmpty { try JobID(Self.indexed(job)?.name ?? job).validateReference(field: "job") }
    if let task {
      if job.isEmpty {
        throw Refusal(
          .invalid,
          field: "job",
          "task \(task.quoted) is given without a job",
          hint: "name the job, too"
        )
      }
      try TaskName.validate(task, of: "task", field: "task")
    }
    if let state, !Self.states.contains(state) {
      throw Refusal(
        .invalid,
        field: "state",
        "unknown task state \(state.quoted)",
        hint: "use one of: \(Self.states.joined(separator: ", "))"
      )
    }
    if let label { try [label].validateLabels(field: "label") }
    if let user { try validateLine(user, field: "user") }
  }

  /// Validates a selector that must not select all tasks of all jobs.
  package func validateNamed() throws(Refusal) {
    guard self != TaskSelector(job: "") else {
      throw Refusal(.invalid, field: "job", "no job given", hint: "name a job, such as \"nightly\"")
    }
    try validate()
  }

  /// All states as shown to users.
  private static let states = TaskState.allCases.map(\.shown).reduce(into: [String]()) { states, shownState in
    if !states.contains(shownState) { states.append(shownState) }
  }
}

extension Query {
  /// Rejects names that can't exist.
  package func validate() throws(Refusal) {
    switch self {
    case .jobs(let filter):
      if let job = filter.job { try job.validateReference(field: "job") }
      // Jobs are filtered by the same fields as tasks.
      try TaskSelector(job: "", state: filter.state, label: filter.label, user: filter.user).validate()
    case .tasks(let filter):
      try filter.selector.validate()
      if let node = filter.node { try TaskName.validate(node, of: "node", field: "node") }
    case .explain(let selector): try selector.validateNamed()
    case .fileNeeds(let jobs, withInputs: _):
      for job in jobs { try job.validate(field: "jobs") }
    case .waitingJobs(let job, _, _): try job?.validateReference(field: "job")
    case .usage, .explainTask, .nodeLoads, .queue, .nodes, .images, .racks, .policy, .frameworks, .offers,
      .roles, .users, .user, .overview, .pools, .channels, .messages, .spans, .schedules, .sharingNodes:
      break
    }
  }
}

extension FrameworkInfo {
  /// Rejects names that no framework, role or user can have.
  package func validate() throws(Refusal) {
    try id.validate(field: "framework")
    guard id != Self.batchID else {
      throw Refusal(
        .invalid,
        field: "framework",
        "the framework ID \"\(id)\" is reserved for the cluster's own queue",
        hint: "choose another ID"
      )
    }
    if !role.isEmpty { try TaskName.validate(role, of: "role", field: "role") }
    try validateLine(name, field: "name")
    try validateLine(user, field: "user")
  }
}

extension PolicySetting {
  func validate() throws(Refusal) {
    try criteria.validate()
    try validateReservations(field: "max_reservations")
    try validateHalfLife(field: "half_life")
    guard order == .priority || !preempts else {
      throw Refusal(
        .invalid,
        field: "preempt",
        "the policy \(order.word) ignores priorities, so it can't preempt",
        hint: "use the policy priority"
      )
    }
  }
}

extension OperatorCommand {
  /// Rejects commands without a target, and names that can't exist.
  package func validate(of selectors: [TaskSelector]) throws(Refusal) {
    if isOfCluster {
      guard selectors.isEmpty else {
        throw Refusal(
          .invalid,
          field: "what",
          "this command applies to the whole cluster",
          hint: "don't select jobs or tasks"
        )
      }
      if case .role(let change) = self { try change.validate() }
      if case .policy(let setting) = self { try setting.validate() }
      if case .windows(let nodes, let change) = self {
        try Self.validate(nodes)
        try change.validate()
      }
      if case .drain(let nodes, let span, let reason) = self {
        try DrainRecord.validate(reason: reason)
        try Self.validate(nodes)
        guard (span ?? .zero) >= .zero, (span ?? .zero) <= Limits.timeLimit else {
          throw Refusal(
            .invalid,
            field: "within",
            "the deadline is out of range",
            hint: "use 0s to \(Quantity.text(Limits.timeLimit))"
          )
        }
      }
      if case .resume(let nodes) = self { try Self.validate(nodes) }
      if case .moveNodes(let nodes, let rack) = self {
        try Self.validate(nodes)
        guard nodes.count <= Limits.movedNodes else {
          throw Refusal(
            .invalid,
            field: "nodes",
            "too many nodes (\(nodes.count))",
            hint: "move at most \(Limits.movedNodes) at a time"
          )
        }
        if let rack { try TaskName.validate(rack, of: "rack", field: "rack") }
      }
      if case .pools(let command) = self { try command.validate() }
      if case .removeNode(let node) = self { try TaskName.validate(node, of: "node", field: "node") }
      if case .acceptDataSet(let set, let node) = self {
        try DataName.validate(set: set, field: "data_set")
        try TaskName.validate(node, of: "node", field: "node")
      }
      if case .moveRack(let rack, _) = self { try TaskName.validate(rack, of: "rack", field: "rack") }
      return
    }
    guard !selectors.isEmpty else {
      throw Refusal(.invalid, field: "what", "no job or task given", hint: "name a job or a task")
    }
    guard selectors.reduce(0, { $0 + $1.rangeCount }) <= Limits.selectors else {
      throw Refusal.tooManySelectors
    }
    for selector in selectors { try selector.validateNamed() }
  }

  private static func validate(_ nodes: [String]) throws(Refusal) {
    guard !nodes.isEmpty else {
      throw Refusal(.invalid, field: "nodes", "no node given", hint: "list all nodes with `reeve nodes`")
    }
    for (i, name) in nodes.enumerated() { try TaskName.validate(name, of: "node", field: "nodes[\(i)]") }
  }
}
