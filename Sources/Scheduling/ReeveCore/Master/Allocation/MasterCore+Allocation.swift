package import ReeveModel

// Runs the allocator, and commits its decisions.
extension MasterCore {
  @inline(never) var allocation: AllocatorView {
    AllocatorView(
      allocator: allocator,
      cluster: cluster,
      queue: queue,
      frameworks: frameworks,
      leadership: leadership
    )
  }

  package var plannedGangs: [(task: TaskNumber?, start: Instant?, nodes: [NodeNumber])] {
    allocation.plannedGangs
  }

  /// Runs the rounds that the changes so far need. They allocate the free resources of all racks in fair order.
  mutating func allocate(at now: Now, into effects: inout [MasterEffect]) {
    expireOffers(at: now.boot, into: &effects)
    rescindIncompleteOffers(into: &effects)
    guard !allocator.isPaused(at: now.boot, cluster) else { return }
    let earlierRounds = allocator.counts
    runDueRounds(at: now, into: &effects)
    // Rescinded offers have freed resources that others wait for.
    if rescindHoarded(at: now.boot, into: &effects) {
      allocator.noteChange()
      runDueRounds(at: now, into: &effects)
    }
    if allocator.counts != earlierRounds { allocator.recallForIdleNodes(at: now.boot, &cluster, queue) }
    allocator.endTurn(at: now.boot)
  }

  private mutating func runDueRounds(at now: Now, into effects: inout [MasterEffect]) {
    if allocator.isShortRoundDue(at: now.boot) { runRound(.short, at: now, into: &effects) }
    if let slice = allocator.dueSlice(at: now.boot) { runRound(slice, at: now, into: &effects) }
  }

  private mutating func runRound(
    _ kind: AllocationRound.Kind,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    allocator.beginRound(kind, at: now, &cluster, &queue, &data)
    while let decision = allocator.nextDecision(&cluster, &queue, &frameworks, &data) {
      let first = cluster.state.firstFreeAttempt
      switch decision {
      case .assign(let tasks, let rack, let placements):
        assign(tasks, to: rack, at: now, into: &effects)
        cluster.predict(placements, of: tasks, from: first, at: now.boot)
      case .useReservation(let id, let task, let rack):
        assign([task], to: rack, at: now, into: &effects)
        cluster.racks.use([ReservationUse(attempt: first, reservation: id)], on: rack)
        allocator.drop(id, &cluster, &frameworks)
      case .assignGang(let task, let nodes): assignGang(task, to: nodes, at: now, into: &effects)
      case .offer(let offers, let framework): send(offers, to: framework, into: &effects)
      case .evict(let victim, let preemptor): evict(victim, for: preemptor)
      }
    }
  }

  private func send(
    _ offers: [FrameworkOffer],
    to framework: FrameworkNumber,
    into effects: inout [MasterEffect]
  ) {
    if let session = frameworks[framework].session { effects.append(.offered(session, offers)) }
  }

  private mutating func evict(_ victim: TaskAttempt, for preemptor: TaskNumber?) {
    guard let active = cluster.state.active[victim.task] else { return }
    if cluster.state.gangs[victim.task] == nil {
      cluster.racks.kill(victim.attempt, .preempted, on: active.rack)
    } else {
      evictGang(victim.task, .preempted)
    }
    if let preemptor, active.hasStarted { usage.notePreemption(of: victim.attempt, for: preemptor) }
  }

  /// Processes the reservations that a rack has granted (`granted`) and those that it can't keep (`lostReservations`).
  mutating func handle(
    granted: [GrantedReservation],
    lostReservations: [ReservationID],
    on rack: RackNumber,
    at now: Instant,
    into effects: inout [MasterEffect]
  ) {
    for id in lostReservations {
      rescindFromNodes(
        allocator.recordRefusal(of: id, by: rack, at: now, &cluster, &frameworks),
        into: &effects
      )
    }
    guard !granted.isEmpty else { return }
    for (framework, offer) in allocator.recordGrants(granted, by: rack, at: now, &cluster, &frameworks) {
      send([offer], to: framework, into: &effects)
    }
  }

  /// Notes the preemptors of the attempts that a rack preempts.
  mutating func handle(preempted: [PreemptedAttempt], on rack: RackNumber) {
    guard !preempted.isEmpty else { return }
    for (id, victims) in Dictionary(grouping: preempted, by: \.reservation).sorted(by: { $0.key < $1.key }) {
      guard
        let task = allocator.recordVictims(victims.map(\.attempt), of: id, on: rack, cluster, &frameworks)
      else { continue }
      for victim in victims { usage.notePreemption(of: victim.attempt, for: task) }
    }
  }

  /// The next time at which a delayed recall may leave, or a rack that returned its tasks gets new ones.
  var backlogDeadline: Instant? {
    // A lazy closure that used `self` would copy the whole core.
    let now = leadership.decidedAt
    let interval = settings.recallInterval
    return cluster.racks.rows.lazy.compactMap { $0.nextDeadline(after: now, recallInterval: interval) }.min()
  }
}
