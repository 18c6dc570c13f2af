import ReeveModel

// Explanations of queued tasks. The reasons are checked in the allocator's order.
extension MasterCore {
  func explainQueued(_ shown: TaskView, _ job: JobNumber, at now: Now) -> Explanation {
    var view = shown
    let isAlone = queue.suspicion.covers(view.number, in: cluster.state)
    if isAlone { view.placement.isExclusive = true }
    let (task, user) = (
      cluster.state.candidate(view.number, in: job, queue.factors), cluster.state.jobs.user(of: job)
    )
    let place = QueuePosition(rank: queue.ready.policy.rank(of: task), task: view.number)
    let ahead = queue.ready.count(before: place, of: user)
    let funnels = cluster.state.registry.rackList.map { funnel(of: $0, for: view.shape) }
    var found = because(view, job, ahead: ahead, funnels, at: now.boot)
    found = withPools(found, for: view.shape, at: now)
    switch cluster.state.retryStates[view.number] {
    case .some(let retryState) where retryState.reason == .preempted:
      found.sentence += " " + preempted(retryState)
    case .some(let retryState) where retryState.reason == .interrupted:
      found.sentence += " " + interrupted(retryState)
    case .some(let retryState) where retryState.reason == .outOfMemory && view.memoryMax != nil:
      found.sentence += " The task ran out of memory and is retried with more."
    default: break
    }
    if isAlone { found.sentence += " The task lost several nodes, so it needs a node for itself." }
    found.ahead = ahead
    found.terms = queue.ready.policy.terms(of: task, at: now.wall, share: queue.ready.share(of: user))
    found.racks = funnels
    return found
  }

  private func because(
    _ view: TaskView,
    _ job: JobNumber,
    ahead: Int,
    _ racks: [Explanation.RackFunnel],
    at now: Instant
  ) -> Explanation {
    if let why = noNode(for: view, racks) { return why }
    if leadership.isDiskLow {
      return Explanation(
        task: view,
        code: .diskLow,
        sentence: "The master's disk is nearly full, so no tasks start."
      )
    }
    if ahead == 0, let gathered = cluster.shapes.known(view.shape).flatMap(allocator.reservations.ofQueue) {
      return isNext(view, gathered)
    }
    if let why = beyondLimit(view) ?? reserved(view, racks) { return why }
    let hasRoom = racks.contains { $0.fitsNow > 0 }
    if ahead > 0 {
      let nodes = suitableNodes(for: view.shape)
      return Explanation(
        task: view,
        code: .priority,
        sentence:
          "Waiting in the queue: \(ahead == 1 ? "1 task" : "\(ahead) tasks") ahead, "
          + "\(cluster.state.policy.order.words)." + (hasRoom ? nodes.outOfService : nodes.withoutRoom)
      )
    }
    if isLocatingData(of: view, job, at: now) {
      return Explanation(
        task: view,
        code: .locatingData,
        sentence: "The task is next. The master is asking the racks for the location of its inputs."
      )
    }
    if hasRoom {
      return Explanation(
        task: view,
        code: .notYetConsidered,
        sentence: "The task is next, and enough resources are free."
      )
    }
    return onTrial(view, racks) ?? offered(view) ?? waitsForRoom(view)
  }

  private func waitsForRoom(_ view: TaskView) -> Explanation {
    Explanation(
      task: view,
      code: .resources,
      sentence:
        "The task is next. Waiting for \(Self.text(view)) to become free."
        + suitableNodes(for: view.shape).withoutRoom
    )
  }

  /// Explains that no node is suitable for the task, even when it is empty.
  private func noNode(for view: TaskView, _ racks: [Explanation.RackFunnel]) -> Explanation? {
    if let why = outOfService(view, racks) { return why }
    guard racks.contains(where: { $0.isConnected && $0.nodes > 0 }) else {
      return Explanation(task: view, code: .noRack, sentence: "No rack with a node is connected.")
    }
    let nodes = racks.reduce(0) { $0 + $1.nodes }
    let matching = racks.reduce(0) { $0 + $1.matching }
    guard matching > 0 else {
      var known = NodeFeasibility(of: cluster)
      for constraint in view.constraints {
        guard let lack = known.lacksDriver(for: constraint, field: "") else { continue }
        let sentence = "The task's container can't start, because \(lack.message). To continue, \(lack.hint)."
        return Explanation(task: view, code: .constraints, sentence: sentence)
      }
      let isMetElsewhere = known.unmet(view.constraints, field: "") == nil
      let advice =
        isMetElsewhere
        ? "A matching node exists, but isn't up." : "`reeve nodes -o wide` lists the attributes."
      return Explanation(
        task: view,
        code: .constraints,
        sentence:
          "No node matches \(view.constraints.words) (\(nodes) \(nodes == 1 ? "node" : "nodes") up). "
          + advice
      )
    }
    let large = racks.filter { $0.largeEnough > 0 }
    guard !large.isEmpty else {
      let which = view.constraints.isEmpty ? "" : " with \(view.constraints.words)"
      return Explanation(
        task: view,
        code: .tooLarge,
        sentence:
          "No node\(which) is large enough for \(Self.text(view)) (\(matching) checked)."
      )
    }
    guard !large.contains(where: \.isConnected) else { return nil }
    let names = large.map(\.rack.quoted).joined(separator: ", ")
    return Explanation(
      task: view,
      code: .noRack,
      sentence:
        "The suitable nodes are in \(large.count == 1 ? "rack" : "racks") \(names), but no rack "
        + "scheduler is connected there."
    )
  }

  private func outOfService(_ view: TaskView, _ racks: [Explanation.RackFunnel]) -> Explanation? {
    let (drained, unhealthy) = racks.reduce((0, 0)) { ($0.0 + $1.drained, $0.1 + $1.unhealthy) }
    guard drained + unhealthy > 0, !racks.contains(where: { $0.largeEnough > 0 }) else { return nil }
    let all = drained + unhealthy
    let which = all == 1 ? "the only suitable node is" : "all \(all) suitable nodes are"
    let nodes = suitableNodes(for: view.shape)
    let remedy =
      if unhealthy == 0, let first = nodes.drained.min() {
        "An operator can end this with `reeve nodes resume \(first.shellWord)`."
      } else if drained == 0 {
        "`reeve nodes` shows the reason. A node returns to service when its checks pass."
      } else {
        "`reeve nodes` shows the reasons."
      }
    return Explanation(
      task: view,
      code: drained > 0 ? .drained : .unhealthy,
      sentence:
        "The task requests \(Self.text(view)), but \(which) out of service.\(nodes.outOfService) \(remedy)"
    )
  }

  private func onTrial(_ view: TaskView, _ racks: [Explanation.RackFunnel]) -> Explanation? {
    guard !racks.contains(where: { $0.largeEnough > $0.failing }) else { return nil }
    let large = racks.reduce(0) { $0 + $1.largeEnough }
    let which =
      large == 1 ? "the only suitable node is" : "all \(large) suitable nodes are"
    return Explanation(
      task: view,
      code: .failing,
      sentence:
        "The task is next, but \(which) limited to one task at a time after repeated failures."
    )
  }

  /// Explains that the task is next and has a pending reservation.
  private func isNext(_ view: TaskView, _ gathered: ReservationTable.MasterReservation) -> Explanation {
    let rack = cluster.state.registry[gathered.rack].name
    return gathered.preemption != nil
      ? Explanation(
        task: view,
        code: .preempting,
        sentence:
          "The task is next. Tasks with a lower priority are being preempted for it in rack "
          + "\(rack.quoted)."
      )
      : Explanation(
        task: view,
        code: .gathering,
        sentence:
          "The task is next. Rack \(rack) is reserving \(view.resources.words) for it."
      )
  }

  /// Explains that the task exceeds the limit of its role.
  private func beyondLimit(_ view: TaskView) -> Explanation? {
    let role = cluster.state.frameworks.role(of: .batch)
    let use = frameworks.use(ofRole: role.name, in: cluster.state.frameworks)
    guard !role.allows(use, and: view.shape.amounts) else { return nil }
    let change = "Change the limit with `reeve roles set \(role.name) --limit`."
    let sentence =
      role.allows(.zero, and: view.shape.amounts)
      ? "Role \(role.name.quoted) is limited to \(role.limit.words) and uses "
        + "\(role.limit.words(of: use)). \(change)"
      : "The task requests \(view.shape.amounts.words), but role \(role.name.quoted) is limited to "
        + "\(role.limit.words). \(change)"
    return Explanation(task: view, code: .limit, sentence: sentence)
  }

  /// Explains that the task would fit without a reservation for another task.
  private func reserved(_ view: TaskView, _ racks: [Explanation.RackFunnel]) -> Explanation? {
    let own = cluster.shapes.known(view.shape)
    if let shape = allocator.starvation.limited, shape != own {
      let role = cluster.state.frameworks.role(of: .batch)
      return Explanation(
        task: view,
        code: .reserved,
        sentence:
          "The rest of the limit of role \(role.name.quoted) is reserved for \(first(of: shape)), "
          + "which is ahead in the queue."
      )
    }
    guard !racks.contains(where: { $0.fitsNow > 0 }),
      let kept = allocator.reservations.gathering.lazy.map(\.row).first(where: {
        $0.name.framework != .batch || $0.shape != own
      }),
      racks[kept.rack.index - 1].isConnected, hasFreeNode(for: view.shape, on: kept.rack)
    else { return nil }
    let owner =
      kept.framework == .batch
      ? first(of: kept.shape) : "framework \(cluster.state.frameworks[kept.framework].info.id.text.quoted)"
    let hint = view.timeLimit == nil ? " With a short enough time limit, this task could start first." : ""
    return Explanation(
      task: view,
      code: .reserved,
      sentence:
        "Rack \(cluster.state.registry[kept.rack].name.quoted) is reserving \(kept.resources.words) "
        + "for \(owner), which is ahead in the queue.\(hint)"
    )
  }

  /// The first task of a shape, by its name.
  private func first(of shape: ShapeNumber) -> String {
    guard let task = queue.ready.first(1, of: shape).first else { return "another task" }
    let job = cluster.state.jobs[task.run.job]
    return "\(job.spec.id)/\(job.name(at: job.place(task.task)))"
  }

  private func hasFreeNode(for shape: Shape, on rack: RackNumber) -> Bool {
    let name = cluster.state.registry[rack].name
    return cluster.racks[rack].nodes.values.contains { node in
      node.state == .up && node.health.isWell && cluster.state.registry.drains[node.number] == nil
        && shape.resources.fits(in: node.free) && shape.constraints.areMet(by: node.attributes(in: name))
    }
  }

  /// Explains that the task would fit without an open offer to a framework.
  private func offered(_ view: TaskView) -> Explanation? {
    guard let shape = cluster.shapes.known(view.shape),
      let oldest = allocator.offers.all(where: {
        cluster.racks[$0.rack].hasRoom(for: shape, view.resources, without: $0)
      }).first,
      let offer = allocator.offers[oldest]
    else { return nil }
    return Explanation(
      task: view,
      code: .offered,
      sentence:
        "The task is next, but the free resources are offered to framework "
        + "\(cluster.state.frameworks[offer.framework].info.id.text.quoted), which hasn't answered yet."
    )
  }

  private func isLocatingData(of view: TaskView, _ job: JobNumber, at now: Instant) -> Bool {
    let own = cluster.state.jobs[job]
    let template = cluster.state.templates[own.template(at: own.place(view.number)).index]
    return data.isLocating(template, of: own.spec.id, in: cluster, at: now)
  }

  private func funnel(of rack: RackNumber, for shape: Shape) -> Explanation.RackFunnel {
    let row = cluster.racks[rack]
    let name = cluster.state.registry[rack].name
    let all = row.nodes.values.filter { $0.state == .up }
    let inService = all.filter {
      cluster.state.registry.drains[$0.number] == nil && $0.health.interruption == nil
    }
    let well = inService.filter { $0.health.isWell }
    func matching(_ nodes: [NodeStatus]) -> [NodeStatus] {
      nodes.filter { shape.constraints.areMet(by: $0.attributes(in: name)) }
    }
    func largeEnough(_ nodes: [NodeStatus]) -> Int {
      matching(nodes).count { $0.isLargeEnough(for: shape) }
    }
    return Explanation.RackFunnel(
      rack: name,
      isConnected: row.isSynchronized,
      nodes: well.count,
      drained: largeEnough(all) - largeEnough(inService),
      unhealthy: largeEnough(inService) - largeEnough(well),
      failing: largeEnough(well.filter { !$0.doubt.isEmpty }),
      matching: matching(well).count,
      largeEnough: largeEnough(well),
      fitsNow: cluster.shapes.known(shape).map { cluster.room(for: $0, on: rack) } ?? 0,
      free: row.offer?.free ?? .zero
    )
  }

  /// The resources that a task asks for, custom ones included.
  private static func text(_ view: TaskView) -> String {
    let own = view.placement.units.map { ", \($0.words)" }.joined()
    let antiAffinity = view.placement.antiAffinity
    return view.resources.words + own + (view.placement.isExclusive ? ", an exclusive node" : "")
      + (antiAffinity.isEmpty
        ? ""
        : ", a \(view.placement.antiAffinityDomain.word) without other tasks of the group "
          + "\(antiAffinity.quoted)")
  }
}

extension QueueOrder {
  /// Describes why other tasks come before a task.
  fileprivate var words: String {
    switch self {
    case .fcfs: "ordered by submission"
    case .priority: "ordered by priority and submission"
    case .sjf: "ordered by run time and submission"
    case .fair: "ordered by fair share and submission"
    }
  }
}
