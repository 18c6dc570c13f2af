extension TaskTemplate {
  package var isGang: Bool { nodes > 1 }

  /// Rejects invalid numbers of nodes and ranks, and settings that gangs can't have.
  func validateNodes(at path: String) throws(Refusal) {
    guard (1...Limits.gangNodes).contains(nodes) else {
      let hint = "use 1 to \(Limits.gangNodes)"
      throw Refusal(.invalid, field: "\(path).nodes", "number of nodes \(nodes) is out of range", hint: hint)
    }
    if let ranksPerNode, !(1...Limits.ranksPerNode).contains(ranksPerNode) {
      throw Refusal(
        .invalid,
        field: "\(path).perNode",
        "number of ranks per node \(ranksPerNode) is out of range",
        hint: "use 1 to \(Limits.ranksPerNode)"
      )
    }
    guard isGang, let (key, problem, hint) = gangConflict else { return }
    throw Refusal(.invalid, field: "\(path).\(key)", "a task on \(nodes) nodes can't \(problem)", hint: hint)
  }

  private var gangConflict: (key: String, problem: String, hint: String)? {
    if memoryMax != nil {
      return ("memory.max", "have a memory maximum", "request all the memory that each node needs")
    }
    if placement.rackAntiAffinity != nil {
      return ("apartBy", "be kept apart by rack", "keep it apart by node")
    }
    if onNodeLoss == .wait { return ("onNodeLoss", "wait for a lost node", "use \"requeue\" or \"fail\"") }
    if container?.network == ContainerNetwork.none {
      return ("network", "run without a network", "use the network \"host\"")
    }
    if container?.driver == "kubernetes" {
      return ("driver", "use the driver \"kubernetes\"", "use a driver that runs containers on the node")
    }
    return nil
  }
}
