import ReeveModel

// Explanations of a task's state. They read the same data as the allocator.
extension MasterCore {
  func explain(_ selector: TaskSelector, at now: Now) -> Answer {
    switch cluster.state.select(selector) {
    case .failure(let refusal): return .refused(refusal)
    case .success(let runs):
      guard runs.taskCount == 1 else { return .refused(cluster.state.severalTasks(selector, runs)) }
      return .explained(withPriority(explain(runs[0].first, at: now)))
    }
  }

  /// Adds the task from which another inherits its priority.
  func withPriority(_ explanation: Explanation) -> Explanation {
    let job = cluster.state.jobs[cluster.state.jobs.job(of: explanation.task.number)]
    guard let source = prioritySource(at: job.taskIndex(explanation.task.number), of: job) else {
      return explanation
    }
    var explanation = explanation
    explanation.prioritySource = source
    explanation.sentence +=
      " It inherits priority \(source.priority) from \(source.task), which depends on it."
    return explanation
  }

  func explain(_ task: TaskNumber, at now: Now) -> Explanation {
    let job = cluster.state.jobs.job(of: task)
    let taskIndex = cluster.state.jobs[job].taskIndex(task)
    var view = view(of: task, in: job, details: false)
    var reasons = pendingReasons(at: now)
    view.pendingReason = reasons.reason(at: taskIndex, of: cluster.state.jobs[job])
    switch view.state {
    case .succeeded, .failed, .cancelled, .skipped:
      // The runtime needs the details for the sentence.
      let view = self.view(of: task, in: job, details: true)
      return Explanation(task: view, code: .ended, sentence: "The task has ended.")
    case .running where view.awaitsNode: return awaitsNode(view)
    case .running: return running(view)
    case .assigned where view.awaitsNode: return awaitsNode(view)
    case .assigned: return atRack(view)
    case .blocked, .queued: break
    }
    if view.isHeld { return cluster.state.explainHold(view, in: job) }
    if view.state == .blocked { return state.explainDependencies(view, job, taskIndex) }
    if let begin = view.beginTime, now.machineWall < begin {
      return explainWait(view, until: begin, at: now.machineWall)
    }
    if let explanation = waitsForNode(view, job, taskIndex) ?? waitsForProducer(view) { return explanation }
    if let share = queue.shareWaits.share(delaying: cluster.state.template(of: task), in: job, cluster.state)
    {
      let sentence =
        "Waiting for a node with the shared directory \(share.quoted). List them with `reeve data`."
      return Explanation(task: view, code: .dependency, sentence: sentence)
    }
    if view.isInBackOff {
      return Explanation(
        task: view,
        code: .backOff,
        sentence:
          "Attempt \(view.attempts) failed (\(view.reason.code)). The task is retried after a delay."
      )
    }
    if let key = cluster.state.arrayKey(of: task, job), !queue.throttle.isCounted(task, of: key) {
      let parallelLimit = cluster.state.jobs[job].spec.arrays[key.array].parallel
      let sentence =
        "Waiting for the array limit: \(parallelLimit) of \(parallelLimit) allowed tasks are running or starting."
      return Explanation(task: view, code: .arrayLimit, sentence: sentence)
    }
    return explainQueued(view, job, at: now)
  }

  private func explainWait(_ view: TaskView, until begin: WallTime, at now: WallTime) -> Explanation {
    // Whole seconds, rounded up.
    let seconds = (begin.microseconds - now.microseconds + 999_999) / 1_000_000
    return Explanation(
      task: view,
      code: .beginTime,
      sentence: "Waiting for the begin time: the task starts in \(Quantity.text(.seconds(seconds))) at the "
        + "earliest."
    )
  }

  private func running(_ view: TaskView) -> Explanation {
    if let gang = cluster.state.gangs[view.number] { return state.explainMembers(of: gang, view) }
    return Explanation(task: view, code: .running, sentence: cluster.sentence(ofRunning: view))
  }

  private func awaitsNode(_ view: TaskView) -> Explanation {
    if let awaitedNode = cluster.state.awaited[view.number], cluster.state.registry.has(awaitedNode) {
      guard cluster.state.registry[awaitedNode].isLost else {
        let name = cluster.state.registry[awaitedNode].name.quoted
        let sentence = "Waiting for node \(name) to connect to its rack scheduler."
        return Explanation(task: view, code: .awaitsNode, sentence: sentence)
      }
    } else if cluster.state.active[view.number].map({ isUnheard($0.rack) }) ?? false {
      let sentence = "The rack scheduler has restarted and is waiting for its nodes to connect."
      return Explanation(task: view, code: .awaitsNode, sentence: sentence)
    } else if cluster.state.active[view.number].map({ $0.attempt < movingBefore }) ?? false {
      let sentence = "The task may have started on a node that is still connecting to another rack."
      return Explanation(task: view, code: .awaitsNode, sentence: sentence)
    }
    let node = view.node.isEmpty ? "a lost node" : "the lost node \(view.node.quoted)"
    return Explanation(
      task: view,
      code: .awaitsNode,
      sentence:
        "Waiting for \(node) to return, as the job requests. To stop waiting, run `reeve nodes forget`."
    )
  }

  private func atRack(_ view: TaskView) -> Explanation {
    if let sentence = cluster.sentence(ofStarting: view) {
      return Explanation(task: view, code: .starting, sentence: sentence)
    }
    if let gang = cluster.state.gangs[view.number] { return state.explainMembers(of: gang, view) }
    guard let rack = cluster.state.active[view.number]?.rack else {
      return Explanation(task: view, code: .starting, sentence: "The task is about to start.")
    }
    let waiting = cluster.shapes.existingNumber(view.shape).map { cluster.racks[rack].waiting($0) } ?? 0
    if waiting > 0, let explanation = allocation.claimedRoom(fitting: view) { return explanation }
    return waiting > 0
      ? Explanation(
        task: view,
        code: .waitsAtRack,
        sentence:
          "Waiting for a free slot in rack \(view.rack.quoted) (tasks with the same request waiting "
          + "there: \(waiting))." + allocation.suitableNodes(for: view.shape, only: rack).withoutRoom
      )
      : Explanation(task: view, code: .starting, sentence: "Rack \(view.rack.quoted) is starting the task.")
  }

  func explainQueued(_ taskView: TaskView, _ job: JobNumber, at now: Now) -> Explanation {
    var view = taskView
    let isAlone = queue.suspicion.covers(view.number, in: cluster.state)
    if isAlone { view.placement.isExclusive = true }
    let task = cluster.state.candidate(view.number, in: job, queue.factors)
    let user = cluster.state.jobs.user(of: job)
    let index = cluster.state.jobs[job].taskIndex(view.number)
    let chain = queue.factors.chains.run(in: index..<index + 1, of: job, in: cluster.state).seconds
    var range = ReadyTaskRange(
      rank: queue.ready.policy.rank(of: task),
      first: view.number,
      job: job,
      chain: chain
    )
    let cappedPriority = cluster.state.cappedPriority(task.priority, in: job)
    range.excessPriority = task.priority - cappedPriority
    let role = cluster.state.role(ofJob: job)
    let tasksAhead =
      queue.ready.queue(of: user, in: role).map {
        queue.ready.count(before: range, needsGPUs: view.shape.amounts.hasGPUs, in: $0)
      } ?? 0
    var explanation = allocation.explanationWithBars(view, in: job, tasksAhead: tasksAhead)
    let funnels = explanation.racks
    if [.resources, .behindOthers, .gathering].contains(explanation.code),
      let node = allocation.nodesClosedByWindows(for: view).first,
      let window = allocation.sentence(aboutWindowOf: node)
    {
      explanation.sentence += " " + window
    }
    if range.excessPriority > 0, cluster.state.policy.looksAtPriorities {
      explanation.sentence +=
        " Against other users, its priority counts as \(cappedPriority), the highest of its user."
    }
    explanation = withPools(explanation, for: view.shape, of: cluster.state.owner(of: job), at: now)
    switch cluster.state.retryStates[view.number] {
    case .some where !cluster.state.templates[cluster.state.template(of: view.number).index].mayRunAgain:
      break
    case .some(let retryState) where retryState.reason == .preempted:
      explanation.sentence += " " + preempted(retryState)
    case .some(let retryState) where retryState.reason == .interrupted:
      explanation.sentence += " " + interrupted(retryState)
    case .some(let retryState) where retryState.reason == .outOfMemory && view.memoryMax != nil:
      explanation.sentence += " The task ran out of memory and is retried with more."
    default: break
    }
    if isAlone { explanation.sentence += " The task lost several nodes, so it needs a node for itself." }
    explanation.ahead = tasksAhead
    let share = queue.ready.shares.existingAccount(of: user, in: role).map {
      queue.ready.shares.accounts[$0].standing.share
    }
    explanation.terms = queue.ready.policy.terms(of: task, at: now.wall, share: share ?? 0)
    explanation.racks = funnels
    return explanation
  }

  /// Explains why a preempted task waits again.
  private func preempted(_ retryState: RetryState) -> String {
    guard retryState.preemptions > 0 else {
      return
        "The task was stopped and requeued, for example for a drain, a maintenance window, or the guarantee of another role."
    }
    let times =
      retryState.preemptions == 1 ? "" : " (\(retryState.preemptions) preemptions in total)"
    guard cluster.state.jobs.number(of: retryState.preemptor) != nil else {
      return "The task was preempted\(times)."
    }
    let job = cluster.state.jobs.job(of: retryState.preemptor)
    let taskIndex = cluster.state.jobs[job].taskIndex(retryState.preemptor)
    let name = cluster.state.fullName(of: retryState.preemptor)
    return
      "The task was preempted for \(name) (priority \(allocator.urgency(at: taskIndex, of: job, cluster, queue)))\(times)."
  }
}
