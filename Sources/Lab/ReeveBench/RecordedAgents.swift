import OrderedCollections
import ReeveModel
import ReeveReplication
import ReeveSimulation

/// The virtual agents for recorded nodes. An agent has only equal nodes, so each kind needs a process.
struct RecordedAgents {
  private(set) var arguments: [[String]] = []
  /// The names that the agents give the nodes, in the order of the nodes.
  private(set) var nodeNames: [String]

  init(for nodes: [NodeBlueprint]) {
    nodeNames = nodes.map { _ in "" }
    let kinds = nodes.dealt(toRacks: 1)
    for (kind, indices) in OrderedDictionary(grouping: nodes.indices, by: { kinds[$0] }) {
      let name = "recorded-\(arguments.count)"
      var words = [
        "--virtual", "\(indices.count)", "--name", name, "--seed", "\(arguments.count + 1)",
        "--cpus", "\(Double(kind.resources.cpuMillis) / 1_000)", "--memory", "\(kind.resources.memory)B",
      ]
      for unit in kind.units { words += ["--resource", "\(unit.name)=\(unit.count)"] }
      for attribute in kind.attributes { words += ["--attribute", "\(attribute.name)=\(attribute.value)"] }
      for (offset, index) in indices.enumerated() {
        words += ["--rack", "rack-\(nodes[index].rack)"]
        nodeNames[index] = "\(name)-\((offset + 1).padded(to: 4))"
      }
      arguments.append(words)
    }
  }
}

extension [NodeBlueprint] {
  /// Gives the nodes to the racks in turn, so that each rack has all kinds.
  func dealt(toRacks racks: Int) -> [NodeBlueprint] {
    var nodes = self
    for i in indices { nodes[i].rack = i % racks }
    return nodes
  }
}
