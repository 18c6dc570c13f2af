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
    for wait in status.waits { waits[wait.attempt] = (status.number, wait.cause) }
  }

  mutating func remove(_ node: NodeNumber) {
    guard let status = nodes.removeValue(forKey: node) else { return }
    expiringNodes.remove(node)
    for wait in status.waits where waits[wait.attempt]?.node == node { waits[wait.attempt] = nil }
  }

  /// Forgets the images of all nodes, because a registration lists those that still exist.
  mutating func forgetImages() {
    for number in Array(nodes.keys) { nodes[number]?.images = nil }
  }
}

extension Cluster {
  /// Notes in a view that its attempt waits for an image, its inputs, a prolog or an epilog.
  func addWait(of active: ActiveTask, to view: inout TaskView) {
    guard let (node, cause) = racks[active.rack].waits[active.attempt] else { return }
    if cause == .hook { view.hook = view.state == .assigned ? .prolog : .epilog }
    guard view.state == .assigned else { return }
    view.isFetchingImage = cause == .driver
    view.isFetchingInputs = cause == .inputs
    view.node = state.registry[node].name
  }

  /// Describes a task that waits on its node before its start. `nil`: it doesn't.
  func sentence(ofStarting view: TaskView) -> String? {
    let node = view.node.quoted
    if view.hook != nil { return "Node \(node) runs its prolog." }
    if view.isFetchingImage { return "Node \(node) is fetching the task's image." }
    guard view.isFetchingInputs else { return nil }
    return "Node \(node) is searching for the task's inputs, or fetching them."
  }

  /// Describes a running task on one node.
  func sentence(ofRunning view: TaskView) -> String {
    let node = view.node.quoted
    guard let active = state.active[view.number], let wait = racks[active.rack].waits[active.attempt],
      wait.cause != .inputs
    else { return "The task is running on node \(node)." }
    let program = view.hook?.rawValue ?? "driver"
    return "The command has ended. Its result follows when the \(program) on node \(node) has cleaned up."
  }
}
