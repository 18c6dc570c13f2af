import ReeveModel

// Explanations of queued tasks. They put the allocator's recorded reasons into words.
extension AllocatorView {
  func queueExplanation(
    _ view: TaskView,
    in job: JobNumber,
    tasksAhead: Int,
    _ racks: [Explanation.RackFunnel]
  )
    -> Explanation
  {
    let reason = recordedReason(for: cluster.state.template(of: view.number), view.shape, in: job)
    let recorded = reason.flatMap { words(for: $0, of: view) }.map {
      Explanation(task: view, code: $0.code, sentence: $0.sentence)
    }
    if case .limit(.user)? = reason, let recorded { return recorded }
    if let explanation = noNode(for: view, racks) { return explanation }
    if leadership.isDiskLow {
      return Explanation(
        task: view,
        code: .diskLow,
        sentence: "The master's disk is nearly full, so no tasks start."
      )
    }
    guard view.shape.nodes == 1 else {
      if let recorded, reason?.concernsNodes == false { return recorded }
      return explainGang(view, recorded, tasksAhead: tasksAhead, racks)
    }
    if let explanation = ownReservation(view, tasksAhead: tasksAhead) ?? recorded { return explanation }
    let hasRoom = racks.contains { $0.fitsNow > 0 }
    if tasksAhead > 0 {
      let nodes = suitableNodes(for: view)
      return Explanation(
        task: view,
        code: .behindOthers,
        sentence:
          "Waiting in the queue: \(tasksAhead == 1 ? "1 task" : "\(tasksAhead) tasks") ahead, "
          + "\(cluster.state.policy.order.words)." + (hasRoom ? nodes.outOfService : nodes.withoutRoom)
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
        + suitableNodes(for: view).withoutRoom
    )
  }

  /// Explains that no node is suitable for the task, even when it is empty.
  private func noNode(for view: TaskView, _ racks: [Explanation.RackFunnel]) -> Explanation? {
    if let explanation = outOfService(view, racks) { return explanation }
    guard racks.contains(where: { $0.isConnected && $0.nodes > 0 }) else {
      return Explanation(task: view, code: .noRack, sentence: "No rack with a node is connected.")
    }
    let nodes = racks.reduce(0) { $0 + $1.nodes }
    let matching = racks.reduce(0) { $0 + $1.matching }
    guard matching > 0 else {
      var feasibility = NodeFeasibility(of: cluster)
      for constraint in view.constraints {
        guard let refusal = feasibility.lacksDriver(for: constraint, field: "") else { continue }
        let sentence =
          "The task's container can't start, because \(refusal.message). To continue, \(refusal.hint)."
        return Explanation(task: view, code: .constraints, sentence: sentence)
      }
      let isMetElsewhere = feasibility.unmet(view.constraints, field: "") == nil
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
    let largeEnoughRacks = racks.filter { $0.largeEnough > 0 }
    guard !largeEnoughRacks.isEmpty else {
      let constraintsText = view.constraints.isEmpty ? "" : " with \(view.constraints.words)"
      return Explanation(
        task: view,
        code: .tooLarge,
        sentence:
          "No node\(constraintsText) is large enough for \(Self.text(view)) (\(matching) checked)."
      )
    }
    guard !largeEnoughRacks.contains(where: \.isConnected) else { return nil }
    let names = largeEnoughRacks.map(\.rack.quoted).joined(separator: ", ")
    return Explanation(
      task: view,
      code: .noRack,
      sentence:
        "The suitable nodes are in \(largeEnoughRacks.count == 1 ? "rack" : "racks") \(names), but no rack "
        + "scheduler is connected there."
    )
  }

  private func outOfService(_ view: TaskView, _ racks: [Explanation.RackFunnel]) -> Explanation? {
    let (drained, unhealthy) = racks.reduce((0, 0)) { ($0.0 + $1.drained, $0.1 + $1.unhealthy) }
    guard drained + unhealthy > 0, !racks.contains(where: { $0.largeEnough > 0 }) else { return nil }
    let unavailableCount = drained + unhealthy
    let nodesPhrase =
      unavailableCount == 1 ? "the only suitable node is" : "all \(unavailableCount) suitable nodes are"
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
        "The task requests \(Self.text(view)), but \(nodesPhrase) out of service.\(nodes.outOfService) \(remedy)"
    )
  }

  private func onTrial(_ view: TaskView, _ racks: [Explanation.RackFunnel]) -> Explanation? {
    guard !racks.contains(where: { $0.largeEnough > $0.failing }) else { return nil }
    let largeEnoughCount = racks.reduce(0) { $0 + $1.largeEnough }
    let nodesPhrase =
      largeEnoughCount == 1 ? "the only suitable node is" : "all \(largeEnoughCount) suitable nodes are"
    return Explanation(
      task: view,
      code: .failing,
      sentence:
        "The task is next, but \(nodesPhrase) limited to one task at a time after repeated failures."
    )
  }

  func rackFunnels(for view: TaskView) -> [Explanation.RackFunnel] {
    let closedNodes = Set(nodesClosedByWindows(for: view))
    return cluster.state.registry.rackList.map { funnel(of: $0, for: view.shape, closedNodes: closedNodes) }
  }

  private func funnel(of rack: RackNumber, for shape: Shape, closedNodes: Set<NodeNumber>)
    -> Explanation.RackFunnel
  {
    let row = cluster.racks[rack]
    let name = cluster.state.registry[rack].name
    let nodesUp = row.nodes.values.filter { $0.state == .up }
    let inService = nodesUp.filter {
      cluster.state.registry.drains[$0.number] == nil && $0.health.interruption == nil
    }
    let healthyNodes = inService.filter { $0.health.isHealthy }
    func matching(_ nodes: [NodeStatus]) -> [NodeStatus] {
      nodes.filter { shape.constraints.areMet(by: $0.attributes(in: name)) }
    }
    func largeEnough(_ nodes: [NodeStatus]) -> Int {
      matching(nodes).count { $0.isLargeEnough(for: shape) }
    }
    let openRooms = cluster.room(for: shape, on: rack).filter {
      !allocator.claims.awaitedNodes[$0.node] && !closedNodes.contains(cluster.nodes.rooms[$0.node].number)
    }
    return Explanation.RackFunnel(
      rack: name,
      isConnected: row.isSynchronized,
      nodes: healthyNodes.count,
      drained: largeEnough(nodesUp) - largeEnough(inService),
      unhealthy: largeEnough(inService) - largeEnough(healthyNodes),
      failing: largeEnough(healthyNodes.filter { !$0.trialReason.isEmpty }),
      matching: matching(healthyNodes).count,
      largeEnough: largeEnough(healthyNodes),
      fitsNow: openRooms.reduce(0) { min($0 + (shape.isGang ? 1 : $1.count), NodeCapacity.countMax) },
      free: cluster.nodes.free(in: rack)
    )
  }

  /// The resources that a task asks for, custom ones included.
  static func text(_ view: TaskView) -> String {
    let unitsText = view.placement.units.map { ", \($0.words)" }.joined()
    let antiAffinity = view.placement.withoutOwner.antiAffinity
    return view.resources.words + unitsText + (view.placement.isExclusive ? ", an exclusive node" : "")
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
    case .priority: "ordered by priority, fair share and submission"
    case .sjf: "ordered by run time and submission"
    case .fair: "ordered by fair share and submission"
    }
  }
}
