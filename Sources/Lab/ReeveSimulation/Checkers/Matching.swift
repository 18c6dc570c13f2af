import ReeveCore
import ReeveModel

/// Checks that attempts start only on nodes that meet their constraints, by the node's last registration.
struct Matching: Checker {
  static let invariant = "an attempt begins on a node that meets its task's constraints"

  /// The attributes of each agent's node. The rack is empty, because no constraint in the simulation refers
  /// to it.
  private var nodes: [Int: NodeAttributes] = [:]

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    switch event {
    case .stated(let agent, let registration):
      nodes[agent] = NodeAttributes(node: registration.name, rack: "", reported: registration.attributes)
    case .spawned(let agent, let spawn, _, _, _):
      guard let constraints = ledger.task(spawn.task)?.template.nodeConstraints, let node = nodes[agent],
        !constraints.areMet(by: node)
      else { break }
      return ["\(spawn.attempt) with \(constraints.map(\.text)) on \(node.node), which has \(node.reported)"]
    default: break
    }
    return []
  }
}
