import ReeveModel

// Details of a task, such as its command and its attempts.
extension MasterCore {
  func details(of job: Job, _ taskIndex: Int) -> TaskView.Details {
    let entry = job.layout.entry(at: taskIndex)
    let inner = job.spec.dependencyRange(entry).map { job.spec.taskNames[Int(job.spec.dependencies[$0])] }
    let external = job.spec.externalDependencies[job.spec.outerRange(entry)].map(\.description)
    let template = cluster.state.templates[job.template(at: taskIndex).index]
    var details = TaskView.Details(
      command: job.spec.command(entry),
      environment: template.environment,
      after: inner + external,
      end: nil,
      attempts: attempts(of: job.task(taskIndex))
    )
    details.container = template.container
    details.secrets = template.secrets
    details.ranksPerNode = template.ranksPerNode
    details.members = cluster.state.memberViews(of: job.task(taskIndex))
    details.queued = queue.enqueueTimes.time(of: job.task(taskIndex))
    details.hasTerminal = template.hasTerminal
    details.startsInSandbox = template.directory == nil && template.container == nil
    details.prioritySource = prioritySource(at: taskIndex, of: job)
    details.repeats = cluster.state.repeats[job.task(taskIndex)]
    if job.states[taskIndex] == .failed, job.framework == .batch, job.unstartedEnds[taskIndex] == nil {
      details.largestRequest = largestRequest(like: state.shape(of: job.template(at: taskIndex)).ignoringBars)
    }
    // A cancel can come too late for a container.
    if job.states[taskIndex] != .succeeded, job.states[taskIndex] != .failed {
      details.cancelledBy = cluster.state.cancellations.user(at: taskIndex, of: job.number) ?? ""
    }
    return details
  }

  /// The attempts of an unfinished task. The history has those of ended tasks.
  private func attempts(of task: TaskNumber) -> [AttemptView] {
    func name(_ node: NodeNumber) -> String {
      cluster.state.registry.has(node) ? cluster.state.registry[node].name : ""
    }
    let pastAttempts = (cluster.state.retryStates[task]?.pastAttempts ?? []).map {
      AttemptView($0, node: name($0.node), rack: cluster.state.registry[$0.rack].name)
    }
    guard let active = cluster.state.active[task] else { return pastAttempts }
    return pastAttempts + [
      AttemptView(
        attempt: active.attempt,
        node: name(active.node),
        rack: cluster.state.registry[active.rack].name,
        placement: active.placement,
        started: active.started,
        isOver: false
      )
    ]
  }
}
