import ReeveModel

// Explanations of queued tasks that leave resources idle, or that can't use idle ones.
extension AllocatorView {
  /// The rack and shape of the first pending reservation or reserved node of some requests.
  func reservation(where isWanted: (StarvationTable.Name) -> Bool) -> (rack: RackNumber, shape: ShapeNumber)?
  {
    if let row = allocator.reservations.pending.first(where: { isWanted($0.name) }) {
      return (row.rack, row.shape)
    }
    for node in allocator.holds.nodes.members() {
      if let name = allocator.holds[node]?.request.name, isWanted(name) {
        return (cluster.nodes.rows[node].rack, name.shape)
      }
    }
    return nil
  }

  /// Explains that attempts are being preempted for the task, or that a node is reserved for it.
  func ownReservation(_ view: TaskView, tasksAhead: Int) -> Explanation? {
    let (shape, next) = (
      cluster.shapes.existingNumber(view.shape), tasksAhead == 0 ? "The task is next. " : ""
    )
    for row in allocator.reservations.pending where row.shape == shape {
      guard let lane = row.lane,
        position(of: view, in: lane, among: allocator.reservations.pendingCount(for: lane)) != nil
      else { continue }
      let victims = row.preemption == nil ? "of roles above their share" : "with a lower priority"
      let rack = cluster.state.registry[row.rack].name.quoted
      return Explanation(
        task: view,
        code: .preempting,
        sentence: "\(next)Tasks \(victims) are being preempted for it in rack \(rack)."
      )
    }
    for (key, nodes) in allocator.holds.nodesByRequest where key.name.shape == shape {
      guard let index = key.lane.flatMap({ position(of: view, in: $0, among: nodes.count) }) else { continue }
      return Explanation(
        task: view,
        code: .gathering,
        sentence:
          "\(next)Node \(name(of: nodes[index])) is reserved for this task, until \(view.shape.amounts.words) are free there."
      )
    }
    return nil
  }

  /// The index of a task among the first ones of a lane.
  private func position(of view: TaskView, in lane: ReadyQueue.LaneIndex, among count: Int) -> Int? {
    guard queue.ready.count(at: lane) > 0 else { return nil }
    return queue.ready.tasks(at: lane).firstTasks(count).firstIndex { $0.first == view.number }
  }

  /// Explains that the rest of the role's limit is kept for another task.
  func reservedLimit(_ view: TaskView) -> Explanation? {
    guard let shape = allocator.limitedShape, shape != cluster.shapes.existingNumber(view.shape),
      allocator.countBesideReservedLimit(of: view.shape.amounts, cluster, frameworks) == 0
    else { return nil }
    let role = cluster.state.frameworks.role(of: .batch)
    let owner = name(ofTask: queue.ready.runs.filter { $0.shape == shape }.min()?.front.first)
    return Explanation(
      task: view,
      code: .reserved,
      sentence: "The rest of the limit of role \(role.name.quoted) is reserved for \(owner), "
        + "which is ahead in the queue."
    )
  }

  /// Explains that the task would fit without a reservation for another task.
  func reserved(_ view: TaskView, _ racks: [Explanation.RackFunnel]) -> Explanation? {
    guard !racks.contains(where: { $0.fitsNow > 0 }) else { return nil }
    let fitting = cluster.state.registry.rackList.flatMap { cluster.room(for: view.shape, on: $0) }
    guard let node = fitting.first?.node, let sentence = reservationSentence(of: node) else { return nil }
    return Explanation(task: view, code: .reserved, sentence: sentence)
  }

  /// Names the request for which a node is reserved. `nil`: there is none.
  func reservationSentence(of node: Int) -> String? {
    guard let request = allocator.holds[node]?.request else { return nil }
    let shape = cluster.shapes[request.name.shape]
    let mayBackfill =
      shape.nodes > 1 ? cluster.state.policy.backfills : allocator.holds.windows[node]?.limits.start != nil
    return "Node \(name(of: node)) is reserved for \(ownerName(of: request)), which comes first and needs "
      + "\(shape.nodes > 1 ? shape.nodesText : shape.amounts.words)."
      + (mayBackfill ? " With a short enough time limit, this task could start first." : "")
  }

  func ownerName(of request: AllocationRequest.Key) -> String {
    request.lane.map { name(ofTask: queue.ready.run(at: $0)?.front.first) }
      ?? "framework \(cluster.state.frameworks[request.name.framework].info.id.text.quoted)"
  }

  func name(of node: Int) -> String { cluster.nodes.rows[node].attributes.node.quoted }

  func name(ofTask task: TaskNumber?) -> String {
    guard let task, cluster.state.jobs.number(of: task) != nil else { return "another task" }
    return cluster.state.fullName(of: task)
  }

  /// Explains that tasks of this shape wait for the location of their inputs, or for a node that has them.
  func waitsForInputs(_ view: TaskView) -> Explanation? {
    guard let code = cluster.shapes.existingNumber(view.shape).flatMap({ data.delays[$0] }) else {
      return nil
    }
    let sentence =
      code == .locatingData
      ? "The master is asking the racks for the location of the inputs."
      : "The nodes with the inputs are busy. The task waits for them for at most "
        + "\(Quantity.text(cluster.localityWait ?? .zero)), and can then start on another node."
    return Explanation(task: view, code: code, sentence: sentence)
  }

  /// Explains that the task would fit without an open offer to a framework.
  func offered(_ view: TaskView) -> Explanation? {
    let needs = TaskNeeds(view.resources, view.placement)
    let blocking = allocator.offers.all { offer in
      cluster.racks(of: offer).flatMap { cluster.nodes.racks[$0.index - 1].charges }.contains { charge in
        guard charge.owner == offer.charges.map({ .slices($0) }), let node = charge.node else { return false }
        var room = cluster.nodes.rooms[node]
        room.reset(to: cluster.nodes.rows[node].offer, isInService: true)
        return room.fits(needs) && view.shape.constraints.areMet(by: cluster.nodes.rows[node].attributes)
      }
    }
    guard let offer = blocking.first.flatMap({ allocator.offers[$0] }) else { return nil }
    return Explanation(
      task: view,
      code: .offered,
      sentence: "The task is next, but the free resources are offered to framework "
        + "\(cluster.state.frameworks[offer.framework].info.id.text.quoted), which hasn't answered yet."
    )
  }
}
