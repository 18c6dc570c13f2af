import ReeveModel

// Gangs, which need all of their machines at the same time.
extension ScalerCore {
  /// Marks nodes as used while further machines start for a gang that can use them.
  func markingAwaited(_ nodes: [ObservedNode], for demands: [MachineDemand]) -> [ObservedNode] {
    let shapes = demands.map(\.shape).filter { shape in
      shape.nodes > 1 && table.pools(thatCanRun: shape).contains { expectedCount(of: $0.name) > 0 }
    }
    guard !shapes.isEmpty else { return nodes }
    return nodes.map { node in
      var marked = node
      marked.wasUsed = node.wasUsed || shapes.contains(where: node.canRun)
      return marked
    }
  }

  /// The sentence about a limit that forbids some of the machines that a gang lacks. `nil`: none does.
  func limitSentence(of pool: MachinePool, forGang shape: Shape) -> String? {
    guard shape.nodes > 1 else { return nil }
    let presentCount = nodes.values.count {
      $0.takesTasks && $0.canRun(shape) && (!shape.sameRack || $0.rack == pool.rack)
    }
    let missingCount = shape.nodes - presentCount
    let start = "Pool \(pool.name.quoted) can't add \(Self.words(machines: missingCount)), because"
    if table.countedSize(of: pool) + missingCount > pool.machinesMax {
      return "\(start) its maximum is \(pool.machinesMax)."
    }
    guard table.countedSize + missingCount > table.limit.machines else { return nil }
    return "\(start) the cluster's limit is \(table.limit.machines). Change it with `reeve pools limit`."
  }
}

extension MachinePool {
  /// The rack that all machines join. `nil`: the master chooses one for each.
  var rack: String? {
    let words = agentArguments.flatMap { $0.split(separator: "=", maxSplits: 1) }
    return zip(words, words.dropFirst()).first { $0.0 == "--rack" }.map { String($0.1) }
  }

  /// Whether new machines could run a task, or members of it.
  func canSupply(_ shape: Shape) -> Bool {
    canRun(shape) && (shape.nodes == 1 || !shape.sameRack || rack != nil)
  }
}
