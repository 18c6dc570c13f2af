import ReeveModel

extension RackSession {
  /// Stores the status of a node. Its images stay, unless the status has new ones.
  mutating func recordStatus(_ status: NodeStatus) {
    var status = status
    if status.images == nil { status.images = nodes[status.number]?.images }
    remove(status.number)
    nodes[status.number] = status
    if status.attributes.contains(where: { $0.name == NodeLifetime.attribute }) {
      expiringNodes.insert(status.number)
    }
    for attempt in status.awaitingDriver + status.awaitingHook { awaitingProgram[attempt] = status.number }
  }

  mutating func remove(_ node: NodeNumber) {
    guard let status = nodes.removeValue(forKey: node) else { return }
    expiringNodes.remove(node)
    for attempt in status.awaitingDriver + status.awaitingHook where awaitingProgram[attempt] == node {
      awaitingProgram[attempt] = nil
    }
  }

  /// Forgets the images of all nodes, because a registration lists those that still exist.
  mutating func forgetImages() {
    for number in Array(nodes.keys) { nodes[number]?.images = nil }
  }
}

extension Cluster {
  /// Notes in a view that its attempt waits for an image, a prolog or an epilog.
  func addAwaitedProgram(of active: ActiveTask, to view: inout TaskView) {
    guard let node = racks[active.rack].awaitingProgram[active.attempt] else { return }
    if racks[active.rack].nodes[node]?.awaitingHook.contains(active.attempt) == true {
      view.hook = view.state == .assigned ? .prolog : .epilog
    }
    guard view.state == .assigned else { return }
    (view.isFetchingImage, view.node) = (view.hook == nil, state.registry[node].name)
  }

  /// Describes a running task on one node.
  func sentence(ofRunning view: TaskView) -> String {
    let node = view.node.quoted
    guard let active = state.active[view.number], racks[active.rack].awaitingProgram[active.attempt] != nil
    else { return "The task is running on node \(node)." }
    let program = view.hook?.rawValue ?? "driver"
    return "The command has ended. Its result follows when the \(program) on node \(node) has cleaned up."
  }
}
