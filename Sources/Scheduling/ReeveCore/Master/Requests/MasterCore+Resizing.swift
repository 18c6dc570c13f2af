import ReeveModel

// New resources for the next attempts of tasks. Agents decide about running attempts.
extension MasterCore {
  /// - Returns: The number of pending tasks. Tasks of frameworks are left out, because they keep their offers.
  mutating func resizePending(
    _ selected: [TaskRange],
    by change: ResourceChange,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> Int {
    var selected = runs(selected) { state, _ in !state.isTerminal }
    if change.affectsPlacement { selected = try state.unplaced(among: selected, for: change) }
    for task in cluster.state.gangs.keys.sorted()
    where change.affectsResources && selected.contains(where: { $0.first <= task && task < $0.end }) {
      throw Refusal(resizingGang: "task \(cluster.state.fullName(of: task))")
    }
    let pending = runs(selected.filter(isOfQueue)) { state, _ in state != .running }
    try check(change, of: pending)
    try admit(pending, by: change)
    resize(pending, by: change, into: &effects)
    // Racks have the old request.
    if !runs(pending, where: { state, _ in state == .assigned }).isEmpty { cluster.recallAll() }
    return pending.taskCount
  }

  mutating func resize(_ tasks: [TaskRange], by change: ResourceChange, into effects: inout [MasterEffect]) {
    guard !tasks.isEmpty else { return }
    commit(.resized(tasks, change), into: &effects)
    markChanged(tasks)
    let queued = runs(tasks) { state, _ in state == .queued }
    dequeue(queued)
    queue.pending += queued
  }

  /// Rejects a change after which a task would be invalid, or would fit on no node.
  func check(_ change: ResourceChange, of tasks: [TaskRange]) throws(Refusal) {
    var nodes = NodeFeasibility(of: cluster)
    var seenTemplates: Set<TemplateNumber> = []
    for (job, taskIndices, number) in cluster.state.pieces(of: tasks)
    where seenTemplates.insert(number).inserted {
      let template = cluster.state.templates[number.index]
      let shape = template.resized(by: change).shape
      do throws(Refusal) {
        try change.checkLimitsExist(of: template.resources, hasMemoryLimit: template.memoryLimit != nil)
        try change.validate(for: template)
        if !cluster.state.jobs[job].spec.mayWaitForNodes, let refusal = neverFits(shape, field: "", &nodes) {
          throw refusal
        }
      } catch {
        let name = cluster.state.fullName(of: cluster.state.jobs[job].task(taskIndices.lowerBound))
        throw Refusal(
          error.code,
          field: String(error.field.drop { $0 == "." }),
          "\(error.message) (task \(name))",
          hint: error.hint
        )
      }
    }
  }

  /// The most of each resource on the nodes and in the pools that could run a shape.
  func largestRequest(like shape: Shape) -> Resources {
    let isPlain = shape.constraints.isEmpty && shape.placement.units.isEmpty
    let nodes: [Resources] =
      isPlain
      ? cluster.nodes.sizes.filter { shape.resources.fits(in: $0) }
      : NodeFeasibility(of: cluster).nodes(meeting: shape.constraints).filter { $0.isLargeEnough(for: shape) }
        .map(\.total)
    let sizes = nodes + cluster.state.pools.table.pools(thatCanRun: shape).map(\.resources)
    return sizes.reduce(shape.resources) { $0.maximum($1) }
  }
}
