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
    let view = view(of: task, in: job, details: false)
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
    if view.state == .blocked { return explainWait(view, job, taskIndex) }
    if let begin = view.beginTime, now.machineWall < begin {
      return explainWait(view, until: begin, at: now.machineWall)
    }
    if let explanation = waitsForNode(view, job, taskIndex) ?? waitsForProducer(view) { return explanation }
    if let share = queue.shareWaits.share(delaying: cluster.state.template(of: task), in: job, cluster.state)
    {
      let sentence = "Waiting for a node with the share \(share.quoted). List the shares with `reeve data`."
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
    if let gang = cluster.state.gangs[view.number] { return explainMembers(of: gang, view) }
    return Explanation(task: view, code: .running, sentence: cluster.sentence(ofRunning: view))
  }

  private func explainMembers(of gang: GangRecord, _ view: TaskView) -> Explanation {
    func names(where isWanted: (GangRecord.Member) -> Bool) -> String {
      let (members, shownMax) = (gang.members.filter(isWanted), 4)
      let names = members.prefix(shownMax).map { cluster.state.registry[$0.node].name.quoted }
      return names.joined(separator: ", ")
        + (members.count > shownMax ? " and \(members.count - shownMax) more" : "")
    }
    let sentence: String
    if let cause = gang.stopCause {
      sentence =
        "The task has ended on node \(cluster.state.registry[cause.node].name.quoted). "
        + "Waiting for its other nodes to stop it, or to be lost: \(names { !$0.hasEnded })."
    } else if view.state == .running {
      sentence = "The task is running on \(gang.members.count) nodes: \(names { _ in true })."
    } else {
      sentence =
        "The task is starting on \(gang.members.count) nodes. Waiting for \(names { !$0.hasStarted })."
    }
    return Explanation(task: view, code: view.state == .running ? .running : .starting, sentence: sentence)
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
    if let gang = cluster.state.gangs[view.number] { return explainMembers(of: gang, view) }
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

  private func explainWait(_ view: TaskView, _ job: JobNumber, _ taskIndex: Int) -> Explanation {
    let unmet = unmetTargets(of: taskIndex, in: job)
    let count = unmet.count
    var explanation = Explanation(task: view, code: .dependency, sentence: "")
    (explanation.waitsFor, explanation.waitsForCount) = (unmet.first, count)
    let first = explanation.waitsFor.first.map { "\($0.selector) (\($0.shown))" } ?? "other tasks"
    explanation.sentence =
      count <= 1 ? "Waiting for \(first)." : "Waiting for \(count) tasks and arrays, such as \(first)."
    return explanation
  }

  /// The unmet dependencies of a task: their number, and an unfinished task of each of the first ones.
  private struct UnmetTargets {
    private(set) var count = 0
    private(set) var first: [Explanation.Ancestor] = []
    private static let shownMax = 20

    mutating func add(_ ancestor: @autoclosure () -> Explanation.Ancestor) {
      count += 1
      if first.count < Self.shownMax { first.append(ancestor()) }
    }
  }

  private func unmetTargets(of taskIndex: Int, in number: JobNumber) -> UnmetTargets {
    let entry = cluster.state.jobs[number].layout.entry(at: taskIndex)
    var unmet = UnmetTargets()
    for edge in cluster.state.jobs[number].spec.dependencyRange(entry) {
      let kind = cluster.state.jobs[number].spec.dependencyKind(edge)
      let target = Int(cluster.state.jobs[number].spec.dependencies[edge])
      if kind.isEach || cluster.state.jobs[number].isMet(kind.condition, byEntry: target) { continue }
      unmet.add(ancestor(in: cluster.state.jobs[number].layout.indices(ofEntry: target), of: number))
    }
    for dependency in cluster.state.jobs[number].eachDependencies(ofEntry: entry) {
      let target = dependency.target(of: taskIndex)
      if !cluster.state.isMet(dependency.condition, by: target) { unmet.add(ancestor(in: target)) }
    }
    for i in cluster.state.jobs[number].spec.outerRange(entry) {
      let (kind, target) = (
        cluster.state.jobs[number].spec.externalDependencies[i].kind,
        cluster.state.jobs[number].externalTargets[i]
      )
      if kind.isEach || !state.jobs.has(target.job) || state.isMet(kind.condition, by: target) { continue }
      unmet.add(ancestor(in: target))
    }
    return unmet
  }

  private func ancestor(in target: ExternalTarget) -> Explanation.Ancestor {
    guard target.isWhole else { return ancestor(in: target.indices, of: target.job) }
    let parts = cluster.state.jobs.parts(of: target.job).filter { cluster.state.jobs[$0].count > 0 }
    let unfinished = parts.first { cluster.state.jobs[$0].counts.unfinished > 0 }
    // If all tasks of an open job have ended, the dependency waits until the job is closed.
    guard let part = cluster.state.jobs.isOver(target.job) ? parts.first : unfinished else {
      return Explanation.Ancestor(job: cluster.state.jobs[target.job].spec.id, task: "", state: .blocked)
    }
    return ancestor(in: 0..<cluster.state.jobs[part].count, of: part)
  }

  private func ancestor(in taskIndices: Range<Int>, of job: JobNumber) -> Explanation.Ancestor {
    let taskIndex = cluster.state.jobs[job].firstUnfinished(in: taskIndices) ?? taskIndices.lowerBound
    return Explanation.Ancestor(
      job: cluster.state.jobs[job].spec.id,
      task: cluster.state.jobs[job].name(at: taskIndex),
      state: cluster.state.jobs[job].states[taskIndex]
    )
  }

  func explainQueued(_ taskView: TaskView, _ job: JobNumber, at now: Now) -> Explanation {
    var view = taskView
    let isAlone = queue.suspicion.covers(view.number, in: cluster.state)
    if isAlone { view.placement.isExclusive = true }
    let (task, user) = (
      cluster.state.candidate(view.number, in: job, queue.factors), cluster.state.jobs.user(of: job)
    )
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
    if range.excessPriority > 0, cluster.state.policy.looksAtPriorities {
      explanation.sentence +=
        " Against other users, its priority counts as \(cappedPriority), the highest of its user."
    }
    explanation = withPools(explanation, for: view.shape, at: now)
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
