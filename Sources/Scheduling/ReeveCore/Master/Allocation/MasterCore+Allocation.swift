import ReeveModel

extension MasterCore {
  /// Allocates the free resources of all racks, in fair order, until no request fits.
  ///
  /// The queue gets assignments in the order of its policy. Frameworks get offers, and their returned tasks
  /// are assigned at once. Each framework uses first fit over its shapes, so that a large task never blocks a
  /// small one that fits.
  mutating func allocate(at now: Now, into effects: inout [MasterEffect]) {
    expireOffers(at: now.boot, into: &effects)
    giveRound(at: now, into: &effects)
    // Rescinded offers have freed resources that others wait for.
    if rescindHoarded(at: now.boot, into: &effects) { giveRound(at: now, into: &effects) }
    dropOverdueReservations(at: now.boot)
    reclaim(at: now.boot)
    recallForIdleRacks(at: now)
  }

  private mutating func giveRound(at now: Now, into effects: inout [MasterEffect]) {
    placeHeld(at: now, into: &effects)
    let queueShapes = queue.ready.demand(settings.shapesMax)
    allocator.starvation.beginRound(shapeCount: queueShapes.count)
    var round = AllocationRound(
      shares: allocator.fairShares(
        of: cluster.total,
        among: cluster.state.frameworks,
        frameworks,
        queueWants: !queueShapes.isEmpty,
        at: now.boot
      ),
      queueShapes: queueShapes
    )
    let wanted = round.wantedShapes(of: frameworks, atMost: settings.shapesMax, at: now.boot)
    cluster.ask(about: wanted, atMost: settings.shapesMax, at: now.boot)
    while let framework = round.shares.next {
      let got =
        framework == .batch
        ? giveToQueue(in: &round, at: now, into: &effects)
        : give(to: framework, in: &round, at: now, into: &effects)
      if got { round.served.insert(framework) } else { round.shares.close(framework) }
    }
    offer(round.slices, at: now.boot, into: &effects)
    allocator.contenders = round.contenders
    allocator.queueHead = round.queueHead
    allocator.starvation.keep { $0.key != nil || round.blocked.contains($0) }
    reserveForStarved(round, at: now.boot)
  }

  /// Assigns the next tasks of the queue to a rack.
  /// - Returns: whether any task could be assigned.
  private mutating func giveToQueue(
    in round: inout AllocationRound,
    at now: Now,
    into effects: inout [MasterEffect]
  ) -> Bool {
    while let run = queue.ready.nextRun(among: round.queueShapes) {
      let allowance = round.shares.allowance(of: .batch, for: cluster.shapes.amounts(of: run.shape))
      let template = cluster.state.templateIndex(of: run)
      let readsData = !cluster.state.templates[template].inputs.isEmpty
      let isLocated = readsData || cluster.state.templates[template].hasImage
      let locality =
        allowance > 0 && isLocated ? data.locality(of: run, in: &cluster, at: now.boot) : .alike
      guard locality != .unknown,
        allowance == 0 || !allocator.starvation.awaits(cluster.loadsDue(for: run.shape), at: now.boot)
      else {
        queue.ready.passOver(run)
        continue
      }
      let name = StarvationTable.Name(framework: .batch, key: nil, shape: run.shape)
      guard allowance > 0,
        let (rack, room) = chooseForQueue(run, readsData: readsData, locality, round, at: now)
      else {
        // No room may be kept for a task that isn't ready any more.
        if queue.dropStale(run, in: cluster) { continue }
        // Shorter tasks of the same shape may still fit next to the reservation.
        if allowance > 0, run.limit != nil, cluster.racks.rows.contains(where: { $0.mayFill(run.shape) }) {
          queue.ready.passOver(run)
        } else {
          round.queueShapes.removeAll { $0 == run.shape }
        }
        if allowance == 0 {
          if allocator.reservations.ofQueue(for: run.shape) != nil {
            round.keepHead(run.shape)
          } else if keepsLimit(for: run.shape, round) {
            round.queueShapes = []
          }
        } else if cluster.mayFitSomewhere(run.shape) {
          round.block(name)
        }
        continue
      }
      allocator.starvation.served(name)
      let tasks = queue.ready.accept(
        run,
        count: min(room, allowance),
        isReady: queue.readiness(as: run.shape, in: cluster).isReady
      )
      assign(tasks, to: rack, at: now, into: &effects)
      if readsData { cluster.racks[rack].hasChoice = true }
      round.shares.take(cluster.shapes.amounts(of: run.shape) * tasks.count, .batch)
      return true
    }
    return false
  }

  /// Assigns a framework's returned tasks, or sets slices aside for an offer.
  /// - Returns: whether the framework received anything.
  private mutating func give(
    to framework: FrameworkNumber,
    in round: inout AllocationRound,
    at now: Now,
    into effects: inout [MasterEffect]
  ) -> Bool {
    for shape in frameworks[framework].returned.shapes {
      let name = StarvationTable.Name(framework: framework, key: nil, shape: shape)
      guard let (rack, count) = choose(name, in: &round) else { continue }
      let tasks = frameworks[framework].returned.take(
        count,
        of: shape,
        isReady: queue.readiness(as: shape, in: cluster).isReady
      )
      assign(tasks, to: rack, at: now, into: &effects)
      for task in tasks { frameworks[framework].note(task) }
      round.shares.take(cluster.shapes.amounts(of: shape) * tasks.count, framework)
      return true
    }
    for demand in frameworks[framework].demands where demand.isOn(at: now.boot) {
      // A preferred rack is worth waiting for.
      let mayBeAnywhere = demand.since + demand.wanted.wait <= now.boot
      let name = StarvationTable.Name(framework: framework, key: demand.wanted.key, shape: demand.shape)
      guard
        let (rack, room) = choose(name, in: &round, preferring: demand.wanted.racks, only: !mayBeAnywhere)
      else { continue }
      let count = min(room, demand.open)
      if demand.wanted.isPinned {
        for _ in 0..<count { reserve(name, on: rack, gathering: false, at: now.boot) }
        round.shares.take(cluster.shapes.amounts(of: demand.shape) * count, framework)
        return true
      }
      let slices = AllocationRound.Slices(
        framework: framework,
        key: demand.wanted.key,
        shape: demand.shape,
        rack: rack
      )
      round.slices[slices, default: 0] += count
      let resources = cluster.shapes.amounts(of: demand.shape)
      cluster.racks[rack].promise(demand.shape, resources.standard, count: count)
      frameworks[framework].offer(count, of: demand.wanted.key, demand.shape, resources)
      round.shares.take(resources * count, framework)
      return true
    }
    return false
  }

  /// A rack where a framework's shape fits, and the number of slices that the framework may have there.
  private mutating func choose(
    _ name: StarvationTable.Name,
    in round: inout AllocationRound,
    preferring wanted: [String] = [],
    only: Bool = false
  ) -> (RackNumber, Int)? {
    let allowance = round.shares.allowance(of: name.framework, for: cluster.shapes.amounts(of: name.shape))
    guard allowance > 0 else { return nil }
    var best = wanted.isEmpty ? nil : cluster.roomiest(for: name.shape, among: wanted)
    if best == nil, wanted.isEmpty || !only { best = cluster.roomiest(for: name.shape) }
    guard let best else {
      if cluster.mayFitSomewhere(name.shape) { round.block(name) }
      return nil
    }
    allocator.starvation.served(name)
    return (best.rack, min(allowance, best.room))
  }

  /// Assigns tasks to a rack. The assignment is committed before the launches are sent.
  mutating func assign(
    _ tasks: [TaskNumber],
    to rack: RackNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    guard !tasks.isEmpty else { return }
    let first = cluster.state.firstFreeAttempt
    commit(.assigned(rack, first: first, tasks: tasks), into: &effects)
    var attempt = first
    var (job, start) = (JobNumber(0), 0)
    var (own, template, shape): (TemplateNumber?, TemplateNumber, ShapeNumber) = (
      nil, TemplateNumber(0), ShapeNumber(0)
    )
    var referred = ReferredValues()
    var common: Int32?
    // Launches of adjacent tasks with the same template. Their common values are looked up once.
    var run: [LaunchBatch.Launch] = []
    run.reserveCapacity(tasks.count)
    for task in tasks {
      let next = cluster.state.jobs.job(of: task, guess: job)
      let place = cluster.state.jobs[next].place(task)
      let its = cluster.state.launchTemplate(of: task, at: place, in: next, queue.suspicion)
      if its != own || place != start + run.count {
        launch(run, from: start, of: job, shape, on: rack, at: now, into: &effects)
        run.removeAll(keepingCapacity: true)
        (job, start) = (next, place)
      }
      if its != own {
        (own, shape) = (its, cluster.shapes.number(of: cluster.state.shape(of: its)))
        template = carry(its, of: job, to: rack)
        common = commonPriority(at: place, in: job)
      }
      var launch = LaunchBatch.Launch(attempt: attempt, task: task, template: template)
      launch.priority = common ?? rackPriority(of: task, at: place, in: job)
      run.append(launch)
      if !cluster.state.jobs[job].references.isEmpty {
        self.launch(run, from: start, of: job, shape, on: rack, at: now, into: &effects)
        run.removeAll(keepingCapacity: true)
        start = place + 1
        cluster.racks.attach(referred.values(of: place, in: job, cluster.state), on: rack)
      }
      if cluster.state.policy.preempts {
        let below = priority(of: task)
        cluster.racks[rack].noteUrgency(
          shape,
          ReservationRequest.Preemption(role: cluster.roleNumber(of: job), below: below)
        )
      }
      attempt = attempt.advanced(by: 1)
    }
    launch(run, from: start, of: job, shape, on: rack, at: now, into: &effects)
  }

  /// Adds launches of adjacent tasks with the same template to the next message to a rack.
  ///
  /// A few long command lines can fill a message. The rest then goes into further ones.
  private mutating func launch(
    _ launches: [LaunchBatch.Launch],
    from start: Int,
    of job: JobNumber,
    _ shape: ShapeNumber,
    on rack: RackNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    var rest = launches[...]
    while !rest.isEmpty {
      let count = cluster.racks.launch(
        rest,
        from: start + launches.count - rest.count,
        of: cluster.state.jobs[job].spec,
        cluster.state.jobs[job].layout,
        shape,
        cluster.shapes.resources(of: shape),
        on: rack
      )
      rest = rest.dropFirst(count)
      if !rest.isEmpty { sendCommands(to: rack, at: now, into: &effects) }
    }
  }

  /// Adds a template to the next message to a rack, unless the rack has it.
  /// - Returns: the number under which the rack knows the template.
  private mutating func carry(
    _ own: TemplateNumber,
    of job: JobNumber,
    to rack: RackNumber
  ) -> TemplateNumber {
    let shared = cluster.sharedTemplate(own.submitted, of: job)
    let template = own.isAlone ? shared.alone : shared
    guard cluster.racks[rack].mustCarry(template) else { return template }
    let carried = NumberedTemplate(
      number: template,
      job: cluster.state.jobs[job].spec.id,
      role: cluster.roleNumber(of: job),
      // The parts of an open job share their templates and their owner.
      user: cluster.state.jobs[cluster.state.jobs[job].head].spec.user,
      template: cluster.state.launched(template)
    )
    cluster.racks.carry(carried, to: rack)
    return template
  }
}
