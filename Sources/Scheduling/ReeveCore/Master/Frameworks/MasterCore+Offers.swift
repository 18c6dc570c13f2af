import ReeveModel

// Demands and offers of frameworks.
extension MasterCore {
  mutating func demand(
    _ shapes: [ShapeDemand],
    by framework: FrameworkNumber,
    at now: Instant,
    into effects: inout [MasterEffect]
  ) throws(Refusal) {
    try check(shapes)
    frameworks[framework].demand(shapes.map { ($0, cluster.shapes.number(of: $0.shape)) }, at: now)
    forgetUndemanded(from: framework, into: &effects)
  }

  /// Refuses shapes that fit on no node and in no pool, and racks that don't exist.
  private func check(_ shapes: [ShapeDemand]) throws(Refusal) {
    var nodes = NodeFeasibility(of: cluster)
    for (i, shape) in shapes.enumerated() {
      if let refusal = neverFits(shape.shape, field: "shapes[\(i)]", &nodes) { throw refusal }
      if let unknownRack = shape.racks.first(where: { cluster.state.registry.rack(named: $0) == nil }) {
        throw Refusal(
          .notFound,
          field: "shapes[\(i)].racks",
          "rack \(unknownRack.quoted) not found",
          hint: "list all racks with `reeve racks`"
        )
      }
    }
  }

  /// Rescinds offers and drops reservations that no longer match a demand.
  private mutating func forgetUndemanded(from framework: FrameworkNumber, into effects: inout [MasterEffect])
  {
    let demandedShapes = Set(
      frameworks[framework].demands.map {
        StarvationTable.Name(framework: framework, key: $0.declared.key, shape: $0.shape)
      }
    )
    func isUndemanded(_ name: StarvationTable.Name) -> Bool {
      name.framework == framework && name.key != nil && !demandedShapes.contains(name)
    }
    let pinnedKeys = Set(frameworks[framework].demands.lazy.filter(\.declared.isPinned).map(\.declared.key))
    // If a demand is now pinned, its offers without a node no longer match it.
    let voidOffers = allocator.offers.all {
      isUndemanded($0.name) || $0.framework == framework && $0.node == nil && pinnedKeys.contains($0.key)
    }
    rescind(voidOffers, for: .notDemanded, into: &effects)
    dropReservations { isUndemanded($0.name) }
  }

  /// Creates offers from slices that the allocator has set aside.
  mutating func offer(
    _ slices: [AllocationRound.Slices: (count: Int, charges: UInt64)],
    at now: Instant,
    into effects: inout [MasterEffect]
  ) {
    var newOffers: [FrameworkNumber: [FrameworkOffer]] = [:]
    let inOrder = slices.sorted {
      ($0.key.framework, $0.key.key, $0.key.shape, $0.key.rack)
        < ($1.key.framework, $1.key.key, $1.key.shape, $1.key.rack)
    }
    for (slice, (count, charges)) in inOrder {
      let resources = cluster.shapes.resources(of: slice.shape)
      let row = OfferTable.OutstandingOffer(
        framework: slice.framework,
        key: slice.key,
        shape: slice.shape,
        resources: resources,
        count: count,
        rack: slice.rack,
        charges: charges,
        createdAt: now
      )
      newOffers[slice.framework, default: []].append(makeOffer(row))
    }
    for (framework, list) in newOffers.sorted(by: { $0.key < $1.key }) {
      if let session = frameworks[framework].session { effects.append(.offered(session, list)) }
    }
  }

  mutating func makeOffer(_ row: OfferTable.OutstandingOffer) -> FrameworkOffer {
    FrameworkOffer(
      id: allocator.offers.make(row, in: cluster.state.term),
      key: row.key,
      resources: row.resources,
      count: row.count,
      rack: cluster.state.registry[row.rack].name,
      node: row.node.map { cluster.state.registry[$0].name },
      expires: settings.offerExpiry
    )
  }

  /// Removes an offer that is answered or void, and frees its resources.
  @discardableResult mutating func takeBack(_ id: OfferID) -> OfferTable.OutstandingOffer? {
    guard let row = allocator.offers.remove(id) else { return nil }
    if let charges = row.charges { cluster.nodes.removeCharges(of: row.rack) { $0 == .slices(charges) } }
    for reservation in row.reservations { release(reservation) }
    frameworks[row.framework].offer(-row.count, of: row.key, row.shape, cluster.shapes.amounts(of: row.shape))
    return row
  }

  /// Removes all offers of a framework that can't answer them any more.
  mutating func takeOffersBack(from framework: FrameworkNumber) {
    for id in allocator.offers.all(where: { $0.framework == framework }) { takeBack(id) }
    dropReservations { $0.framework == framework && $0.key != nil }
  }

  /// Rescinds all offers and reservations of a rack whose session is over. The next session reports the free
  /// resources again.
  mutating func voidOffers(of rack: RackNumber, at now: Instant, into effects: inout [MasterEffect]) {
    for row in allocator.reservations.pending where row.rack == rack && !row.victims.isEmpty {
      allocator.failedPreemptions.noteInterruption(of: row.shape, at: now)
    }
    rescind(allocator.offers.all { $0.rack == rack }, for: .rackLost, into: &effects)
    dropReservations { $0.rack == rack }
    for node in cluster.nodes.nodes(of: rack) { allocator.plan.release(node) }
  }

  mutating func rescind(
    _ ids: [OfferID],
    for reason: RescindReason,
    into effects: inout [MasterEffect]
  ) {
    var rescinded: [FrameworkNumber: [OfferID]] = [:]
    for id in ids {
      if let row = takeBack(id) { rescinded[row.framework, default: []].append(id) }
    }
    for (framework, ids) in rescinded.sorted(by: { $0.key < $1.key }) {
      if let session = frameworks[framework].session { effects.append(.rescinded(session, ids, reason)) }
    }
  }

  /// Rescinds offers that weren't answered within `offerExpiry`.
  mutating func expireOffers(at now: Instant, into effects: inout [MasterEffect]) {
    let ids = allocator.expiredOffers(at: now)
    guard !ids.isEmpty else { return }
    pauseDemands(ids, at: now)
    rescind(ids, for: .expired, into: &effects)
  }

  /// Rescinds offers older than `contestedOfferTimeout` if another framework waits for resources.
  /// - Returns: whether any resources became free.
  mutating func rescindHoarded(at now: Instant, into effects: inout [MasterEffect]) -> Bool {
    let ids = allocator.hoardedOffers(at: now)
    pauseDemands(ids, at: now)
    rescind(ids, for: .wantedByOthers, into: &effects)
    return !ids.isEmpty
  }

  /// Pauses the demands of declined or expired offers. The pause doubles each time.
  private mutating func pauseDemands(_ ids: [OfferID], at now: Instant) {
    var pausedDemands: Set<UInt64> = []
    for id in ids {
      guard let row = allocator.offers[id],
        pausedDemands.insert(UInt64(row.framework.rawValue) << 32 | UInt64(row.key)).inserted
      else { continue }
      let (first, pauseMax) = (settings.declinePause.microseconds, settings.declinePauseMax.microseconds)
      frameworks[row.framework].changeDemand(row.key, row.shape) { demand in
        demand.pausedUntil = now + TimeSpan(microseconds: min(pauseMax, first << min(demand.declines, 16)))
        demand.declines += 1
      }
    }
  }

  mutating func decline(
    _ ids: [OfferID],
    by framework: FrameworkNumber,
    at now: Instant
  ) throws(Refusal) -> Int {
    _ = try rows(ids, of: framework)
    pauseDemands(ids, at: now)
    for id in ids { takeBack(id) }
    return 0
  }

  /// Accepts offers with new tasks. The tasks are committed before they are launched, and before the
  /// framework gets its answer.
  /// - Returns: the number of tasks.
  mutating func accept(
    _ ids: [OfferID],
    _ spec: JobSpec,
    journalHasSpace: Bool,
    by framework: FrameworkNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> Int {
    if try isDuplicate(spec) {
      // This is a repetition, because the first answer was lost.
      for id in ids where allocator.offers[id]?.framework == framework { takeBack(id) }
      return spec.count
    }
    let rows = try rows(ids, of: framework)
    let rack = try rack(of: rows)
    let constraints = try constraints(of: rows)
    try Self.checkReady(spec)
    try spec.validateContainers(within: constraints)
    let packing = try pack(spec, into: rows)
    let isPinned = rows.contains { !$0.reservations.isEmpty }
    guard !isPinned || LaunchBatch.holds(spec, with: constraints) else {
      // The rack releases the reservations with the message that uses them, so that one message must hold all
      // tasks.
      throw Refusal(
        .tooLarge,
        field: "tasks",
        "the \(spec.count) tasks don't fit into one message to the rack, which pinned offers require",
        hint: "accept with fewer tasks at a time"
      )
    }
    guard journalHasSpace, !leadership.isDiskLow else { throw Self.diskLow }
    // Send earlier commands first, so that the reservations apply to these launches alone.
    if isPinned { sendCommands(to: rack, at: now, into: &effects) }
    let placements = zip(rows, packing.used).flatMap { cluster.chargeLaunches(for: $0, usedSlices: $1) }
    for id in ids { takeBack(id) }
    for (row, count) in zip(rows, packing.used) {
      frameworks[framework].changeDemand(row.key, row.shape) { demand in
        demand.declared.count -= min(demand.declared.count, count)
        (demand.declines, demand.pausedUntil) = (0, nil)
      }
    }
    let job = cluster.state.jobs.next
    let queuedBefore = queue.pending.count
    commit(
      .jobSubmitted(try submitted(spec, constraints: constraints, at: now.wall)),
      into: &effects
    )
    markJobChanged(cluster.state.jobs[job].head)
    // The tasks have their resources and don't need the queue.
    queue.pending.removeSubrange(queuedBefore...)
    let first = cluster.state.firstFreeAttempt
    assign((0..<spec.count).map { cluster.state.jobs[job].task($0) }, to: rack, at: now, into: &effects)
    if isPinned { pin(job, from: first, to: rows, packing) }
    cluster.suggest(placements.filter { allocator.plan.nodes[$0.node] }, from: first)
    return spec.count
  }

  /// Tells the rack which task uses which reservation.
  private mutating func pin(
    _ job: JobNumber,
    from first: AttemptID,
    to rows: [OfferTable.OutstandingOffer],
    _ packing: SlicePacking
  ) {
    var indicesBySize: [Resources: [Int]] = [:]
    for taskIndex in (0..<cluster.state.jobs[job].count).reversed() {
      let template = cluster.state.jobs[job].template(at: taskIndex)
      indicesBySize[cluster.state.templates[template.index].resources, default: []].append(taskIndex)
    }
    var claims: [ReservationClaim] = []
    for (row, contents) in zip(rows, packing.contents) {
      for (size, count) in contents {
        for _ in 0..<count {
          guard let pinIndex = indicesBySize[size]?.popLast(), let reservation = row.reservations.first else {
            continue
          }
          claims.append(ReservationClaim(attempt: first.advanced(by: pinIndex), reservation: reservation))
        }
      }
    }
    cluster.racks.claim(claims.sorted { $0.attempt < $1.attempt }, on: rows[0].rack)
  }

  private func rows(_ ids: [OfferID], of framework: FrameworkNumber) throws(Refusal) -> [OfferTable
    .OutstandingOffer]
  {
    guard !ids.isEmpty else {
      throw Refusal(.invalid, field: "offers", "no offer given", hint: "name at least one open offer")
    }
    var rows: [OfferTable.OutstandingOffer] = []
    var seenOffers: Set<OfferID> = []
    for (i, id) in ids.enumerated() {
      guard seenOffers.insert(id).inserted else {
        throw Refusal(
          .duplicate,
          field: "offers[\(i)]",
          "duplicate offer \(id)",
          hint: "name each offer once"
        )
      }
      guard let row = allocator.offers[id], row.framework == framework else {
        throw Refusal(
          .conflict,
          field: "offers[\(i)]",
          "offer \(id) isn't open to framework \"\(cluster.state.frameworks[framework].info.id)\": "
            + "it has expired, was rescinded or answered, or belongs to another framework",
          hint: "wait for the next offer"
        )
      }
      rows.append(row)
    }
    return rows
  }

  private func rack(of rows: [OfferTable.OutstandingOffer]) throws(Refusal) -> RackNumber {
    let rack = rows[0].rack
    guard let other = rows.firstIndex(where: { $0.rack != rack }) else { return rack }
    throw Refusal(
      .invalid,
      field: "offers[\(other)]",
      "the offers belong to different racks, \(cluster.state.registry[rack].name.quoted) and "
        + "\(cluster.state.registry[rows[other].rack].name.quoted)",
      hint: "accept offers of one rack at a time"
    )
  }

  /// The constraints of the demand that the offers are for.
  private func constraints(of rows: [OfferTable.OutstandingOffer]) throws(Refusal) -> [AttributeConstraint] {
    let constraints = cluster.shapes[rows[0].shape].constraints
    guard
      let other = rows.firstIndex(where: { cluster.shapes[$0.shape].constraints != constraints })
    else { return constraints }
    throw Refusal(
      .invalid,
      field: "offers[\(other)]",
      "the offer has other constraints than the first one",
      hint: "accept offers with the same constraints together"
    )
  }

  /// Refuses tasks that couldn't start in a slice at once.
  private static func checkReady(_ spec: JobSpec) throws(Refusal) {
    if let template = spec.templates.firstIndex(where: {
      $0.resources.cpuMillis <= 0 && $0.resources.memory <= 0
    }) {
      let task = spec.taskTemplates.firstIndex(of: UInt32(template)) ?? 0
      throw Refusal(
        .invalid,
        field: "tasks[\(task)].resources",
        "task \(spec.taskNames[task].quoted) requests no resources",
        hint: "set the resources that it needs from its slice"
      )
    }
    if let template = spec.templates.firstIndex(where: { !$0.constraints.isEmpty }) {
      let task = spec.taskTemplates.firstIndex(of: UInt32(template)) ?? 0
      throw Refusal(
        .invalid,
        field: "tasks[\(task)].constraints",
        "task \(spec.taskNames[task].quoted) has constraints",
        hint: "put the constraints into the demand, so that its offers meet them"
      )
    }
    if let template = spec.templates.firstIndex(where: { $0.placement != .none }) {
      let task = spec.taskTemplates.firstIndex(of: UInt32(template)) ?? 0
      throw Refusal(
        .invalid,
        field: "tasks[\(task)].placement",
        "task \(spec.taskNames[task].quoted) has placement settings, but a slice is already placed",
        hint: "request only CPUs, memory and disk"
      )
    }
    if let template = spec.templates.firstIndex(where: { $0.memoryMax != nil }) {
      let task = spec.taskTemplates.firstIndex(of: UInt32(template)) ?? 0
      throw Refusal(
        .invalid,
        field: "tasks[\(task)].memory.max",
        "task \(spec.taskNames[task].quoted) has a memory maximum above its request, but a slice "
          + "can't grow",
        hint: "request all of the memory"
      )
    }
    let readinessHint = "the tasks of an accept start at once, so send only tasks that are ready"
    if spec.isHeld { throw Refusal(.invalid, field: "held", "the tasks are held", hint: readinessHint) }
    if spec.templates.contains(where: { $0.beginTime != nil }) {
      throw Refusal(.invalid, field: "begin", "a task has a begin time", hint: readinessHint)
    }
    if spec.hasDependencies {
      throw Refusal(.invalid, field: "dependencies", "the tasks have dependencies", hint: readinessHint)
    }
    if let array = spec.arrays.firstIndex(where: { $0.parallel > 0 }) {
      throw Refusal(
        .invalid,
        field: "arrays[\(array)].parallel",
        "the array limits its running tasks",
        hint: readinessHint
      )
    }
  }

  private func pack(_ spec: JobSpec, into rows: [OfferTable.OutstandingOffer]) throws(Refusal) -> SlicePacking
  {
    var counts = spec.taskTemplates.reduce(into: [UInt32: Int]()) { $0[$1, default: 0] += 1 }
    for array in spec.arrays { counts[spec.taskTemplates[Int(array.entry)], default: 0] += array.count - 1 }
    let tasks = counts.map { (size: spec.templates[Int($0.key)].resources, count: $0.value) }
    var packing = SlicePacking(rows.map { ($0.resources, $0.count) })
    guard let unplacedTasks = packing.put(tasks) else { return packing }
    let template = spec.templates.firstIndex { $0.resources == unplacedTasks } ?? 0
    let task = spec.taskTemplates.firstIndex(of: UInt32(template)) ?? 0
    throw Refusal(
      .tooLarge,
      field: "tasks[\(task)]",
      "the tasks request more than the offers hold: \(spec.taskNames[task].quoted) (\(unplacedTasks.words)) "
        + "doesn't fit next to the others in "
        + "\(rows.map { "\($0.count) x \($0.resources.words)" }.joined(separator: " and "))",
      hint: "accept with fewer or smaller tasks"
    )
  }
}
