import ReeveModel

/// The names of the nodes that are up, meet a task's constraints, and would fit it when empty.
struct SuitableNodes {
  var inService: [String] = []
  /// The nodes in service whose free GPUs don't fit the task. They aren't in `inService`.
  var shortOfGPUs: [String] = []
  /// The largest request for GPUs that fits on one of `shortOfGPUs`, in thousandths.
  var largestGPURequest: Int64 = 0
  var drained: [String] = []
  /// A sentence about the window or the reason of the first drained node, after a space.
  var drainCause = ""
  var interrupted: [String] = []
  var unhealthy: [String] = []

  /// More names would hide the rest of the sentence.
  private static let namesMax = 3

  /// Names the first nodes with their state, such as `Nodes "a" and "b" are drained.` Empty: there are none.
  private static func sentence(_ names: [String], are state: String) -> String {
    var words = names.sorted().prefix(namesMax).map(\.quoted)
    if names.count > namesMax { words.append("\(names.count - namesMax) more") }
    guard let last = words.popLast() else { return "" }
    return words.isEmpty
      ? "Node \(last) is \(state)." : "Nodes \(words.joined(separator: ", ")) and \(last) are \(state)."
  }

  /// Sentences about the nodes that get no tasks, each after a space.
  var outOfService: String {
    Self.join([(drained, "drained"), (interrupted, "interrupted"), (unhealthy, "unhealthy")]) + drainCause
  }

  /// Sentences about all nodes if none has room for the task, each after a space.
  var withoutRoom: String {
    let largest =
      largestGPURequest > 0
      ? " The largest request that fits there is gpu=\(Quantity.text(unitMillis: largestGPURequest))." : ""
    return Self.join([(shortOfGPUs, "short of free GPUs")]) + largest + Self.join([(inService, "busy")])
      + outOfService
  }

  private static func join(_ groups: [(names: [String], state: String)]) -> String {
    groups.filter { !$0.names.isEmpty }.map { " " + sentence($0.names, are: $0.state) }.joined()
  }
}

extension AllocatorView {
  /// The suitable nodes that a maintenance window keeps from a task, by name.
  func nodesClosedByWindows(for view: TaskView) -> [NodeNumber] {
    guard !cluster.state.registry.windows.isEmpty else { return [] }
    return nodesClosedByWindows(for: view, among: suitableNodes(for: view.shape))
  }

  private func nodesClosedByWindows(for view: TaskView, among suitable: SuitableNodes) -> [NodeNumber] {
    let registry = cluster.state.registry
    let nodes = (suitable.inService + suitable.shortOfGPUs).sorted().compactMap { registry.node(named: $0) }
    func closedNodes(within span: TimeSpan) -> [NodeNumber] {
      let end = leadership.machineWall.microseconds + span.microseconds
      return nodes.filter { (registry.windows[$0]?.first?.period.lowerBound.microseconds ?? .max) <= end }
    }
    let need = cluster.state.timeNeed(of: view.number)
    return closedNodes(within: need.span { nodes.count - closedNodes(within: $0).count >= view.nodes })
  }

  /// Finds the suitable nodes. Those that a window keeps from the task don't count as busy.
  func suitableNodes(for view: TaskView) -> SuitableNodes {
    var suitable = suitableNodes(for: view.shape)
    guard !cluster.state.registry.windows.isEmpty else { return suitable }
    let closedNodes = nodesClosedByWindows(for: view, among: suitable)
    let closedNames = Set(closedNodes.map { cluster.state.registry[$0].name })
    suitable.inService.removeAll { closedNames.contains($0) }
    return suitable
  }

  /// Finds the suitable nodes. `only` limits the nodes in service to one rack.
  func suitableNodes(for shape: Shape, only: RackNumber? = nil) -> SuitableNodes {
    var suitable = SuitableNodes()
    let gpuMillis = shape.placement.units[CustomResourceAmount.gpuName]?.millis ?? 0
    for rack in cluster.state.registry.rackList {
      let name = cluster.state.registry[rack].name
      for node in cluster.racks[rack].nodes.values
      where node.state == .up && node.isLargeEnough(for: shape)
        && shape.constraints.areMet(by: node.attributes(in: name))
      {
        if node.health.interruption != nil {
          suitable.interrupted.append(node.name)
        } else if cluster.state.registry.drains[node.number] != nil {
          suitable.drained.append(node.name)
        } else if !node.health.isHealthy {
          suitable.unhealthy.append(node.name)
        } else if cluster.racks[rack].isSynchronized, only ?? rack == rack {
          if gpuMillis > node.largestGPURequest {
            suitable.shortOfGPUs.append(node.name)
            suitable.largestGPURequest = max(suitable.largestGPURequest, node.largestGPURequest)
          } else {
            suitable.inService.append(node.name)
          }
        }
      }
    }
    if let name = suitable.drained.min(), let node = cluster.state.registry.node(named: name),
      let drain = cluster.state.registry.drains[node]
    {
      let reason =
        drain.record.reason.isEmpty ? nil : "The reason for \(name.quoted) is: \(drain.record.reason)."
      suitable.drainCause =
        (drain.isMaintenance ? sentence(aboutWindowOf: node) : reason).map { " " + $0 } ?? ""
    }
    return suitable
  }
}
