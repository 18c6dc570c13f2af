import ReeveModel

// Growth follows the rule of backfilling: the attempt ends before a known start, or it fits next to that task.
extension Allocator {
  /// Rejects the growth of an attempt that would delay a task that waits for its node.
  mutating func checkClaims(
    against growth: Resources,
    of task: TaskNumber,
    _ attempt: ActiveTask,
    _ cluster: Cluster
  ) throws(Refusal) {
    guard let node = cluster.nodes.index(of: attempt.node, in: attempt.rack), claims.awaitedNodes[node] else {
      return
    }
    updateClaims(on: node, cluster)
    let end = timeline(of: node, cluster).occupants.first { $0.name.task == task }?.latestEnd
    if claims.delaysWaitingTask(TaskNeeds(growth), on: node, until: end) {
      throw Refusal(
        .conflict,
        "the task requests \(growth.words) more, but its node is reserved for a waiting task",
        hint: "try again when that task has started"
      )
    }
  }

  /// Tells racks which memory the first waiting task of each node counts on.
  ///
  /// The promises of other nodes than the `reviewed` ones stay, as long as a task waits for them.
  mutating func announcePromisedMemory(reviewing reviewed: NodeBitset, _ cluster: inout Cluster) {
    let hadPromises = !promises.isEmpty
    for node in promises.keys where !claims.awaitedNodes[node] { promises[node] = nil }
    for node in reviewed.members() { promises[node] = promisedMemory(on: node, cluster) }
    guard hadPromises || !promises.isEmpty else { return }
    var byRack: [RackNumber: [PromisedMemory]] = [:]
    for (node, memory) in promises.sorted(by: { $0.key < $1.key }) {
      byRack[cluster.nodes.rows[node].rack, default: []].append(memory)
    }
    for rack in cluster.state.registry.rackList { cluster.racks.promise(byRack[rack] ?? [], on: rack) }
  }

  /// `nil`: the start is unknown, or no attempt that can grow runs beyond it.
  private mutating func promisedMemory(on node: Int, _ cluster: Cluster) -> PromisedMemory? {
    guard round.timeline(of: node, in: cluster).occupants.contains(where: \.canGrow),
      let index = claims[node].firstIndex(where: { $0.requestRank != nil })
    else { return nil }
    updateClaims(on: node, cluster)
    guard let start = claims.start(ofClaim: index, on: node), start < .distantFuture else { return nil }
    let occupants = timeline(of: node, cluster).occupants
    let ending = Set(
      occupants.filter { $0.latestEnd ?? .distantFuture <= max(start, round.now) }.map(\.name.attempt)
    )
    guard occupants.contains(where: { $0.canGrow && !ending.contains($0.name.attempt) }) else { return nil }
    let bytes = claims[node][index].needs.resources.memory
    return PromisedMemory(node: cluster.nodes.rooms[node].number, bytes: bytes, ending: ending)
  }
}
