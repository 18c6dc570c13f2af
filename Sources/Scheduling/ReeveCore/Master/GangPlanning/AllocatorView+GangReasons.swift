import ReeveModel

// Explanations of gangs that wait for nodes, and of the tasks that wait because of them.
extension AllocatorView {
  /// Explains why a queued gang doesn't start, although a member suits some node.
  func explainGang(
    _ view: TaskView,
    _ recorded: Explanation?,
    tasksAhead: Int,
    _ racks: [Explanation.RackFunnel]
  )
    -> Explanation
  {
    let shape = view.shape
    let need = "The task needs \(shape.nodesText), each with \(Self.text(view))."
    if let (code, sentence) = missingNodes(for: shape, racks) {
      return Explanation(task: view, code: code, sentence: "\(need) \(sentence)")
    }
    let rooms = cluster.state.registry.rackList.map { cluster.room(for: shape, on: $0) }
    let freeCount = shape.usableCount(of: rooms.map(\.count))
    var sentences = [need, "Of these, \(freeCount) \(freeCount == 1 ? "is" : "are") free."]
    if freeCount < shape.nodes, rooms.joined().count >= shape.nodes {
      sentences.append("Without --same-rack, enough nodes would be free.")
    }
    var explanation = Explanation(task: view, code: tasksAhead > 0 ? .behindOthers : .resources, sentence: "")
    if let (request, plan) = plans.first(where: { $0.request.run?.front.first == view.number }) {
      if let recorded, recorded.code == .gathering { sentences.append(recorded.sentence) }
      explanation.code =
        allocator.isPreempting(request.key)
        ? .preempting : .gathering
      sentences.append(
        explanation.code == .preempting
          ? "Other tasks are being preempted for it." : sentence(about: plan)
      )
    } else if let obstacle = allocator.waits.values.filter({ $0.request.run?.front.first == view.number })
      .compactMap(\.obstacle).first
    {
      sentences.append(
        "No nodes are reserved for it, because \(blockerText(obstacle)) has no time limit and may never end."
      )
    } else if let recorded {
      explanation.code = recorded.code
      sentences.append(recorded.sentence)
    } else if tasksAhead > 0 {
      sentences.append("\(tasksAhead == 1 ? "1 task is" : "\(tasksAhead) tasks are") ahead in the queue.")
    } else if let (request, _) = plans.first {
      sentences.append("Nodes are reserved for \(ownerName(of: request.key)) first.")
    } else if freeCount >= shape.nodes {
      explanation.code = .notYetConsidered
    }
    explanation.sentence = sentences.joined(separator: " ")
    return explanation
  }

  /// Explains that too few suitable nodes are in service. `nil`: there are enough.
  private func missingNodes(for shape: Shape, _ racks: [Explanation.RackFunnel]) -> (
    Explanation.ReasonCode, String
  )? {
    let counts = racks.filter(\.isConnected).map(\.largeEnough)
    let count = shape.usableCount(of: counts)
    guard count < shape.nodes else { return nil }
    func isEnough(with others: (Explanation.RackFunnel) -> Int) -> Bool {
      shape.usableCount(of: racks.map { $0.largeEnough + others($0) }) >= shape.nodes
    }
    var sentence =
      "Only \(count) \(count == 1 ? "is" : "are") in service." + suitableNodes(for: shape).outOfService
    if counts.reduce(0, +) >= shape.nodes { sentence += " Without --same-rack, there would be enough." }
    if isEnough(with: { _ in 0 }) { return (.noRack, sentence + " A rack scheduler is disconnected.") }
    if isEnough(with: { $0.drained }) { return (.drained, sentence) }
    if isEnough(with: { $0.drained + $0.unhealthy }) { return (.unhealthy, sentence) }
    return (.tooLarge, sentence + " `reeve nodes` lists all nodes.")
  }

  private func sentence(about plan: GangPlan) -> String {
    plan.start == nil && plan.last.blocker == nil
      ? "Other tasks or offers get node \(name(of: plan.last.node)) first."
      : "It waits for \(blockerText(plan.last))\(plan.start == nil ? ", which has no time limit" : "")."
  }

  private func blockerText(_ obstacle: (node: Int, blocker: TaskNumber?)) -> String {
    "\(name(ofTask: obstacle.blocker)) on node \(name(of: obstacle.node))"
  }

  /// The task or framework whose plan includes a node. Empty: none.
  func plannedOwner(of number: NodeNumber) -> String {
    guard let node = cluster.nodes.index(of: number, in: cluster.state.registry[number].rack),
      let key = allocator.claims[node].first(where: { $0.rule.type == GangRule.self })?.owner
    else { return "" }
    return key.lane == nil
      ? cluster.state.fullName(ofJob: cluster.state.frameworks[key.framework].job) : ownerName(of: key)
  }
}
