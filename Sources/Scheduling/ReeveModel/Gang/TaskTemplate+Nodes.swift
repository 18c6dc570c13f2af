extension TaskTemplate {
  package var isGang: Bool { nodes > 1 }

  /// Rejects invalid numbers of nodes and ranks.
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
  }
}
