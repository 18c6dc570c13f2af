import ReeveModel

extension AllocatorView {
  /// Explains a queued task, and names the nodes that refuse its user if these would otherwise suit it.
  func explanationWithBars(_ view: TaskView, in job: JobNumber, tasksAhead: Int) -> Explanation {
    let funnels = rackFunnels(for: view)
    let suitableCount = funnels.reduce(0) { $0 + $1.largeEnough }
    guard suitableCount >= view.nodes,
      let constraint = cluster.state.barConstraint(of: cluster.state.template(of: view.number))
    else {
      var explanation = queueExplanation(view, in: job, tasksAhead: tasksAhead, funnels)
      explanation.racks = funnels
      return explanation
    }
    var barredView = view
    barredView.constraints = (view.constraints + [constraint]).normalised
    let barredFunnels = rackFunnels(for: barredView)
    var explanation = queueExplanation(barredView, in: job, tasksAhead: tasksAhead, barredFunnels)
    explanation.task.constraints = view.constraints
    explanation.racks = barredFunnels
    let acceptingCount = barredFunnels.reduce(0) { $0 + $1.largeEnough }
    guard acceptingCount < suitableCount,
      let sentence = cluster.state.sentence(aboutBarsOf: cluster.state.owner(of: job))
    else { return explanation }
    if acceptingCount < view.nodes {
      explanation.code = .failing
      explanation.sentence = sentence
    } else {
      explanation.sentence += " \(sentence)"
    }
    return explanation
  }
}

extension Cluster {
  func barredNodes(forOwnerOf job: JobNumber) -> NodeBitset {
    var refusing = NodeBitset()
    guard !state.limits.bars.isEmpty else { return refusing }
    for bar in state.activeBars(of: state.owner(of: job)) {
      if let index = nodes.index(of: bar.node, in: state.registry[bar.node].rack) { refusing[index] = true }
    }
    return refusing
  }
}

extension ClusterState {
  func explainHold(_ view: TaskView, in job: JobNumber) -> Explanation {
    let prologReason = limits.bars.prologHolds[jobs[job].head]
    let subject = prologReason.map { "The job is held, because \($0)" } ?? "The task is held"
    let name = prologReason == nil ? fullName(of: view.number) : fullName(ofJob: job)
    let advice = limits.operatorHolds.hasTask(view.number) ? "Only an operator can release" : "Release"
    return Explanation(
      task: view,
      code: .held,
      sentence: "\(subject). \(advice) it with `reeve release \(name)`."
    )
  }
}
