import ReeveModel

/// Checks whether tasks could start if the cluster were idle. It keeps its results for one query.
struct StartFeasibility {
  private let allocation: AllocatorView
  private let scaler: ScalerCore
  private let racks: [RackNumber]
  private let now: Now
  private var results: [Shape: Bool] = [:]
  private lazy var awaitingMaintenance = allocation.requestsAwaitingMaintenance
  /// The work so far. Most shapes suit one of the first nodes.
  private(set) var examinedNodeCount = 0

  init(_ allocation: AllocatorView, scaler: ScalerCore, at now: Now) {
    self.allocation = allocation
    self.scaler = scaler
    self.now = now
    racks = allocation.cluster.state.registry.rackList.filter { allocation.cluster.racks[$0].isSynchronized }
  }

  mutating func canStart(_ shape: Shape) -> Bool {
    if let result = results[shape] { return result }
    let result = hasNodes(for: shape) || hasPool(for: shape)
    results[shape] = result
    return result
  }

  /// Also considers maintenance windows.
  mutating func canStart(_ shape: Shape, needing time: TimeNeed) -> Bool {
    guard canStart(shape) else { return false }
    guard !awaitingMaintenance.isEmpty, let number = allocation.cluster.shapes.existingNumber(shape) else {
      return true
    }
    return awaitingMaintenance[number]?.contains(time) != true
  }

  private mutating func hasNodes(for shape: Shape) -> Bool {
    var count = 0
    for rack in racks {
      if shape.sameRack { count = 0 }
      let name = allocation.cluster.state.registry[rack].name
      for node in allocation.cluster.racks[rack].nodes.values {
        examinedNodeCount += 1
        guard node.isLargeEnough(for: shape), isInService(node),
          shape.constraints.areMet(by: node.attributes(in: name))
        else { continue }
        count += 1
        if count == shape.nodes { return true }
      }
    }
    return false
  }

  private func isInService(_ node: NodeStatus) -> Bool {
    node.state == .up && node.health.isHealthy && allocation.cluster.state.registry.drains[node.number] == nil
  }

  private func hasPool(for shape: Shape) -> Bool {
    shape.isGang ? allocation.hasPool(forGang: shape) : !scaler.sentences(for: shape, at: now).isEmpty
  }
}
