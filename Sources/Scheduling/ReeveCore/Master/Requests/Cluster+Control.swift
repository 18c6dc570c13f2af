import ReeveModel

// Chooses the tasks that a user's command for running tasks applies to, and sends it to their racks.
extension Cluster {
  /// The selected tasks with an attempt, except those that are being stopped for good.
  func tasksToRequeue(among selected: [TaskRange]) throws(Refusal) -> [TaskNumber] {
    for (job, taskIndices, number) in state.pieces(of: selected) {
      let template = state.templates[number.index]
      let obstacles = [
        (state.jobs[job].framework != .batch, "belongs to a framework"),
        (template.hasTerminal, "has a terminal"),
        (template.onNodeLoss == .fail, "was submitted with --no-requeue or --on-node-loss fail"),
      ]
      guard let obstacle = obstacles.first(where: { $0.0 }) else { continue }
      let name = state.fullName(of: state.jobs[job].task(taskIndices.lowerBound))
      throw Refusal(
        .conflict,
        field: "task",
        "task \(name) \(obstacle.1), so it can't be requeued",
        hint: "cancel it, and submit it again"
      )
    }
    return ClusterState.rows(of: selected, in: state.active)
      .filter { $0.value.killReason == .none || $0.value.killReason == .requeued }.map { $0.task }
  }

  /// The selected running tasks that an action affects. Signals skip suspended tasks, because SIGCONT would resume them.
  func tasks(for action: AttemptControl.Action, among selected: [TaskRange]) throws(Refusal) -> [TaskNumber] {
    var tasks: [TaskNumber] = []
    for row in ClusterState.rows(of: selected, in: state.active) where row.value.hasStarted {
      let isSuspended = state.suspension(of: row.task)?.isSuspended ?? false
      guard isSuspended == (action == .setSuspended(false)), action.isSignal || row.value.killReason == .none
      else { continue }
      for (_, node) in attempts(of: row.task) { try check(action, reaches: row.task, on: node) }
      tasks.append(row.task)
    }
    return tasks
  }

  private func check(_ action: AttemptControl.Action, reaches task: TaskNumber, on node: NodeNumber)
    throws(Refusal)
  {
    if action != .setSuspended(false), isPod(task, on: node) {
      throw Refusal(
        .conflict,
        field: "task",
        "task \(state.fullName(of: task)) runs as a pod, which Kubernetes can neither signal nor suspend",
        hint: "cancel or requeue it instead"
      )
    }
    guard action.isSignal, !isUp(node) else { return }
    throw Refusal(
      .unavailable,
      "node \(state.registry[node].name.quoted) of task \(state.fullName(of: task)) is out of reach",
      hint: "send the signal again when `reeve nodes` shows the node as up"
    )
  }

  private func isPod(_ task: TaskNumber, on node: NodeNumber) -> Bool {
    guard let container = state.templates[state.template(of: task).index].container else { return false }
    let attributes = racks[state.registry[node].rack].nodes[node]?.attributes ?? []
    let drivers = attributes.filter { $0.name == ContainerSpec.driverAttribute }.map(\.value)
    return (container.driver.map { [$0] } ?? drivers) == ["kubernetes"]
  }

  /// The rows for the journal if tasks are suspended or resumed now.
  func suspensions(of tasks: [TaskNumber], isSuspended: Bool, at now: WallTime) -> [TaskSuspension] {
    tasks.compactMap { task in
      let earlier = state.suspension(of: task)?.total(at: now) ?? .zero
      let suspension = Suspension(since: isSuspended ? now : .none, earlier: earlier)
      return state.active[task].map {
        TaskSuspension(suspension, of: TaskAttempt(attempt: $0.attempt, task: task))
      }
    }
  }

  mutating func send(_ action: AttemptControl.Action, to task: TaskNumber) {
    var (action, receivers) = (action, attempts(of: task))
    if case .signal(let signal) = action, signal.target == .command {
      let template = state.templates[state.template(of: task).index]
      if let ranks = template.ranksPerNode, ranks * template.nodes > 1 {
        // The copies of the command are the ranks of one step.
        action = .signal(TaskSignal(number: signal.number, to: .steps))
      } else {
        receivers.removeAll { $0.attempt != state.active[task]?.attempt }
      }
    }
    for (attempt, node) in receivers {
      racks.send(AttemptControl(action, for: attempt), to: state.registry[node].rack)
      if !action.isSignal { occupancy.noteChange(on: node) }
    }
    if !action.isSignal { nodes.version += 1 }
  }

  /// Repeats the last suspension or resumption of an attempt, because its rack or its node may have missed it.
  mutating func repeatSuspension(of task: TaskNumber, _ attempt: AttemptID, on rack: RackNumber) {
    guard let suspension = state.suspension(of: task) else { return }
    racks.send(AttemptControl(.setSuspended(suspension.isSuspended), for: attempt), to: rack)
  }

  /// The attempt of a running task, or its members that haven't ended.
  private func attempts(of task: TaskNumber) -> [(attempt: AttemptID, node: NodeNumber)] {
    if let gang = state.gangs[task] {
      return gang.members.filter { !$0.hasEnded }.map { ($0.attempt, $0.node) }
    }
    return state.active[task].map { [($0.attempt, $0.node)] } ?? []
  }
}
