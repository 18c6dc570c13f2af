import ReeveModel

extension AllocatorView {
  /// Names the nodes that refuse the user of a queued task. If it has no others, they are the reason of its wait.
  func addBars(of user: String, to explanation: inout Explanation, _ racks: [Explanation.RackFunnel]) {
    let shape = explanation.task.shape.ignoringBars
    explanation.task.constraints = shape.constraints
    guard let sentence = cluster.state.sentence(aboutBarsOf: user) else { return }
    let suitableCount = cluster.state.registry.rackList.reduce(0) {
      $0 + funnel(of: $1, for: shape).largeEnough
    }
    let acceptingCount = racks.reduce(0) { $0 + $1.largeEnough }
    guard acceptingCount < suitableCount else { return }
    guard acceptingCount < shape.nodes else { return explanation.sentence += " \(sentence)" }
    explanation.code = .failing
    explanation.sentence = sentence
  }
}

extension Cluster {
  func barredNodes(forOwnerOf job: JobNumber) -> NodeBitset {
    var refusing = NodeBitset()
    guard !state.limits.bars.isEmpty else { return refusing }
    for bar in state.limits.bars.bars(of: state.owner(of: job))
    where bar.phase == .active && state.registry.has(bar.node) {
      if let index = nodes.index(of: bar.node, in: state.registry[bar.node].rack) { refusing[index] = true }
    }
    return refusing
  }
}

extension ClusterState {
  func explainHold(_ view: TaskView, in job: JobNumber) -> Explanation {
    let prologReason = limits.bars.prologHolds[jobs[job].head]
    let subject = prologReason.map { "The job is held, because \($0)" } ?? "The task is held"
    let name = prologReason == nil ? fullName(of: view.number) : jobs[job].spec.id.text
    let advice = limits.operatorHolds.hasTask(view.number) ? "Only an operator can release" : "Release"
    return Explanation(
      task: view,
      code: .held,
      sentence: "\(subject). \(advice) it with `reeve release \(name)`."
    )
  }
}
