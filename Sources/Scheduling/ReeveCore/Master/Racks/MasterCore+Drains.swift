import ReeveModel

// Drained nodes. Attempts with a checkpoint continue on another node, if one is suitable. The others run
// until they end or until the drain's deadline.
extension MasterCore {
  /// Drains nodes.
  /// - Returns: the number of attempts that run there.
  mutating func drain(
    _ names: [String],
    within span: TimeSpan?,
    at now: Now,
    into effects: inout [MasterEffect]
  ) throws(Refusal) -> Int {
    let nodes = try nodes(names)
    let drain = Drain(endsAt: span.map { WallTime(microseconds: now.wall.microseconds + $0.microseconds) })
    for node in nodes where cluster.state.registry.drains[node] != drain {
      commit(.nodeDrained(node, drain), into: &effects)
      membership.forgetEviction(of: node)
      sendService(of: node)
    }
    let drained = Set(nodes)
    evict { drained.contains($0.node) }
    return Set(cluster.state.attemptsOnNodes.filter { drained.contains($0.attempt.node) }.map { $0.task })
      .count
  }

  /// Returns nodes to service.
  /// - Returns: the number of nodes that were drained.
  mutating func resume(_ names: [String], into effects: inout [MasterEffect]) throws(Refusal) -> Int {
    let nodes = try nodes(names).filter { cluster.state.registry.drains[$0] != nil }
    for node in nodes {
      commit(.nodeResumed(node), into: &effects)
      membership.forgetEviction(of: node)
      sendService(of: node)
    }
    return nodes.count
  }

  /// The nodes with these names.
  /// - Throws: a refusal if any name is unknown.
  func nodes(_ names: [String]) throws(Refusal) -> [NodeNumber] {
    var nodes: [NodeNumber] = []
    for (i, name) in names.enumerated() {
      guard let node = cluster.state.registry.node(named: name) else {
        throw Refusal(
          .notFound,
          field: "nodes[\(i)]",
          "node \(name.quoted) not found",
          hint: "list all nodes with `reeve nodes`"
        )
      }
      if !nodes.contains(node) { nodes.append(node) }
    }
    return nodes
  }

  /// Tells a node's rack whether the node is drained. Each new session repeats it.
  mutating func sendService(of node: NodeNumber) {
    let change = ServiceChange(node: node, isDrained: cluster.state.registry.drains[node] != nil)
    cluster.racks.announce(change, on: cluster.state.registry[node].rack)
  }

  /// Stops all attempts on nodes whose drain has reached its deadline.
  mutating func evict(at now: Now) {
    for node in membership.takeEvictions(cluster.state.registry.drains, at: now) {
      evict { $0.node == node }
    }
  }

  /// Repeats the stop commands for a rack that has registered, because earlier ones may not have arrived.
  mutating func repeatEvictions(on rack: RackNumber) { evict { $0.rack == rack } }

  /// Stops the attempts that must leave their node, among those that meet a condition.
  private mutating func evict(where isWanted: (ActiveTask) -> Bool) {
    guard !cluster.state.registry.drains.isEmpty else { return }
    for activeTask in membership.leaving(in: cluster, where: isWanted) { evict(activeTask) }
    for task in cluster.state.gangs.keys.sorted() { evictGangIfDrained(task) }
  }

  /// Stops an attempt that has just started on a drained node, by the same rules as for earlier ones.
  mutating func evict(started task: TaskNumber) {
    if let activeTask = cluster.state.active[task], membership.mustLeave(activeTask, in: cluster) {
      evict(activeTask)
    }
  }

  private mutating func evict(_ activeTask: ActiveTask) {
    cluster.racks.kill(activeTask.attempt, .preempted, on: activeTask.rack)
  }
}
