import ReeveModel

// Preemption for blocked tasks of the queue. The master chooses the rack with the cheapest victims. The rack
// chooses the node and the attempts, by the same cost.
extension MasterCore {
  /// Preempts attempts of lower priority for tasks at the head of the queue that haven't fitted for
  /// `preemptAfter`.
  ///
  /// The priorities set by users count, not the ranks that the policy computes from them. Ranks change with
  /// time, so that two tasks could preempt each other in turn. Only tasks of the queue are preempted, because
  /// shares decide between roles.
  mutating func preempt(after round: AllocationRound) {
    guard cluster.state.policy.preempts else { return }
    // Nodes that are reserved for earlier tasks.
    var forbiddenNodes = NodeBitset()
    var nodesLeft = AllocationRound.forecastsMax
    for request in round.blocked {
      guard let run = request.run else { continue }
      if !cluster.shapes.isGang(run.shape), let preemption = preemption(for: run),
        let starvingSince = allocator.starvation[request.name],
        let retryAt = allocator.failedPreemptions.nextSearch(
          for: run.shape,
          priority: preemption.below,
          nodesVersion: cluster.nodes.version,
          at: round.now
        )
      {
        let dueAt = max(
          starvingSince + settings.preemptAfter,
          retryAt,
          nodesLeft > 0 ? round.now : round.now + settings.preemptAfter
        )
        if dueAt <= round.now {
          nodesLeft -= preempt(for: request, run, preemption, besides: forbiddenNodes, round)
          allocator.plan.trim(request.key, to: waitingCount(of: request))
        } else {
          allocator.scheduleRound(at: dueAt)
        }
      }
      for node in allocator.plan.nodes(of: request.key) { forbiddenNodes[node] = true }
    }
  }

  /// Asks the racks with the cheapest victims to make room for the first tasks of a lane.
  /// - Returns: the number of examined nodes.
  private mutating func preempt(
    for request: AllocationRequest,
    _ run: ReadyQueue.LaneRun,
    _ preemption: ReservationRequest.Preemption,
    besides forbiddenNodes: NodeBitset,
    _ round: AllocationRound
  ) -> Int {
    let tasks = preemptors(in: run, withPriority: preemption.below)
    guard !tasks.isEmpty else { return 0 }
    let nodes = cluster.suitableNodes(for: run.shape).members(besides: forbiddenNodes).filter { node in
      let rack = cluster.nodes.rows[node].rack
      return cluster.nodes.isDependable(node) && cluster.isAllowed(node, for: request)
        && cluster.racks[rack].mayPreempt(preemption)
        && allocator.failedPreemptions.mayBeAsked(rack, for: run.shape)
    }
    let pending = allocator.reservations.pending
    var sites = nodes.map { preemptionSite($0, allowing: preemption.allows, after: pending, at: round.now) }
    for task in tasks {
      guard let (site, victims) = sites.cheapest(for: cluster.shapes.needs(of: run.shape)) else {
        allocator.failedPreemptions.noteFailedSearch(
          for: run.shape,
          priority: preemption.below,
          nodesVersion: cluster.nodes.version,
          at: round.now
        )
        break
      }
      var row = ReservationTable.Reservation(
        name: request.name,
        rack: cluster.nodes.rows[nodes[site]].rack,
        lane: run.laneIndex,
        predictedNode: nodes[site]
      )
      row.victims = victims.indices.map { AttemptID(sites[site].candidates[$0].sequence) }
      (row.preemption, row.preemptingTask) = (preemption, task)
      reserve(row)
      sites[site] = preemptionSite(
        nodes[site],
        allowing: preemption.allows,
        after: allocator.reservations.pending,
        at: round.now
      )
    }
    return nodes.count
  }

  /// The first tasks of a lane that have no reservation yet, as far as the limits of role and user allow.
  private func preemptors(in run: ReadyQueue.LaneRun, withPriority priorityMin: Int32) -> [TaskNumber] {
    let countMax = cluster.shapes[run.shape].placement.rackAntiAffinity == nil ? Self.preemptorsMax : 1
    let pending = allocator.reservations.pendingCount(for: run.laneIndex)
    guard pending < min(countMax, queue.ready.count(at: run.laneIndex)) else { return [] }
    let (role, readiness) = (
      cluster.state.frameworks.role(of: .batch), queue.readiness(as: run.shape, in: cluster)
    )
    let allowedCount = role.countWithinLimit(
      of: cluster.shapes.amounts(of: run.shape),
      usage: frameworks.usage(ofRole: role.name, in: cluster.state.frameworks)
    )
    var seenTasks: Set<TaskNumber> = []
    let tasks = queue.ready.tasks(at: run.laneIndex).firstTasks(countMax).filter {
      readiness.isReady($0.first, $0) && priority(of: $0.first) >= priorityMin
        && seenTasks.insert($0.first).inserted
    }
    return tasks.prefix(countWithinLimit(of: run)).dropFirst(pending).prefix(allowedCount).map(\.first)
  }

  /// The maximum number of tasks of a lane that preempt others at the same time.
  private static let preemptorsMax = 64

  /// A node as it will be after the pending preemptions.
  mutating func preemptionSite(
    _ node: Int,
    allowing isPreemptible: (RoleNumber, _ priority: Int32) -> Bool,
    after pending: [ReservationTable.Reservation],
    at now: Instant
  ) -> PreemptionSite {
    let queueRole = cluster.roleNumbers.number(of: Role.batchName)
    let earlierRequests = pending.filter { $0.predictedNode == node }
    var (room, candidates) = (cluster.nodes.rooms[node], [VictimSelection.Preemptible]())
    for occupant in cluster.occupants(of: node, at: now) {
      guard let active = cluster.state.active[occupant.name.task] else { continue }
      if isStopping(occupant.name.task)
        || earlierRequests.contains(where: {
          $0.victims.contains(active.attempt) || $0.victims.contains(occupant.name.attempt)
        })
      {
        room.remove(occupant.needs)
        continue
      }
      let role =
        cluster.state.jobs[active.job].framework == .batch
        ? queueRole : cluster.roleNumber(of: active.job)
      let priority = rackPriority(
        of: occupant.name.task,
        at: cluster.state.jobs[active.job].taskIndex(occupant.name.task),
        in: active.job
      )
      guard isPreemptible(role, priority) else { continue }
      candidates.append(
        VictimSelection.Preemptible(
          index: candidates.count,
          role: role,
          priority: priority,
          needs: occupant.needs,
          nodes: occupant.nodes,
          ranFor: active.hasStarted ? now - occupant.since : .zero,
          sequence: active.attempt.rawValue
        )
      )
    }
    for row in earlierRequests { room.add(cluster.shapes.needs(of: row.shape)) }
    return PreemptionSite(node: node, room: room, candidates: candidates)
  }

  /// The attempts that the first task of a run may preempt. `nil`: the policy forbids it, or no rack has any.
  mutating func preemption(for run: ReadyQueue.LaneRun) -> ReservationRequest.Preemption? {
    guard cluster.state.policy.preempts else { return nil }
    let preemption = ReservationRequest.Preemption(
      role: cluster.roleNumber(of: run.front.job),
      below: priority(of: run.front.first)
    )
    return cluster.racks.rows.contains { $0.mayPreempt(preemption) } ? preemption : nil
  }

  /// Releases the queue's reservations whose tasks no longer wait.
  mutating func dropUnneededPreemptions() {
    for id in allocator.reservations.all(where: { $0.lane != nil }) {
      if let row = allocator.reservations[id], !mayBePlaced(row) { drop(id) }
    }
  }

  func priority(of task: TaskNumber) -> Int32 {
    let job = cluster.state.jobs.job(of: task)
    return urgency(at: cluster.state.jobs[job].taskIndex(task), of: job)
  }

  /// Notes the preemptors of the attempts that a rack preempts.
  mutating func handle(preempted: [PreemptedAttempt], on rack: RackNumber) {
    for (id, victims) in Dictionary(grouping: preempted, by: \.reservation) {
      if let row = allocator.reservations[id], row.rack == rack, !row.reclaimLimits.isEmpty {
        for victim in victims { frameworks.evictions.reclaims[victim.attempt] = WallTime.none }
      }
      guard let row = allocator.reservations[id], row.rack == rack, row.preemptingTask != TaskNumber(0) else {
        continue
      }
      for victim in victims { usage.notePreemption(of: victim.attempt, for: row.preemptingTask) }
      let node = cluster.nodes.nodes(of: rack).first {
        cluster.occupancy.has(victims[0].attempt, on: cluster.nodes.rooms[$0].number)
      }
      allocator.reservations.change(id) { ($0.predictedNode, $0.victims) = (node, victims.map(\.attempt)) }
    }
  }

  /// Whether the next task of a reservation's lane has its shape, and the priority for which it preempts.
  mutating func mayBePlaced(_ row: ReservationTable.Reservation) -> Bool {
    guard let lane = row.lane else { return true }
    guard let run = queue.firstReady(at: lane, in: cluster), run.shape == row.shape,
      countWithinLimit(of: run) > 0
    else { return false }
    return row.preemption.map { cluster.state.policy.preempts && priority(of: run.front.first) >= $0.below }
      ?? true
  }

  /// Reports the priorities of active attempts to their racks, except 0.
  mutating func sendPriorities() {
    for (task, activeTask) in cluster.state.active.sorted(by: { $0.key < $1.key }) {
      let taskIndex = cluster.state.jobs[activeTask.job].taskIndex(task)
      if rackPriority(of: task, at: taskIndex, in: activeTask.job) != 0 {
        sendKnownAttempts(task, activeTask, to: activeTask.rack)
      }
    }
  }

  /// The priority reported to racks for all tasks with the same template as this one. `nil`: it can differ.
  func commonPriority(at taskIndex: Int, in job: JobNumber) -> Int32? {
    guard cluster.state.policy.order == .priority else { return 0 }
    guard !cluster.state.policy.preempts || cluster.state.retryStates.isEmpty,
      cluster.state.jobs[job].priorities.isEmpty, !queue.factors.priorities.has(job)
    else { return nil }
    return cluster.state.cappedPriority(cluster.state.jobs[job].priority(at: taskIndex), in: job)
  }

  /// The priority reported to racks. It is `.max` after `preemptionsMax` preemptions, so that the task is
  /// spared.
  func rackPriority(of task: TaskNumber, at taskIndex: Int, in job: JobNumber) -> Int32 {
    if !cluster.state.retryStates.isEmpty, let retryState = cluster.state.retryStates[task],
      retryState.preemptions >= settings.preemptionsMax
    {
      return .max
    }
    return urgency(at: taskIndex, of: job)
  }
}

extension MasterCore {
  /// Explains why a preempted task waits again.
  func preempted(_ retryState: RetryState) -> String {
    guard retryState.preemptions > 0 else {
      return "The task was stopped and requeued, for example because its node was drained."
    }
    let times =
      retryState.preemptions == 1 ? "" : " (\(retryState.preemptions) preemptions in total)"
    guard cluster.state.jobs.number(of: retryState.preemptor) != nil else {
      return "The task was preempted\(times)."
    }
    let job = cluster.state.jobs.job(of: retryState.preemptor)
    let taskIndex = cluster.state.jobs[job].taskIndex(retryState.preemptor)
    let name = cluster.state.fullName(of: retryState.preemptor)
    return "The task was preempted for \(name) (priority \(urgency(at: taskIndex, of: job)))\(times)."
  }
}
