import ReeveModel

// Assigns the tasks of the queue in the order of its policy.
extension MasterCore {
  /// The users whom their lead has moved back in the last turn.
  package var yieldingUsers: [String] {
    queue.ready.queues.filter { $0.lead.penalty != nil }.map { cluster.state.jobs.users[$0.user].name }
  }

  /// Assigns the next tasks of the queue that can start now, or that can join a backlog.
  /// - Returns: `false` if no task is left that could be assigned in this round.
  mutating func assignFromQueue(
    in round: inout AllocationRound,
    at now: Now,
    into effects: inout [MasterEffect]
  )
    -> Bool
  {
    while let run = queue.ready.first {
      guard round.passedLaneCount < Allocator.shallowDepth || allocator.nextDeepRound <= now.boot else {
        round.isCutShort = true
        return false
      }
      // No room may be kept for a task that isn't ready any more.
      if queue.dropStale(run, in: cluster) { continue }
      if weighOwner(of: run, in: &round) { return true }
      let userCount = userAllowance(for: run)
      let allowance = userCount == 0 ? 0 : min(userCount, allowance(for: run, in: round))
      // A lane that users share never pauses.
      let mayPause = queue.ready.distinguishesUsers || cluster.state.jobs[run.front.job].isPaced
      if allowance > 0,
        !mayPause || !allocator.pauses(ownerOf: run.front.job, in: cluster.state.jobs, at: now.boot)
      {
        let request = AllocationRequest(
          name: StarvationTable.Name(framework: .batch, key: nil, shape: run.shape),
          run: run
        )
        // Anti-affinity between racks is read from the state, so each task is committed before the next.
        let countMax =
          cluster.shapes[run.shape].placement.rackAntiAffinity == nil ? min(allowance, run.tasksMax) : 1
        if place(countMax, of: request, run, in: &round, at: now, into: &effects) { return true }
      }
      queue.ready.passOver(run)
      round.passedLaneCount += 1
    }
    return false
  }

  /// Assigns up to `countMax` tasks of a run.
  /// - Returns: whether the queue has changed.
  private mutating func place(
    _ countMax: Int,
    of request: AllocationRequest,
    _ run: ReadyQueue.LaneRun,
    in round: inout AllocationRound,
    at now: Now,
    into effects: inout [MasterEffect]
  ) -> Bool {
    if cluster.shapes.isGang(run.shape) { return placeGang(of: request, in: &round, at: now, into: &effects) }
    let wait = run.readsData ? cluster.localityWait : nil
    if wait != nil { data.extendWindow(of: run, in: &queue.ready, &cluster, &allocator.pacer, at: now.boot) }
    if var search = searchNodes(for: request, in: &round) {
      if let wait {
        return placeNearInputs(
          countMax,
          of: run,
          in: &search,
          waitingUpTo: wait,
          &round,
          at: now,
          into: &effects
        )
      }
      let (tasks, placements) = takeTasks(countMax, in: &search, &round)
      assign(tasks, of: request, to: placements, in: &round, at: now, into: &effects)
      return true
    }
    if wait != nil { data.windows[run.laneIndex]?.noteFullCluster() }
    if queue.ready.yieldLead(of: run) { return true }
    if joinBacklog(countMax, of: request, run, in: &round, at: now, into: &effects) { return true }
    block(request, in: &round)
    return false
  }

  /// Takes up to `countMax` ready tasks of a request, as far as they fit, and charges them to the best nodes.
  /// - Returns: the tasks in their order, and their placements grouped by rack.
  mutating func takeTasks(_ countMax: Int, in search: inout NodeSearch, _ round: inout AllocationRound) -> (
    tasks: [TaskNumber], placements: [PredictedPlacement]
  ) {
    let (request, readiness) = (search.request, queue.readiness(as: search.request.shape, in: cluster))
    var (tasks, placements) = ([TaskNumber](), [PredictedPlacement]())
    while tasks.count < countMax, let (node, room) = bestNode(in: &search, &round) {
      // A task can be in the queue twice, and its state only changes with the commit.
      let (count, last) = (min(room, countMax - tasks.count), tasks.last)
      let isReady: (TaskNumber, ReadyTaskRange) -> Bool = { $0 != last && readiness.isReady($0, $1) }
      let takenTasks =
        if let run = request.run {
          queue.ready.accept(run, count: count, isReady: isReady, isPaced: readiness.isPaced)
        } else {
          frameworks[request.name.framework].returned.takeTasks(count, of: request.shape, isReady: isReady)
        }
      guard !takenTasks.isEmpty else { break }
      tasks += takenTasks
      placements.append(charge(takenTasks.count, to: node, in: &search))
      if let last = tasks.last, readiness.isPaced(cluster.state.jobs.job(of: last)) { break }
    }
    // The tasks are equal, so any of them can take any placement.
    return (tasks, placements.sorted { cluster.nodes.rows[$0.node].rack < cluster.nodes.rows[$1.node].rack })
  }

  /// Assigns tasks to the racks of their placements, with one journal entry for adjacent placements of a rack.
  mutating func assign(
    _ tasks: [TaskNumber],
    of request: AllocationRequest,
    to placements: [PredictedPlacement],
    in round: inout AllocationRound,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    var (remainingPlacements, unassignedTasks) = (placements[...], tasks[...])
    while let rack = remainingPlacements.first.map({ cluster.nodes.rows[$0.node].rack }) {
      let rackPlacements = remainingPlacements.prefix { cluster.nodes.rows[$0.node].rack == rack }
      remainingPlacements = remainingPlacements.dropFirst(rackPlacements.count)
      var attempt = cluster.state.firstFreeAttempt
      assign(
        Array(unassignedTasks.prefix(rackPlacements.reduce(0) { $0 + $1.count })),
        to: rack,
        at: now,
        into: &effects
      )
      for placement in rackPlacements {
        round.launches.append((attempt, placement))
        let node = cluster.nodes.rooms[placement.node].number
        for task in unassignedTasks.prefix(placement.count) {
          cluster.occupancy.add(
            TaskAttempt(attempt: attempt, task: task),
            on: node,
            since: now.boot,
            isPredicted: true,
            cluster.state
          )
          attempt = attempt.advanced(by: 1)
        }
        unassignedTasks = unassignedTasks.dropFirst(placement.count)
      }
    }
    round.shares.addUsage(cluster.shapes.amounts(of: request.shape) * tasks.count, request.name.framework)
  }
}
