import ReeveModel

extension MasterCore {
  /// Answers the faults of this turn, and ends the bars that are over.
  mutating func reviewFaults(at now: Now, into effects: inout [MasterEffect]) {
    for fault in membership.blame.takeFaults(in: cluster.state) {
      let verdict = Blame.verdict(on: fault, in: state, at: now.machineWall)
      if let bar = verdict.bar { set(bar, at: now, into: &effects) }
      if let drain = verdict.drain { begin(drain, of: [fault.bar.node], into: &effects) }
      // The rack passes the answer on to the agent, also if nothing has changed.
      if fault.bar.cause != .refusal {
        sendService(of: fault.bar.node, excusing: verdict.excusesNode ? fault.task : nil)
      }
      guard let (job, reason) = verdict.hold, !state.jobs.isOver(job) else { continue }
      if state.limits.bars.prologHolds[job] == nil {
        commit(.limitChanged(.prologHold(job, reason: reason)), into: &effects)
      }
      _ = hold(state.jobs.tasks(of: [job]), into: &effects)
    }
    for bar in membership.blame.takeDueBars(in: cluster.state.limits.bars, at: now.boot) {
      set(bar, at: now, into: &effects)
    }
  }

  /// Holds the requeued tasks that had an attempt when their job was held.
  mutating func extendPrologHolds(to attempts: [TaskAttempt], into effects: inout [MasterEffect]) {
    let tasks = attempts.map(\.task).filter {
      state.limits.bars.prologHolds[state.jobs[state.jobs.job(of: $0)].head] != nil
    }
    _ = hold(tasks.sorted().map { TaskRange(first: $0, count: 1) }, into: &effects)
  }

  mutating func set(_ bar: NodeBar, at now: Now, into effects: inout [MasterEffect]) {
    let hadConstraint = state.limits.bars.has(bar.user)
    commit(.limitChanged(.bar(bar)), into: &effects)
    membership.blame.schedule(bar, at: now.boot)
    membership.observer.refusals.record(bar, in: cluster, at: now.boot)
    if state.registry.has(bar.node) { sendService(of: bar.node) }
    guard state.limits.bars.has(bar.user) != hadConstraint else { return }
    // The user's tasks have new shapes.
    let queued = state.queuedTasks(ofUser: bar.user)
    dequeue(queued)
    queue.pending += queued
    for rack in state.registry.rackList { cluster.racks[rack].forgetSentTemplates() }
    cluster.recallAll()
  }
}
