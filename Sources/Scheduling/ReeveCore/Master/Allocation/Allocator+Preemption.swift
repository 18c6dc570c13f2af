import ReeveModel

// Preemption for blocked tasks of the queue. The master chooses the rack with the cheapest victims. The rack
// chooses the node and the attempts, by the same cost.
extension Allocator {
  /// Preempts attempts of lower priority for tasks at the head of the queue that haven't fitted for
  /// `preemptAfter`.
  ///
  /// The priorities set by users count, not the ranks that the policy computes from them. Ranks change with
  /// time, so that two tasks could preempt each other in turn. Only tasks of the same role are preempted, because
  /// shares decide between roles.
  mutating func preempt(
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: inout FrameworkSessions
  ) {
    guard cluster.state.policy.preempts else { return }
    var nodesLeft = settings.budgets.stepsPerRound
    for request in round.blocked {
      guard let run = request.run else { continue }
      if !cluster.shapes.isGang(run.shape), let preemption = preemption(for: run, cluster, queue),
        let starvingSince = starvation[request.key],
        let retryAt = failedPreemptions.nextSearch(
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
          nodesLeft -= preempt(for: request, run, preemption, &cluster, &queue, &frameworks)
        } else {
          scheduleRound(at: dueAt)
        }
        // Short rounds continue the preemption, also after a rack has refused it.
        if round.now < dueAt || reservations.pendingCount(for: run.laneIndex) > 0
          || failedPreemptions.nextDeadline != nil
        {
          queue.ready.wake(run.laneIndex)
        }
      }
    }
  }

  /// Asks the racks with the cheapest victims to make room for the first tasks of a lane.
  /// - Returns: the number of examined nodes.
  private mutating func preempt(
    for request: AllocationRequest,
    _ run: ReadyQueue.LaneRun,
    _ preemption: ReservationRequest.Preemption,
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: inout FrameworkSessions
  ) -> Int {
    let tasks = preemptors(in: run, withPriority: preemption.below, cluster, queue, frameworks)
    guard !tasks.isEmpty else { return 0 }
    let needs = cluster.shapes.needs(of: run.shape)
    // A stream of preemptors would starve the tasks that have claimed a node before them.
    var unexamined = request.nodes.subtracting(claims.awaitedNodes(before: request.task))
    var sites: [PreemptionSite] = []
    for task in tasks {
      var cheapest = sites.cheapest(for: needs)
      // The samples grow while other nodes may have less urgent victims. A search only fails after the last node.
      while !unexamined.isEmpty,
        cheapest.map({ hasVictims(.init(role: preemption.role, below: $0.victims.cost.priority), cluster) })
          ?? true
      {
        let nodes = sample(of: unexamined, toChoose: tasks.count + sites.count, cluster)
        unexamined.subtract(nodes)
        sites += preemptionSites(among: nodes, for: request, preemption, cluster, queue)
        cheapest = sites.cheapest(for: needs)
      }
      guard let (site, victims) = cheapest else {
        failedPreemptions.noteFailedSearch(
          for: run.shape,
          priority: preemption.below,
          among: sites.count,
          nodesVersion: cluster.nodes.version,
          at: round.now
        )
        break
      }
      let node = sites[site].node
      var row = ReservationTable.Reservation(
        name: request.key,
        rack: cluster.nodes.rows[node].rack,
        account: request.account,
        predictedNode: node
      )
      row.victims = victims.indices.map { AttemptID(sites[site].candidates[$0].sequence) }
      row.preemption = preemption
      row.preemptingTask = task
      reserve(row, &cluster, &queue, &frameworks)
      sites[site] = preemptionSite(
        node,
        allowing: preemption.allows,
        after: reservations.pending,
        at: round.now,
        cluster,
        queue
      )
    }
    return sites.count
  }

  /// The nodes of a set on which a request may preempt attempts.
  private mutating func preemptionSites(
    among candidates: NodeBitset,
    for request: AllocationRequest,
    _ preemption: ReservationRequest.Preemption,
    _ cluster: Cluster,
    _ queue: SchedulingQueue
  ) -> [PreemptionSite] {
    let nodes = candidates.members().filter { node in
      let rack = cluster.nodes.rows[node].rack
      return cluster.nodes.isDependable(node) && cluster.isAllowed(node, for: request)
        && hasTimeToPreempt(on: node, for: request, cluster)
        && claims.amounts(keptFrom: request.task, on: node) == .zero
        && cluster.racks[rack].mayPreempt(preemption)
        && failedPreemptions.mayBeAsked(rack, for: request.shape)
    }
    let pending = reservations.pending
    return nodes.map {
      preemptionSite($0, allowing: preemption.allows, after: pending, at: round.now, cluster, queue)
    }
  }

  /// Whether a task can still start on a node after the slowest victim has stopped.
  private func hasTimeToPreempt(on node: Int, for request: AllocationRequest, _ cluster: Cluster)
    -> Bool
  {
    let deadline = deadline(for: request.task, on: node, cluster)
    guard deadline < .distantFuture else { return true }
    return cluster.occupants(of: node, at: round.now).allSatisfy { occupant in
      let template = cluster.state.templates[cluster.state.template(of: occupant.name.task).submitted.index]
      return round.now + TimeNeed.stopTime(grace: template.grace, template.checkpoint) <= deadline
    }
  }

  /// The first tasks of a lane that have no reservation yet, as far as the limits of role and user allow.
  private func preemptors(
    in run: ReadyQueue.LaneRun,
    withPriority priorityMin: Int32,
    _ cluster: Cluster,
    _ queue: SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) -> [TaskNumber] {
    let countMax =
      cluster.shapes[run.shape].placement.rackAntiAffinity == nil ? settings.budgets.preemptorsMax : 1
    let pending = reservations.pendingCount(for: run.laneIndex)
    guard pending < min(countMax, queue.ready.count(at: run.laneIndex)) else { return [] }
    let readiness = queue.readiness(as: run.shape, in: cluster)
    let allowedCount = countWithinLimit(
      of: cluster.limitedAmounts(of: run.front.first),
      inRole: queue.ready.queues[run.laneIndex.queue].member.role,
      cluster,
      queue
    )
    var seenTasks: Set<TaskNumber> = []
    let tasks = queue.ready.tasks(at: run.laneIndex).firstTasks(countMax).filter {
      readiness.isReady($0.first, $0) && priority(of: $0, cluster, queue) >= priorityMin
        && seenTasks.insert($0.first).inserted
    }
    return tasks.prefix(countWithinLimit(of: run, cluster, queue, frameworks)).dropFirst(pending).prefix(
      allowedCount
    ).map(\.first)
  }

  /// A node as it will be after the pending preemptions.
  mutating func preemptionSite(
    _ node: Int,
    allowing isPreemptible: (RoleNumber, _ priority: Int32) -> Bool,
    after pending: [ReservationTable.Reservation],
    at now: Instant,
    _ cluster: Cluster,
    _ queue: SchedulingQueue
  ) -> PreemptionSite {
    round.steps += 1
    let earlierRequests = pending.filter { $0.predictedNode == node }
    var room = cluster.nodes.rooms[node]
    var candidates = [VictimSelection.Preemptible]()
    for occupant in cluster.occupants(of: node, at: now) {
      guard let active = cluster.state.active[occupant.name.task] else { continue }
      if isStopping(occupant.name.task, cluster)
        || earlierRequests.contains(where: {
          $0.victims.contains(active.attempt) || $0.victims.contains(occupant.name.attempt)
        })
      {
        room.remove(occupant.needs)
        continue
      }
      let role = roleNumber(of: active.job, cluster)
      let priority = rackPriority(
        of: occupant.name.task,
        at: cluster.state.jobs[active.job].taskIndex(occupant.name.task),
        in: active.job,
        cluster,
        queue
      )
      guard isPreemptible(role, priority) else { continue }
      candidates.append(
        VictimSelection.Preemptible(
          index: candidates.count,
          role: role,
          priority: priority,
          needs: occupant.needs,
          on: room,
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
  mutating func preemption(for run: ReadyQueue.LaneRun, _ cluster: Cluster, _ queue: SchedulingQueue)
    -> ReservationRequest.Preemption?
  {
    guard cluster.state.policy.preempts else { return nil }
    let preemption = ReservationRequest.Preemption(
      role: roleNumber(of: run.front.job, cluster),
      below: priority(of: run.front, cluster, queue)
    )
    return hasVictims(preemption, cluster) ? preemption : nil
  }

  /// Whether any rack has attempts that a preemption allows.
  private mutating func hasVictims(_ preemption: ReservationRequest.Preemption, _ cluster: Cluster) -> Bool {
    if let known = round.hasVictims[preemption] { return known }
    let hasVictims = cluster.racks.rows.indices.contains { cluster.racks.rows[$0].mayPreempt(preemption) }
    round.hasVictims[preemption] = hasVictims
    return hasVictims
  }

  /// Releases the queue's reservations whose tasks no longer wait.
  mutating func dropUnneededPreemptions(
    _ cluster: inout Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: inout FrameworkSessions
  ) {
    for id in reservations.all(where: { $0.lane != nil }) {
      if let row = reservations[id], !mayBePlaced(row, cluster, &queue, frameworks) {
        drop(id, &cluster, &frameworks)
      }
    }
  }

  /// Notes the attempts that a rack preempts for a reservation.
  /// - Returns: their preemptor. `nil`: there is none.
  mutating func recordVictims(
    _ victims: [AttemptID],
    of id: ReservationID,
    on rack: RackNumber,
    _ cluster: Cluster,
    _ frameworks: inout FrameworkSessions
  ) -> TaskNumber? {
    guard let row = reservations[id], row.rack == rack else { return nil }
    if !row.reclaimLimits.isEmpty {
      for victim in victims { frameworks.evictions.reclaims[victim] = WallTime.none }
    }
    guard row.preemptingTask != TaskNumber(0) else { return nil }
    for (task, gang) in cluster.state.gangs
    where victims.contains(where: { gang.rank(of: $0) != nil }) && !isStopping(task, cluster) {
      gangs.victims[task] = (gang.first, row.name)
    }
    let node = cluster.nodes.nodes(of: rack).first {
      cluster.occupancy.has(victims[0], on: cluster.nodes.rooms[$0].number, cluster.state)
    }
    reservations.change(id) {
      $0.predictedNode = node
      $0.victims = victims
    }
    return row.preemptingTask
  }

  /// Whether the next task of a reservation's lane has its shape and role, and the priority for which it preempts.
  mutating func mayBePlaced(
    _ row: ReservationTable.Reservation,
    _ cluster: Cluster,
    _ queue: inout SchedulingQueue,
    _ frameworks: FrameworkSessions
  ) -> Bool {
    guard let lane = row.lane else { return true }
    guard let run = queue.firstReady(at: lane, in: cluster), run.shape == row.shape,
      queue.ready.queues[lane.queue].member.role == queue.ready.shares.accounts[row.account].role,
      countWithinLimit(of: run, cluster, queue, frameworks) > 0,
      frameworks.roleAllows(cluster.limitedAmounts(of: run.front.first), of: run.front.job, in: cluster)
    else { return false }
    return row.preemption.map {
      cluster.state.policy.preempts && priority(of: run.front, cluster, queue) >= $0.below
    }
      ?? true
  }
}
