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
        (!template.mayRunAgain, "was submitted with --no-requeue or --on-node-loss fail"),
      ]
      if let obstacle = obstacles.first(where: { $0.0 }) {
        let name = state.fullName(of: state.jobs[job].task(taskIndices.lowerBound))
        throw Refusal(
          .conflict,
          field: "task",
          "task \(name) \(obstacle.1), so it can't be requeued",
          hint: "cancel it, and submit it again"
        )
      }
    }
    return ClusterState.rows(of: selected, in: state.active)
      .filter { $0.value.killReason == .none || $0.value.killReason == .requeued }.map { $0.task }
  }

  /// The selected running tasks. If a signal can't reach one of them, none gets it.
  func tasksToSignal(among selected: [TaskRange]) throws(Refusal) -> [TaskNumber] {
    let tasks = ClusterState.rows(of: selected, in: state.active).filter { $0.value.hasStarted }.map {
      $0.task
    }
    for task in tasks {
      for (_, node) in attempts(of: task) { try checkSignal(to: task, on: node) }
    }
    return tasks
  }

  private func checkSignal(to task: TaskNumber, on node: NodeNumber) throws(Refusal) {
    if isPod(task, on: node) {
      throw Refusal(
        .conflict,
        field: "task",
        "task \(state.fullName(of: task)) runs as a pod, which Kubernetes can't signal",
        hint: "cancel or requeue it instead"
      )
    }
    guard isUp(node) else {
      throw Refusal(
        .unavailable,
        "node \(state.registry[node].name.quoted) of task \(state.fullName(of: task)) is out of reach",
        hint: "send the signal again when `reeve nodes` shows the node as up"
      )
    }
  }

  private func isPod(_ task: TaskNumber, on node: NodeNumber) -> Bool {
    guard let container = state.templates[state.template(of: task).index].container else { return false }
    let attributes = racks[state.registry[node].rack].nodes[node]?.attributes ?? []
    let drivers = attributes.filter { $0.name == ContainerSpec.driverAttribute }.map(\.value)
    return (container.driver.map { [$0] } ?? drivers) == ["kubernetes"]
  }

  mutating func send(_ signal: TaskSignal, to task: TaskNumber) {
    var signal = signal
    var receivers = attempts(of: task)
    if signal.target == .command {
      let template = state.templates[state.template(of: task).index]
      if let ranks = template.ranksPerNode, ranks * template.nodes > 1 {
        // The copies of the command are the ranks of one step.
        signal.target = .steps
      } else {
        receivers.removeAll { $0.attempt != state.active[task]?.attempt }
      }
    }
    for (attempt, node) in receivers {
      racks.send(AttemptSignal(signal, for: attempt), to: state.registry[node].rack)
    }
  }

  /// The attempt of a running task, or its members that haven't ended.
  private func attempts(of task: TaskNumber) -> [(attempt: AttemptID, node: NodeNumber)] {
    if let gang = state.gangs[task] {
      return gang.members.filter { !$0.hasEnded }.map { ($0.attempt, $0.node) }
    }
    return state.active[task].map { [($0.attempt, $0.node)] } ?? []
  }
}
