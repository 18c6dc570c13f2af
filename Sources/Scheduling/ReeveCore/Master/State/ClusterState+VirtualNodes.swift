import ReeveModel

// A cluster has only real nodes or only virtual ones. Otherwise real tasks would complete without having run.
extension ClusterState {
  /// Whether the nodes only simulate their tasks. `nil`: the cluster has no pool, and never had a node.
  ///
  /// The first node decides even after its removal, because jobs and results outlive their nodes.
  private var isVirtual: Bool? { registry.nodes.first?.isVirtual ?? (pools.table.isEmpty ? nil : false) }

  /// The reason to reject a node of the other kind. `nil`: it may join.
  func rejection(ofNode name: String, isVirtual isVirtualNode: Bool) -> Refusal? {
    guard let isVirtual, isVirtual != isVirtualNode else { return nil }
    let (own, other) = isVirtual ? ("virtual", "real") : ("real", "virtual")
    return Refusal(
      .conflict,
      field: "virtual",
      "the \(other) node \(name.quoted) can't join a cluster for \(own) nodes",
      hint: "start a separate cluster for \(other) nodes, with another --data directory"
    )
  }

  /// Rejects pools in a cluster of virtual nodes, because their machines couldn't join.
  func checkPoolsAreAllowed() throws(Refusal) {
    if isVirtual == true {
      throw Refusal(
        .conflict,
        field: "pools",
        "a cluster for virtual nodes can't have pools",
        hint: "start a separate cluster for real nodes, with another --data directory"
      )
    }
  }
}
