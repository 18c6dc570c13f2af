import ReeveModel

// Preemption for the head of the queue. The master chooses a rack. The rack chooses the node and the
// attempts.
extension MasterCore {
  /// Preempts attempts of lower priority for tasks at the head of the queue that haven't fitted for
  /// `preemptAfter`.
  ///
  /// The priorities set by users count, not the ranks that the policy computes from them. Ranks change with
  /// time, so that two tasks could preempt each other in turn. Only tasks of the queue are preempted, because
  /// shares decide between roles.
  mutating func preempt(_ round: AllocationRound, at now: Instant) {
    guard cluster.state.policy.preempts else { return }
    // If no rack can preempt for the first shape, one may for the next.
    for name in round.blocked where name.framework == .batch && cluster.isKnown(name.shape) {
      preempt(name, at: now)
    }
  }

  private mutating func preempt(_ name: StarvationTable.Name, at now: Instant) {
    allocator.starvation.note(name, othersGot: false, at: now)
    guard let contention = allocator.starvation[name], contention.since + settings.preemptAfter <= now else {
      return
    }
    guard let run = queue.firstReady(of: name.shape, in: cluster) else { return }
    let preemption = preemption(for: run)
    let own = allocator.reservations.gathering.filter {
      $0.row.framework == .batch && $0.row.shape == name.shape
    }
    let gathered = own.count { $0.row.preemption != nil }
    let readiness = queue.readiness(as: name.shape, in: cluster)
    let tasks = queue.ready.first(Self.preemptedForMax, of: name.shape).filter { task, ready in
      readiness.isReady(task, ready) && self.priority(of: task) >= preemption.below
    }
    for (task, _) in tasks.dropFirst(gathered) {
      guard let rack = allocator.rackToPreempt(for: name.shape, preemption, in: cluster, at: now) else {
        return
      }
      // This reservation replaces those without preemption.
      for (id, row) in own where row.preemption == nil { drop(id) }
      reserve(name, on: rack, gathering: true, preempting: (preemption, task), at: now)
      // `reserve` has removed the waiting time. Restore it, so that the next task of the shape needn't wait
      // again.
      allocator.starvation.note(name, othersGot: false, at: contention.since)
    }
  }

  /// The limits of a preemption for the first task of a run: attempts of the same role with lower priority.
  mutating func preemption(for run: ReadyQueue.LaneRun) -> ReservationRequest.Preemption {
    ReservationRequest.Preemption(
      role: cluster.roleNumber(of: run.front.job),
      below: priority(of: run.front.first)
    )
  }

  /// The maximum number of tasks of a shape that preempt others at the same time.
  private static let preemptedForMax = 16

  func priority(of task: TaskNumber) -> Int32 {
    let job = cluster.state.jobs.job(of: task)
    return urgency(at: cluster.state.jobs[job].place(task), of: job)
  }

  /// Notes the preemptors of the attempts that a rack preempts.
  mutating func handle(preempted: [PreemptedAttempt], on rack: RackNumber) {
    for victim in preempted {
      if let reservation = allocator.reservations[victim.reservation], reservation.rack == rack,
        reservation.task != TaskNumber(0)
      {
        usage.notePreemption(of: victim.attempt, for: reservation.task)
      }
    }
  }

  /// Whether the next task of a shape has the priority for which its reservation preempted others.
  mutating func mayBePlaced(_ row: ReservationTable.MasterReservation) -> Bool {
    guard let preemption = row.preemption else { return true }
    return queue.firstReady(of: row.shape, in: cluster).map {
      priority(of: $0.front.first) >= preemption.below
    } ?? false
  }

  /// Reports the priorities of active attempts to their racks, except 0.
  mutating func sendPriorities() {
    for (task, known) in cluster.state.active.sorted(by: { $0.key < $1.key }) {
      let place = cluster.state.jobs[known.job].place(task)
      if rackPriority(of: task, at: place, in: known.job) != 0 {
        sendKnownAttempts(task, known, to: known.rack)
      }
    }
  }

  /// The priority reported to racks for all tasks with the same template as this one. `nil`: it can differ.
  func commonPriority(at place: Int, in job: JobNumber) -> Int32? {
    guard cluster.state.policy.order == .priority else { return 0 }
    guard !cluster.state.policy.preempts || cluster.state.retryStates.isEmpty,
      cluster.state.jobs[job].priorities.isEmpty, !queue.factors.priorities.has(job)
    else { return nil }
    return cluster.state.jobs[job].priority(at: place)
  }

  /// The priority reported to racks. It is `.max` after `preemptionsMax` preemptions, so that the task is
  /// spared.
  func rackPriority(of task: TaskNumber, at place: Int, in job: JobNumber) -> Int32 {
    if !cluster.state.retryStates.isEmpty, let retryState = cluster.state.retryStates[task],
      retryState.preemptions >= settings.preemptionsMax
    {
      return .max
    }
    return urgency(at: place, of: job)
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
    let place = cluster.state.jobs[job].place(retryState.preemptor)
    let name = "\(cluster.state.jobs[job].spec.id)/\(cluster.state.jobs[job].name(at: place))"
    return "The task was preempted for \(name) (priority \(urgency(at: place, of: job)))\(times)."
  }
}

extension ReservationRequest.Preemption {
  /// Whether the attempts with this use may be preempted.
  func mayEnd(_ use: PriorityUse) -> Bool { use.role == role && use.priority < below }
}
