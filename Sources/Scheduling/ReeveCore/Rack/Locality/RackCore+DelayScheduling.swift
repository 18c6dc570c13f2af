import ReeveModel

// Places launches near their data.
extension RackCore {
  enum LocalityDecision {
    case placed
    /// The launch waits for a node with its data, and others may pass it.
    case waits
    /// The launch can go to any node: none has its data, or none has free resources.
    case anywhere
  }

  /// Places launches whose data are on a node with free resources, even before earlier launches.
  ///
  /// Otherwise launches with remote data would take these resources, and the next ones would find theirs
  /// taken. All launches must have the priority of the first one. They can pass the first one for at most
  /// twice `localityWait`.
  mutating func placeWhereDataAre(at now: Instant, into effects: inout [RackEffect]) {
    backlog.beginRound()
    guard let first = backlog.next(), first.inputs != .none, !locality.catalogue.isImage(first.inputs) else {
      return
    }
    let isKnown = locality.overtaken?.launch == first.launch
    if isKnown, let until = locality.overtaken?.until, now >= until { return }
    var fullShapes: Set<RackShape> = []
    var next: Backlog.Head? = first
    while let head = next, head.isAsUrgent(as: first) {
      // This check comes first, because `NearNodes` examines every node.
      if head.inputs != .none, !locality.catalogue.isImage(head.inputs), !fullShapes.contains(head.shape) {
        if nodes.bestNode(for: head.shape) == nil {
          fullShapes.insert(head.shape)
        } else if let nearNodes = NearNodes(head.shape, head.inputs, locality.catalogue, nodes),
          let node = nearNodes.bestWithRoom(nodes),
          nearNodes.isNear(node)
        {
          if !isKnown, head.launch != first.launch {
            locality.overtaken = (first.launch, now + settings.localityWait + settings.localityWait)
          }
          send(head, near: node, at: now, into: &effects)
          backlog.returnToPass(head)
        }
      }
      next = backlog.next()
    }
  }

  /// Sends launches to a node that has their data or will have it.
  ///
  /// The deadline is reset, so that other launches with the same inputs can also wait for this node.
  /// A node doesn't become preferred in this way.
  private mutating func send(
    _ head: Backlog.Head,
    near node: Int,
    at now: Instant,
    into effects: inout [RackEffect]
  ) {
    if locality.catalogue.preferredNodes(of: head.inputs) == nil { backlog.delay(head, until: nil) }
    let room = nodes.fits(head.shape, on: node)
    fill(node, room, with: head, because: PlacementReason(.nearData), at: now, into: &effects)
  }

  /// Places the first launch of a shape near its data (delay scheduling).
  ///
  /// If the nodes with most of its input are full, it waits. After that, it goes to the node with the most
  /// input among those with free resources.
  mutating func placeNear(
    _ head: Backlog.Head,
    at now: Instant,
    into effects: inout [RackEffect]
  ) -> LocalityDecision {
    guard settings.locality != .random else { return placeByChance(head, at: now, into: &effects) }
    guard settings.locality == .prefer, nodes.bestNode(for: head.shape) != nil,
      let nearNodes = NearNodes(head.shape, head.inputs, locality.catalogue, nodes)
    else { return .anywhere }
    guard let node = nearNodes.bestWithRoom(nodes) else { return .anywhere }
    // No launch waits for a node with its image, because a pull serves all later launches, too.
    if !nearNodes.isNear(node), !locality.catalogue.isImage(head.inputs) {
      // Computed once, because the estimate grows while no resources become free.
      let dueAt =
        backlog.delay(of: head) ?? now
        + locality.releaseRates.wait(for: nearNodes.nodes, atMost: settings.localityWait, at: now)
      backlog.delay(head, until: dueAt)
      if now < dueAt {
        locality.delayedUntil = min(locality.delayedUntil ?? dueAt, dueAt)
        return .waits
      }
    }
    send(head, near: node, at: now, into: &effects)
    return .placed
  }

  /// A node with free resources that has clearly more of a launch's input than another node. `nil`: none.
  func nodeWithMoreInput(of launch: RackAttempts.Attempt, than other: Int) -> Int? {
    guard settings.locality == .prefer,
      let nearNodes = NearNodes(launch.shape, launch.inputs, locality.catalogue, nodes),
      !nearNodes.isNear(other), let best = nearNodes.bestWithRoom(nodes)
    else { return nil }
    return NearNodes.isNear(nearNodes.bytes[other], mostBytes: nearNodes.bytes[best]) ? nil : best
  }

  /// Places a launch by a hash of its attempt ID, so that runs are reproducible.
  private mutating func placeByChance(
    _ head: Backlog.Head,
    at now: Instant,
    into effects: inout [RackEffect]
  ) -> LocalityDecision {
    let openNodes = nodes.indices.filter { nodes.rooms[$0].isOpen && nodes.fits(head.shape, on: $0) > 0 }
    guard !openNodes.isEmpty, let first = backlog.first(of: head) else { return .anywhere }
    var hash = SeededRandom(attempts[first].name.attempt.rawValue)
    let node = openNodes[Int(hash.next() % UInt64(openNodes.count))]
    fill(node, 1, with: head, because: PlacementReason(.bestFit), at: now, into: &effects)
    return .placed
  }

  /// Selects the nodes that can get a launch in advance: only those with its data.
  func maySendAhead(_ head: Backlog.Head) -> (Int) -> Bool {
    guard head.inputs != .none, settings.locality == .prefer,
      let nearNodes = NearNodes(head.shape, head.inputs, locality.catalogue, nodes)
    else { return { _ in true } }
    return nearNodes.isNear
  }
}

/// Nodes with most of a launch's input.
///
/// Differences of up to 5 % are ignored, because waiting costs more.
struct NearNodes {
  let shape: RackShape
  /// Input bytes by node index.
  let bytes: [Int64]
  let mostBytes: Int64
  let nodes: [Int]

  /// - Returns: `nil` if no suitable node has any of the input.
  init?(_ shape: RackShape, _ inputs: InputsNumber, _ catalogue: DataCatalogue, _ table: NodeTable) {
    guard let bytes = catalogue.bytes(of: inputs, nodes: table.rooms.count) else { return nil }
    self.shape = shape
    self.bytes = bytes
    let capableNodes = table.indices.filter { table.isInService($0) && table.wouldFit(shape, on: $0) }
    let mostLocalBytes = capableNodes.map { bytes[$0] }.max() ?? 0
    guard mostLocalBytes > 0 else { return nil }
    self.mostBytes = mostLocalBytes
    nodes = capableNodes.filter { Self.isNear(bytes[$0], mostBytes: mostLocalBytes) }
  }

  func isNear(_ node: Int) -> Bool { Self.isNear(bytes[node], mostBytes: mostBytes) }

  static func isNear(_ bytes: Int64, mostBytes: Int64) -> Bool { bytes >= mostBytes - mostBytes / 20 }

  /// The node with the most input among those with free resources. Ties are decided by the score.
  func bestWithRoom(_ table: NodeTable) -> Int? {
    var best: (node: Int, bytes: Int64, left: Double)?
    for node in table.indices where table.rooms[node].isOpen && table.fits(shape, on: node) > 0 {
      let leftoverScore = table.rooms[node].score(for: table.needs(of: shape), by: table.rule(for: shape))
      if let best, (best.bytes, -best.left) >= (bytes[node], -leftoverScore) { continue }
      best = (node, bytes[node], leftoverScore)
    }
    return best?.node
  }
}
