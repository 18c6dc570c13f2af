import ReeveModel

// Finds the nodes that tasks prefer. Unlike the nodes with their inputs, this needs no answers from racks.
extension Cluster {
  /// The steps for testing one rule on one node.
  private static let ruleSteps = 16
  /// A submission examines its first few thousand tasks for warnings.
  private static let warningSteps = 1 << 20

  /// The nodes that meet preferences, as indices in `OfferedNodes`. They may be out of service.
  private func nodes(meeting rules: [AttributeConstraint], _ budget: inout WorkBudget) -> [Int] {
    let candidates = rules.nodeNames?.compactMap(index(ofNodeNamed:)) ?? Array(nodes.rows.indices)
    budget.spend(steps: Self.ruleSteps * rules.count * candidates.count + rules.wireBytesMax)
    return candidates.filter { rules.areMet(by: nodes.rows[$0].attributes) }
  }

  private func index(ofNodeNamed name: String) -> Int? {
    state.registry.node(named: name).flatMap { nodes.index(of: $0, in: state.registry[$0].rack) }
  }

  /// The preferred nodes on which a shape can run. The list is valid until `profileVersion` changes.
  func preferredNodes(
    _ rules: [AttributeConstraint],
    for shape: ShapeNumber,
    _ suitability: inout SuitabilityCache,
    _ budget: inout WorkBudget
  ) -> [Int] {
    let matching = suitability.matchingNodes(for: shape, among: nodes, shapes)
    let needs = shapes.needs(of: shape)
    return nodes(meeting: rules, &budget).filter {
      matching?[$0] ?? true && nodes.rooms[$0].isLargeEnough(for: needs)
    }
  }

  /// The placement of a gang's worst member. No rack sees all of them.
  func placement(of gang: GangRecord, _ task: TaskNumber) -> PlacementReason {
    let job = state.jobs[state.jobs.job(of: task)]
    let rules = job.spec.preferences(at: job.taskIndex(task), job.layout)
    guard !rules.isEmpty else { return PlacementReason(.bestFit) }
    var budget = WorkBudget()
    let preferred = nodes(meeting: rules, &budget)
    if Set(preferred.map { nodes.rooms[$0].number }).isSuperset(of: gang.nodes) {
      return PlacementReason(.preferredNode)
    }
    let racks = Set(preferred.map { nodes.rows[$0].rack })
    let isNear = gang.nodes.allSatisfy { racks.contains(state.registry[$0].rack) }
    return PlacementReason(isNear ? .preferredRack : .notPreferred)
  }

  /// Names the first preference of a job that can't act now.
  func preferenceWarnings(for spec: JobSpec) -> [Refusal] {
    guard spec.templates.contains(where: { !$0.preferences.isEmpty }) else { return [] }
    let layout = TaskLayout(of: spec)
    var budget = WorkBudget(steps: Self.warningSteps)
    for entry in 0..<spec.entryCount {
      let template = spec.templates[Int(spec.taskTemplates[entry])]
      let bytes = template.preferences.wireBytesMax
      let count = bytes == 0 ? 0 : template.preferences.contains(where: \.hasPlaceholders) ? Int.max : 1
      for taskIndex in layout.indices(ofEntry: entry).prefix(count) {
        let valueBytes = spec.arrayValue(at: taskIndex, layout)?.utf8.count ?? 0
        guard budget.spend(items: 1, steps: bytes * (1 + valueBytes / 8)) else { return [] }
        guard
          var problem = problem(with: spec.preferences(at: taskIndex, layout), of: template.shape, &budget)
        else { continue }
        if spec.count > 1 { problem += " (task \(spec.taskName(at: taskIndex, layout).quoted))" }
        let hint = "the task can start elsewhere; list the nodes with `reeve nodes`"
        return [Refusal(.invalid, field: "tasks[\(entry)].prefer", problem, hint: hint)]
      }
    }
    return []
  }

  private func problem(with rules: [AttributeConstraint], of shape: Shape, _ budget: inout WorkBudget)
    -> String?
  {
    guard !rules.isEmpty else { return nil }
    if let name = rules.nodeNames?.first(where: { state.registry.node(named: $0) == nil }) {
      return "preferred node \(name.quoted) not found"
    }
    let available = nodes(meeting: rules, &budget).filter { nodes.rows[$0].isInService }
    guard !available.isEmpty else { return "no node in service meets the preference \(rules.words)" }
    if nodes.rows.count > 1, localityWait == nil {
      return "the --locality of the cluster ignores preferences"
    }
    let needs = TaskNeeds(shape.resources, shape.placement)
    budget.spend(steps: Self.ruleSteps * shape.constraints.count * available.count)
    let canRun = available.contains {
      nodes.rooms[$0].isLargeEnough(for: needs) && shape.constraints.areMet(by: nodes.rows[$0].attributes)
    }
    return canRun ? nil : "no node with \(rules.words) has the size and the attributes that the task needs"
  }
}
