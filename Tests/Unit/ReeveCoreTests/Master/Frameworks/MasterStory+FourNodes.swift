import ReeveCore
import ReeveModel
import ReeveTestSupport

// Nodes 1 and 2 are in rack `r1`, nodes 3 and 4 in `r2`. Each has four cores, and node 4 also has GPUs and ports.
extension MasterStory {
  /// Starts with the framework `f` on session 11.
  static func withFourNodes() -> MasterStory {
    var master = MasterStory()
    for rack in 1...2 { master.connect("r\(rack)", on: SessionNumber(UInt64(rack))) }
    for node in 1...4 { _ = master.place("n\(node)", rack: "r\((node + 1) / 2)") }
    for node: NodeNumber in [1, 2, 3, 4] { master.reportNode(node) }
    master.subscribe("f", on: 11)
    return master
  }

  static func session(of node: NodeNumber) -> SessionNumber { node.rawValue <= 2 ? 1 : 2 }

  mutating func reportNode(_ node: NodeNumber, freeCores: Int = 4, health: NodeHealth = .healthy) {
    let name = "n\(node.rawValue)"
    let total = Resources.cores(4, memory: 16)
    let units = node == 4 ? [CustomResourceAmount("gpu", 2), CustomResourceAmount("port", 10)] : []
    let status = NodeStatus(
      number: node,
      name: name,
      state: .up,
      total: total,
      address: "\(name):1",
      attributes: [TaskTemplate.Variable(name: "zone", value: name)],
      health: health,
      units: units
    )
    let offer = NodeOffer(
      node: node,
      free: .cores(freeCores, memory: 16),
      profile: NodeProfile(name: name, total: total, units: units)
    )
    report(on: Self.session(of: node)) {
      $0.nodes = [status]
      $0.offer = RackOffer(nodes: [offer])
    }
  }

  var rackCommands: [RackCommands] {
    commands.compactMap { if case .order(_, let commands) = $0 { commands } else { nil } }
  }

  /// Grants the first reservation of the last turn. Without a suggestion, the rack chooses node 1.
  mutating func grantReservation() -> FrameworkOffer? {
    guard let request = rackCommands.flatMap(\.reservations).first else { return nil }
    let grant = GrantedReservation(id: request.id, node: request.suggestedNode ?? 1)
    report(on: Self.session(of: grant.node)) { $0.grantedReservations = [grant] }
    return offered(on: 11).first
  }

  /// Runs one task of `f` on each whole node. They are called `r1-0`, `r1-1`, `r2-0` and `r2-1`.
  mutating func fillNodes(starting: [Int] = [1, 2, 3, 4]) {
    demand(4, of: .cores(4), on: 11)
    for offer in offered(on: 11) { accept([offer.id], 2, of: "f", cores: 4, named: offer.rack, on: 11) }
    for task in starting { startOnOwnNode(task) }
    for node: NodeNumber in [1, 2, 3, 4] { reportNode(node, freeCores: 0) }
  }

  mutating func startOnOwnNode(_ task: Int) {
    let start = start(task, on: NodeNumber(UInt32(task)))
    report(on: Self.session(of: start.node)) { $0.started = [start] }
  }
}
