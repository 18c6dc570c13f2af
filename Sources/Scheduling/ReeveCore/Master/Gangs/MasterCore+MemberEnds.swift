import ReeveModel

// Stops the members of gangs, and ends their tasks after the last one.
extension MasterCore {
  func stopReasons(of task: TaskNumber) -> GangRecord.StopReasons {
    let ordered = cluster.state.active[task]?.reasonOnNode ?? .cancelled
    return cluster.state.gangs[task]?.stopReasons(ordered: ordered) ?? GangRecord.StopReasons()
  }

  /// Sends the kill commands that follow from the journal, except those that were `sent` before.
  mutating func stopMembers(of task: TaskNumber, sent: GangRecord.StopReasons = GangRecord.StopReasons()) {
    guard let members = cluster.state.gangs[task]?.members else { return }
    let reasons = stopReasons(of: task)
    if reasons.first != sent.first { kill(members[0], reasons.first) }
    if reasons.others != sent.others { for member in members.dropFirst() { kill(member, reasons.others) } }
  }

  mutating func kill(_ member: GangRecord.Member, _ reason: FailureReason) {
    guard reason != .none, !member.hasEnded else { return }
    cluster.racks.kill(member.attempt, reason, on: cluster.state.registry[member.node].rack)
  }

  /// Stops the first member, which saves the checkpoint. Its end stops the others.
  mutating func evictGang(_ task: TaskNumber, _ reason: FailureReason) {
    if let first = cluster.state.gangs[task]?.members.first { kill(first, reason) }
  }

  mutating func evictGangIfDrained(_ task: TaskNumber) {
    guard var active = cluster.state.active[task], let gang = cluster.state.gangs[task] else { return }
    for member in gang.members where !member.hasEnded && cluster.state.registry.drains[member.node] != nil {
      active.node = member.node
      if membership.mustLeave(active, in: cluster) { return evictGang(task, .preempted) }
    }
  }

  /// Journals the ends of members. Only the first end of each counts.
  mutating func endMembers(_ reported: [TaskEnd], at now: Now, into effects: inout [MasterEffect]) {
    guard !reported.isEmpty else { return }
    var seenAttempts: Set<AttemptID> = []
    var ends = reported.filter { seenAttempts.insert($0.attempt).inserted }
    for i in ends.indices {
      ends[i].preemptor = usage.takePreemptor(of: ends[i].attempt) ?? TaskNumber(0)
      membership.unreportedMembers[ends[i].attempt] = nil
    }
    let tasks = Set(ends.map { $0.task }).sorted()
    let sent = tasks.map { stopReasons(of: $0) }
    allocator.pauseAllocation(forEndsOf: tasks, at: now.boot, cluster, queue, frameworks)
    commit(.membersEnded(ends), into: &effects)
    for (task, sent) in zip(tasks, sent) {
      stopMembers(of: task, sent: sent)
      advanceGang(task, at: now, into: &effects)
    }
  }

  /// Ends the members on nodes that have left the registry.
  mutating func loseRemovedMembers(at now: Now, into effects: inout [MasterEffect]) {
    let ends = cluster.state.members { !cluster.state.registry.has($0) }.map {
      TaskEnd(attempt: $0.name.attempt, task: $0.name.task, node: $0.node, reason: .nodeLost)
    }
    endMembers(ends, at: now, into: &effects)
  }

  /// Starts a task when all its members have started, and ends it when all have ended.
  mutating func advanceGang(_ task: TaskNumber, at now: Now, into effects: inout [MasterEffect]) {
    guard let gang = cluster.state.gangs[task], let active = cluster.state.active[task] else { return }
    if !active.hasStarted, gang.members.allSatisfy({ $0.hasStarted }) {
      let first = gang.members[0]
      let start = TaskStart(
        attempt: first.attempt,
        task: task,
        node: first.node,
        started: first.started,
        placement: cluster.placement(of: gang, task)
      )
      commit(.started([start]), into: &effects)
      markChanged(task)
      for node in gang.nodes { cluster.racks[cluster.state.registry[node].rack].noteProgress() }
      // Racks report the starts at different times, but plans must expect all nodes back at once.
      for member in gang.members where !member.hasEnded {
        let name = TaskAttempt(attempt: member.attempt, task: task)
        cluster.occupancy.add(member: name, on: member.node, since: now.latestReportedStart, cluster.state)
      }
    }
    guard let (result, verdict, node) = gang.result(in: cluster.state.registry) else { return }
    if cluster.state.templates[active.template.index].sameRack { membership.mayBeUneven = true }
    var end = result
    end.correctTimes(at: now.wall)
    end.placement = cluster.placement(of: gang, task)
    if active.killReason != .none {
      end.override(by: active.killReason)
      if end.detail?.message != gang.ends.first(where: { $0.attempt == gang.first })?.detail?.message {
        end.detail?.message = ""
      }
      return finish([end], at: now, into: &effects)
    }
    switch verdict {
    case .returned: requeue([TaskAttempt(attempt: end.attempt, task: task)], lostAt: nil, into: &effects)
    case .lost, .disconnected, .stopped: loseGang(end, on: node, at: now, into: &effects)
    case .incomplete, .succeeded, .evicted, .memberFailed, .commandFailed:
      finish([end], at: now, into: &effects)
    }
  }

  /// Counts one loss for the whole gang.
  private mutating func loseGang(
    _ result: TaskEnd,
    on node: NodeNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    guard let active = cluster.state.active[result.task] else { return }
    var end = result
    end.reason = .nodeLost
    end.status = 0
    if membership.interruptedNodes(in: cluster.state).contains(node) {
      end.reason = .interrupted
      finish([end], at: now, into: &effects)
    } else if !cluster.state.templates[active.template.index].mayRunAgain {
      finish([end], at: now, into: &effects)
    } else if active.hasStarted, hasNoLossLeft(end.task) {
      end.exceedsLosses = true
      finish([end], at: now, into: &effects)
    } else {
      requeue([TaskAttempt(attempt: end.attempt, task: end.task)], lostAt: now.wall, into: &effects)
    }
  }

  /// Describes each inconsistency of the gangs.
  func memberViolations() -> [String] {
    var problems: [String] = []
    for (task, active) in cluster.state.active
    where cluster.state.templates[active.template.index].nodes != cluster.state.gangs[task]?.members.count
      ?? 1
    {
      problems.append("task \(task) has the wrong number of members")
    }
    for (task, gang) in cluster.state.gangs
    where cluster.state.current(task, gang.first) == nil || cluster.state.awaited[task] != nil
      || gang.isOver && leadership.isLeading
    {
      problems.append("the members of task \(task) don't match its attempt")
    }
    return problems
  }
}
