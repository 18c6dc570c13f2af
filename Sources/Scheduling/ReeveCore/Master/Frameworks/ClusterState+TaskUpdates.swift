import ReeveModel

// The tasks of frameworks, as their updates show them.
extension ClusterState {
  func update(of task: TaskNumber, id: UInt64) -> TaskUpdate {
    let job = jobs.job(of: task)
    let taskIndex = jobs[job].taskIndex(task)
    let state = jobs[job].states[taskIndex]
    var update = TaskUpdate(id: id, task: jobs[job].name(at: taskIndex), state: state)
    var node = NodeNumber(0)
    if let attempt = active[task] {
      update.attempt = attempt.attempt
      node = attempt.node
      if attempt.hasStarted, let grant = unitGrants[task] { update.units = grant.units }
    } else if !state.isTerminal {
      update.message = "The task waits for a node\(constraintWords(of: task))."
      if let last = retryStates[task]?.pastAttempts.last {
        update.reason = last.reason
        update.status = last.status
        update.attempt = last.attempt
        node = last.node
        update.message =
          "The last attempt has ended: \(last.reason.words(status: last.status)). \(update.message)"
      }
    } else if let end = jobs[job].unstartedEnds[taskIndex] {
      update.reason = end.reason
      update.message = "The task has ended while it was pending: \(end.reason.words(status: 0))."
    } else if let end = frameworks.unacknowledged[task] {
      update.reason = end.reason
      update.status = end.status
      update.attempt = end.attempt
      node = end.node
      if state != .succeeded { update.resultNumber = task }
    } else {
      update.resultNumber = task
    }
    if registry.has(node) { update.node = registry[node].name }
    return update
  }

  private func constraintWords(of task: TaskNumber) -> String {
    let constraints = templates[template(of: task).index].constraints
    // Long lists would cost time for each task.
    guard (1...8).contains(constraints.reduce(0) { $0 + $1.values.count }) else { return "" }
    return " with \(constraints.words)"
  }

  func unfinishedTasks(of framework: FrameworkNumber) -> [TaskNumber] {
    jobs.parts(of: frameworks[framework].job).filter { jobs[$0].counts.unfinished > 0 }.flatMap { job in
      Array(jobs[job].runs(in: 0..<jobs[job].count) { state, _ in !state.isTerminal }.tasks)
    }
  }
}
