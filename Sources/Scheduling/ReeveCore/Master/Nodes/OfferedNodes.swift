import ReeveModel

/// The nodes of all racks as last offered, less the tasks that the master has promised since.
///
/// The master predicts the node that a rack will choose, and charges launches in transit and open offers to
/// it. A node keeps its index. A node that moves to another rack gets a second one.
struct OfferedNodes: Sendable {
  /// The resources of each node after its charges.
  var rooms = CapacityIndex()
  var rows: [OfferedNode] = []
  /// By rack number, less one.
  var racks: [OfferingRack] = []
  /// The resources of all nodes in service.
  private(set) var total = ResourceSet.zero
  /// Grows with each offer, each start and each change of the nodes in service.
  var version: UInt64 = 0
  /// Grows when a node is added, or changes its size or its lasting attributes.
  private(set) var profileVersion: UInt64 = 0
  private(set) var changes = SuitabilityCache.Changes()
  /// The nodes that may take a task which they didn't take at the last `takeFreedNodes`.
  var freedNodes = NodeBitset()

  struct OfferedNode: Sendable {
    let rack: RackNumber
    /// The last offer, without a profile.
    var offer: NodeOffer
    var attributes = NodeAttributes(node: "", rack: "")
    var total = ResourceSet.zero
    /// Whether the node is in service, and its rack takes tasks.
    var isInService = false
    /// Grows with each change of the node's free resources.
    var revision: UInt64 = 0
  }

  struct OfferingRack: Sendable {
    var nodes: [Int] = []
    var indexOf: [NodeNumber: Int] = [:]
    var charges: [NodeCharge] = []
    /// Nodes whose room doesn't match their offer and charges.
    var staleNodes: [Int] = []
    var takesTasks = false
  }

  /// The indices of a rack's nodes.
  func nodes(of rack: RackNumber) -> [Int] { rack.index <= racks.count ? racks[rack.index - 1].nodes : [] }

  func index(of node: NodeNumber, in rack: RackNumber) -> Int? {
    rack.index <= racks.count ? racks[rack.index - 1].indexOf[node] : nil
  }

  /// Forgets the offers and charges of a rack, because a new session reports all of its nodes again.
  mutating func forget(_ rack: RackNumber) {
    guard rack.index <= racks.count else { return }
    racks[rack.index - 1].charges = []
    for node in nodes(of: rack) {
      rows[node].offer.availability = .absent
      updateService(of: node)
    }
  }

  /// Stores the changed nodes of an offer. They take effect with the next `applyCharges`.
  mutating func store(_ offers: [NodeOffer], of rack: RackNumber, named name: String) {
    while racks.count < rack.index { racks.append(OfferingRack()) }
    version += 1
    for offer in offers {
      let node = racks[rack.index - 1].indexOf[offer.node] ?? add(offer, to: rack)
      rows[node].offer = offer
      if let profile = offer.profile { store(profile, of: node, inRackNamed: name) }
      updateService(of: node)
    }
  }

  private mutating func add(_ offer: NodeOffer, to rack: RackNumber) -> Int {
    racks[rack.index - 1].indexOf[offer.node] = rows.count
    racks[rack.index - 1].nodes.append(rows.count)
    rows.append(OfferedNode(rack: rack, offer: offer))
    rooms.append(NodeCapacity(number: offer.node, total: .zero))
    return rows.count - 1
  }

  private mutating func store(_ profile: NodeProfile, of node: Int, inRackNamed rack: String) {
    rows[node].offer.profile = nil
    let attributes = NodeAttributes(node: profile.name, rack: rack, reported: profile.attributes)
    let amounts = ResourceSet(profile.total, profile.units)
    guard attributes != rows[node].attributes || amounts != rows[node].total else { return }
    let lasting = [attributes, rows[node].attributes].map {
      $0.reported.filter { $0.name != NodeLifetime.attribute }
    }
    if amounts != rows[node].total || lasting[0] != lasting[1] { profileVersion += 1 }
    if rows[node].isInService { total += amounts - rows[node].total }
    rows[node].attributes = attributes
    rows[node].total = amounts
    rooms[node].resize(to: profile.total, units: profile.units)
    rows[node].revision += 1
    changes.add(node)
    freedNodes[node] = true
  }

  mutating func takeFreedNodes() -> NodeBitset {
    defer { freedNodes = NodeBitset() }
    return freedNodes
  }

  /// Opens or closes all nodes of a rack.
  mutating func setTakesTasks(_ takesTasks: Bool, of rack: RackNumber) {
    guard rack.index <= racks.count, racks[rack.index - 1].takesTasks != takesTasks else { return }
    racks[rack.index - 1].takesTasks = takesTasks
    version += 1
    for node in nodes(of: rack) { updateService(of: node) }
  }

  private mutating func updateService(of node: Int) {
    let rack = rows[node].rack.index - 1
    racks[rack].staleNodes.append(node)
    let isInService = racks[rack].takesTasks && rows[node].offer.availability.isInService
    guard isInService != rows[node].isInService else { return }
    rows[node].isInService = isInService
    if isInService { total += rows[node].total } else { total -= rows[node].total }
    changes.add(node)
  }

  /// Whether tasks can wait for the node, or preempt others there.
  @inline(__always) func isDependable(_ node: Int) -> Bool {
    rows[node].isInService
      && (rows[node].offer.availability == .open || rows[node].offer.availability == .preempting)
  }

  /// Limits a number of tasks for a node. A node on trial takes one.
  @inline(__always) func limit(_ count: Int, on node: Int) -> Int {
    !rooms[node].isOpen ? 0 : rows[node].offer.availability == .onTrial ? min(count, 1) : count
  }
}

// Sums for users.
extension OfferedNodes {
  /// The free resources of a rack's nodes that take tasks, as last offered.
  func free(in rack: RackNumber) -> Resources {
    nodes(of: rack).reduce(into: Resources.zero) { sum, node in
      let offer = rows[node].offer
      if offer.availability.isInService, offer.availability != .paused { sum += offer.free.orZero }
    }
  }

  /// Whether a task would fit on any node that is up or suspect, if that were empty.
  func hasNode(largeEnoughFor shape: Shape) -> Bool {
    let needs = TaskNeeds(shape.resources, shape.placement)
    return rows.indices.contains {
      rows[$0].offer.availability != .absent && rooms[$0].isLargeEnough(for: needs)
        && shape.constraints.areMet(by: rows[$0].attributes)
    }
  }

  /// The total resources of each node that is up or suspect.
  var sizes: some Sequence<Resources> {
    rows.lazy.filter { $0.offer.availability != .absent }.map { $0.total.standard }
  }
}
