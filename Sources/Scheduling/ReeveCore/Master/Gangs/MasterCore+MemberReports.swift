import ReeveModel

// Reports about the members of gangs. The code for other attempts never sees them, because it knows one per task.
extension MasterCore {
  /// Removes the attempts of active gangs from a report, and returns them.
  func takeMembers(from report: inout RackReport) -> RackReport {
    func extract<Row>(_ rows: inout [Row], _ task: (Row) -> TaskNumber) -> [Row] {
      let extracted = rows.filter { cluster.state.isActiveGang(task($0)) }
      if !extracted.isEmpty { rows.removeAll { cluster.state.isActiveGang(task($0)) } }
      return extracted
    }
    var members = RackReport()
    members.waiting = extract(&report.waiting) { $0.task }
    members.started = extract(&report.started) { $0.task }
    members.ends = extract(&report.ends) { $0.task }
    members.returned = extract(&report.returned) { $0.task }
    members.lost = extract(&report.lost) { $0.name.task }
    members.nodes = report.nodes
    members.preempted = report.preempted
    return members
  }

  /// Requires a new report of the members on some nodes, because commands may not have reached them.
  mutating func expectMembers(_ members: [(name: TaskAttempt, node: NodeNumber)]) {
    for (name, _) in members { membership.unreportedMembers[name.attempt] = name.task }
  }

  mutating func handle(
    members report: RackReport,
    on rack: RackNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    let starts = newStarts(in: report, on: rack, at: now)
    if !starts.isEmpty { commit(.membersStarted(starts), into: &effects) }
    for task in Set(starts.map { $0.task }).sorted() { advanceGang(task, at: now, into: &effects) }
    for victim in report.preempted {
      let gang = cluster.state.gangs.first { $0.value.rank(of: victim.attempt) ?? 0 > 0 }
      if let gang { evictGang(gang.key, .preempted) }
    }
    evictGangs(fromInterrupted: report.nodes)
    cluster.racks.acknowledge(report.ends, on: rack)
    let reportedEnds = report.ends.filter { cluster.state.member($0.task, $0.attempt)?.node == $0.node }
    let refusals = reportedEnds.filter {
      $0.isRefusal && state.member($0.task, $0.attempt)?.hasStarted == false
    }
    for end in refusals { membership.blame.noteRefusal(end, in: cluster.state) }
    let refused = refusals.map { TaskAttempt(attempt: $0.attempt, task: $0.task) }
    var ends = returnedMembers(report.returned + refused, from: rack, at: now.boot)
    for var end in reportedEnds where !refusals.contains(end) {
      // A member that lacked its inputs never had a process, so it must not start its task.
      if end.started == end.ended, [.dataMissing, .dataUnavailable, .driverFailed].contains(end.reason) {
        end.started = .none
      }
      end.correctTimes(at: now.wall)
      membership.unreportedMembers[end.attempt] = nil
      if end.started != .none, [.none, .exitCode, .gangStopped].contains(end.reason) {
        cluster.occupancy.noteRunTime(end.runTime, on: end.node, at: now.boot)
      }
      if !cluster.state.pools.table.isEmpty { membership.observer.recordEnds([end], in: cluster) }
      ends.append(end)
    }
    // If the node has moved, its new rack decides.
    for lost in report.lost
    where cluster.state.member(lost.name.task, lost.name.attempt)?.node == lost.node
      && cluster.state.registry[lost.node].rack == rack
    {
      ends.append(
        TaskEnd(attempt: lost.name.attempt, task: lost.name.task, node: lost.node, reason: .nodeLost)
      )
    }
    endMembers(ends + missingMembers(on: report.nodes, of: rack), at: now, into: &effects)
  }

  /// Confirms the members that a rack has, and stops those that no longer count.
  /// - Returns: the starts that the journal lacks.
  private mutating func newStarts(in report: RackReport, on rack: RackNumber, at now: Now) -> [TaskStart] {
    for name in report.waiting {
      guard let member = cluster.state.member(name.task, name.attempt) else {
        cluster.racks.kill(name.attempt, .cancelled, on: rack)
        continue
      }
      cluster.occupancy.add(member: name, on: member.node, since: now.latestReportedStart, cluster.state)
      confirm(member, of: name.task, on: rack)
    }
    var starts: [TaskStart] = []
    for var start in report.started {
      guard let member = cluster.state.member(start.task, start.attempt) else {
        cluster.racks.kill(start.attempt, .nodeLost, on: rack)
        continue
      }
      guard member.node == start.node else { continue }
      if start.started == .none { start.started = now.wall }
      if member.hasStarted || membership.unreportedMembers[start.attempt] != nil {
        cluster.occupancy.add(registered: start, cluster.state, at: now)
      } else {
        let name = TaskAttempt(attempt: start.attempt, task: start.task)
        cluster.occupancy.add(member: name, on: member.node, since: now.latestReportedStart, cluster.state)
      }
      if !member.hasStarted { starts.append(start) }
      confirm(member, of: start.task, on: rack)
    }
    if !starts.isEmpty { cluster.nodes.version += 1 }
    return starts
  }

  /// Repeats the commands for a member that was expected.
  private mutating func confirm(_ member: GangRecord.Member, of task: TaskNumber, on rack: RackNumber) {
    guard cluster.state.registry[member.node].rack == rack, let active = cluster.state.active[task],
      membership.unreportedMembers.removeValue(forKey: member.attempt) != nil
    else { return }
    cluster.racks.send(facts(of: task, active, attempt: member.attempt), to: rack)
    let reasons = stopReasons(of: task)
    kill(member, member.attempt == active.attempt ? reasons.first : reasons.others)
    if member.attempt == active.attempt { evictGangIfDrained(task) }
  }

  private mutating func returnedMembers(_ returned: [TaskAttempt], from rack: RackNumber, at now: Instant)
    -> [TaskEnd]
  {
    let ends: [TaskEnd] = returned.compactMap { name in
      guard let member = cluster.state.member(name.task, name.attempt), !member.hasStarted else { return nil }
      // If the command has run, so has this member. Its node has restarted before it could report that.
      if let gang = cluster.state.gangs[name.task], let cause = gang.stopCause, cause.attempt == gang.first,
        cause.reason == .exitCode || cause.reason == .signal
      {
        return TaskEnd(
          attempt: name.attempt,
          task: name.task,
          node: member.node,
          reason: .nodeLost,
          started: gang.members[0].started
        )
      }
      // A kill command also returns a launch. That must not hide the failure that has caused it.
      let reason: FailureReason = stopReasons(of: name.task).first == .none ? .couldNotStart : .gangStopped
      return TaskEnd(attempt: name.attempt, task: name.task, node: member.node, reason: reason)
    }
    if ends.contains(where: { $0.isReturnedMember }) { cluster.racks[rack].noteReturn(of: [], at: now) }
    return ends
  }

  /// The ends of the expected members whose nodes have registered without them, or are lost.
  private func missingMembers(on nodes: [NodeStatus], of rack: RackNumber) -> [TaskEnd] {
    guard !membership.unreportedMembers.isEmpty else { return [] }
    let statuses = Dictionary(nodes.map { ($0.number, $0) }) { $1 }
    let ends: [TaskEnd] = membership.unreportedMembers.compactMap { attempt, task in
      guard let member = cluster.state.member(task, attempt), cluster.state.registry[member.node].rack == rack
      else { return nil }
      let isLost = cluster.state.registry[member.node].isLostForGood
      guard isLost || statuses[member.node]?.state == .up else { return nil }
      let isInDoubt = isInDoubt(TaskAttempt(attempt: attempt, task: task), on: member.node)
      let reason: FailureReason = isLost || member.hasStarted || isInDoubt ? .nodeLost : .couldNotStart
      return TaskEnd(attempt: attempt, task: task, node: member.node, reason: reason)
    }
    return ends.sorted { $0.attempt < $1.attempt }
  }

  /// Lets gangs save their checkpoints. An interrupted agent can stop only its own member.
  private mutating func evictGangs(fromInterrupted nodes: [NodeStatus]) {
    let interrupted = Set(nodes.filter { $0.health.interruption != nil }.map { $0.number })
    guard !interrupted.isEmpty else { return }
    for (name, _) in cluster.state.members(on: interrupted.contains)
    where cluster.state.templates[cluster.state.template(of: name.task).index].checkpoint != nil {
      evictGang(name.task, .interrupted)
    }
  }
}
