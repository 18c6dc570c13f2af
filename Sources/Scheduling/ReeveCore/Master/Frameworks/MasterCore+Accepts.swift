import ReeveModel

// Launches the tasks of frameworks in their offers.
extension MasterCore {
  /// The different sizes of the tasks in one accept. The time for packing grows with the square of their number.
  private static let sizesMax = 1_024

  /// Accepts offers with new tasks. The tasks are committed before they are launched, and before the
  /// framework gets its answer.
  /// - Returns: the number of used slices of each offer. Empty: the request is a repetition.
  mutating func accept(
    _ ids: [OfferID],
    _ spec: JobSpec,
    _ defaults: [SliceDefaults],
    journalHasSpace: Bool,
    by framework: FrameworkNumber,
    at now: Now,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> [Int] {
    var spec = spec
    spec.id = jobID(of: framework)
    spec.user = cluster.state.frameworks[framework].info.user
    try resolveInputSets(of: &spec)
    applyDefaults(to: &spec)
    if try isRepetition(spec, defaults) {
      for id in ids where allocator.offer(id)?.framework == framework {
        allocator.takeBack(id, &cluster, &frameworks)
      }
      return []
    }
    rescindIncompleteOffers(into: &effects)
    let rows = try rows(ids, of: framework)
    try applyNodes(of: rows, to: &spec)
    let rack = try rack(of: rows)
    let constraints = try constraints(of: rows) + frameworks.nodeBinding(of: rows, cluster)
    try apply(defaults, of: rows, to: &spec)
    try Self.checkReady(spec)
    if settings.knowsDataSets, let refusal = cluster.unknownInput(of: spec) { throw refusal }
    // The answer to an accept has no warnings.
    if let conflict = spec.optionWarnings().first { throw conflict }
    let preferences = frameworks[framework].preferences(of: rows)
    spec.inheritPreferences { _ in preferences }
    try admit(spec, role: cluster.state.frameworks[framework].info.role)
    spec = try checkingSecrets(of: spec)
    try spec.validateContainers(within: constraints)
    let packing = try pack(spec, into: rows)
    let isPinned = rows.contains { !$0.reservations.isEmpty }
    try Self.checkLaunchSize(of: spec, with: constraints, isPinned: isPinned)
    guard journalHasSpace, !leadership.isDiskLow else { throw Self.diskLow }
    // Send earlier commands first, so that the reservations apply to these launches alone.
    if isPinned { sendCommands(to: rack, at: now, into: &effects) }
    let placements = zip(rows, packing.used).flatMap { cluster.chargeLaunches(for: $0, usedSlices: $1) }
    for id in ids { allocator.takeBack(id, &cluster, &frameworks) }
    frameworks[framework].offerCounts.accepted += ids.count
    lowerDemands(of: framework, by: packing.used, in: rows)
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
    guard rows[0].members.isEmpty else {
      assignGang(cluster.state.jobs[job].task(0), in: rows[0], at: now, into: &effects)
      return packing.used
    }
    assign((0..<spec.count).map { cluster.state.jobs[job].task($0) }, to: rack, at: now, into: &effects)
    if isPinned { pin(job, from: first, to: rows, packing) }
    let closed = allocator.closedNodes
    cluster.suggest(placements.filter { closed[$0.node] }, from: first)
    return packing.used
  }

  private static func checkLaunchSize(
    of spec: JobSpec,
    with constraints: [AttributeConstraint],
    isPinned: Bool
  ) throws(Refusal) {
    guard spec.count == 1 || LaunchCost.costlySteps(of: spec) <= WorkBudget.stepsMax else {
      throw Refusal(tooMany: "files and arguments", field: "tasks", hint: "accept with fewer tasks at a time")
    }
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
  }

  private mutating func lowerDemands(
    of framework: FrameworkNumber,
    by usedSlices: [Int],
    in rows: [OfferTable.OutstandingOffer]
  ) {
    for (row, count) in zip(rows, usedSlices) {
      let node = cluster.nodeIndex(of: row)
      frameworks[framework].changeDemand(row.key, row.shape) { demand in
        demand.declared.count -= min(demand.declared.count, count)
        demand.declines = 0
        demand.pause(until: nil)
        demand.preference.rackDeclines[row.rack] = nil
        if let node { demand.preference.nodeDeclines[node] = nil }
      }
    }
  }

  /// Whether the same accept has succeeded before. Its offers are gone, so its tasks supply the defaults.
  private func isRepetition(_ spec: JobSpec, _ defaults: [SliceDefaults]) throws(Refusal) -> Bool {
    var spec = spec
    if let part = state.addition(namedLike: spec) {
      for (i, earlier) in zip(defaults.indices, cluster.state.jobs[part].spec.templates) {
        defaults[i].apply(earlier.shape, to: &spec.templates[i])
      }
      for (i, earlier) in zip(spec.templates.indices, cluster.state.jobs[part].spec.templates) {
        spec.templates[i].takeNodes(of: earlier.shape)
      }
      spec.inheritPreferences { cluster.state.jobs[part].spec.templates.dropFirst($0).first?.preferences }
    }
    return try cluster.state.isDuplicate(spec)
  }

  /// Gives tasks the amounts of a slice that they don't set themselves.
  private func apply(
    _ defaults: [SliceDefaults],
    of rows: [OfferTable.OutstandingOffer],
    to spec: inout JobSpec
  ) throws(Refusal) {
    let otherShapes = Set(rows.lazy.map(\.shape).filter { $0 != rows[0].shape })
    for unset in otherShapes.isEmpty ? [] : Set(defaults) {
      var first = TaskTemplate()
      var other = TaskTemplate()
      unset.apply(cluster.shapes[rows[0].shape], to: &first)
      for shape in otherShapes {
        other.placement.units = []
        unset.apply(cluster.shapes[shape], to: &other)
        guard other == first else {
          throw Refusal(
            .invalid,
            field: "offers",
            "a task defaults to the size of its slice, but the offers have different sizes",
            hint: "accept offers of one size at a time, or set the size of each task"
          )
        }
      }
    }
    for i in defaults.indices { defaults[i].apply(cluster.shapes[rows[0].shape], to: &spec.templates[i]) }
  }

  /// Tells the rack which task uses which reservation.
  private mutating func pin(
    _ job: JobNumber,
    from first: AttemptID,
    to rows: [OfferTable.OutstandingOffer],
    _ packing: SlicePacking
  ) {
    var indicesBySize: [ResourceSet: [Int]] = [:]
    for taskIndex in (0..<cluster.state.jobs[job].count).reversed() {
      let template = cluster.state.jobs.template(at: taskIndex, of: job)
      indicesBySize[cluster.state.templates[template.index].amounts, default: []].append(taskIndex)
    }
    var uses: [ReservationUse] = []
    for (row, contents) in zip(rows, packing.contents) {
      for (size, count) in contents {
        for _ in 0..<count {
          guard let pinIndex = indicesBySize[size]?.popLast(), let reservation = row.reservations.first else {
            continue
          }
          uses.append(ReservationUse(attempt: first.advanced(by: pinIndex), reservation: reservation))
        }
      }
    }
    cluster.racks.use(uses.sorted { $0.attempt < $1.attempt }, on: rows[0].rack)
  }

  /// The open offers of a framework with these IDs.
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
      guard let row = allocator.offer(id), row.framework == framework else {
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
    if let template = spec.templates.firstIndex(where: {
      $0.placement != PlacementRequest(units: $0.placement.units)
    }) {
      let task = spec.taskTemplates.firstIndex(of: UInt32(template)) ?? 0
      throw Refusal(
        .invalid,
        field: "tasks[\(task)].placement",
        "task \(spec.taskNames[task].quoted) has placement settings, but a slice is already placed",
        hint: "remove placement, exclusive and apart"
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
    let tasks = counts.map { (size: spec.templates[Int($0.key)].amounts, count: $0.value) }
    guard tasks.count <= Self.sizesMax || Set(tasks.map(\.size)).count <= Self.sizesMax else {
      throw Refusal(
        .tooLarge,
        field: "tasks",
        "the tasks have more than \(Self.sizesMax) different sizes",
        hint: "accept with fewer tasks at a time"
      )
    }
    var packing = SlicePacking(rows.map { (cluster.shapes[$0.shape].amountsPerNode, $0.count) })
    guard let unplacedTasks = packing.put(tasks) else { return packing }
    let template = spec.templates.firstIndex { $0.amounts == unplacedTasks } ?? 0
    let task = spec.taskTemplates.firstIndex(of: UInt32(template)) ?? 0
    throw Refusal(
      .tooLarge,
      field: "tasks[\(task)]",
      "the tasks request more than the offers hold: \(spec.taskNames[task].quoted) (\(unplacedTasks.words)) "
        + "doesn't fit \(spec.count > 1 ? "next to the others " : "")in "
        + "\(rows.map { "\($0.count) x \(cluster.shapes[$0.shape].amountsPerNode.words)" }.joined(separator: " and "))",
      hint: "accept with fewer or smaller tasks; each amount that a task doesn't set is that of a whole slice"
    )
  }
}

extension Shape {
  fileprivate var amountsPerNode: ResourceSet { ResourceSet(resources, placement.units) }
}

extension TaskTemplate {
  fileprivate var amounts: ResourceSet { ResourceSet(resources, placement.units) }
}
