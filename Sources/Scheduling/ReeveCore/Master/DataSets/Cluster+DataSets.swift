import ReeveModel

// Agents register the names of their data sets as attributes.
extension Cluster {
  var dataSetNames: Set<String> { Set(racks.rows.flatMap { $0.nodes.values.flatMap { $0.shares } }) }

  /// The shares of some nodes, and those that the machines of pools may have.
  func shareNames(on isCounted: (NodeStatus) -> Bool = { _ in true }) -> Set<String> {
    var names = Set(state.pools.table.records.flatMap { $0.pool.shares })
    for rack in racks.rows {
      for node in rack.nodes.values where isCounted(node) { names.formUnion(node.shares) }
    }
    return names
  }

  /// Finds an input that no job, data set or pool can provide.
  func unknownInput(of spec: JobSpec) -> Refusal? {
    let fileID = state.fileID(ofNew: spec) ?? spec.id
    var known: Set<String>?
    for (i, template) in spec.templates.enumerated() {
      for input in template.inputs where PathPattern.ownPath(of: input) == nil && !DataName.isObject(input) {
        let set = DataName.set(of: input, in: fileID)
        guard !DataName.isUploadSet(set) else { continue }
        let isJob = set == fileID.text || state.head(ofSet: set) != nil
        guard isJob ? input.utf8.contains(UInt8(ascii: "*")) || input.hasSuffix("/") : !spec.mayWaitForNodes
        else { continue }
        let shares = known ?? shareNames()
        known = shares
        guard !shares.contains(set) else { continue }
        let field = "tasks[\(spec.taskTemplates.firstIndex(of: UInt32(i)) ?? 0)].inputs"
        if isJob {
          let problem = "the input \(input.quoted) selects several files, but isn't in a shared directory"
          return Refusal(.invalid, field: field, problem, hint: "name each file of that job")
        }
        var nodes = NodeFeasibility(of: self)
        guard nodes.haveAllReported else { return nil }
        let names = shares.isEmpty ? "" : " (shared directories: \(NodeFeasibility.list(shares.sorted())))"
        return Refusal(
          .invalid,
          field: field,
          "the input \(input.quoted) names neither a job of yours nor a shared directory\(names)",
          hint: "list them with `reeve data`; to wait for \(set.quoted), use --allow-pending"
        )
      }
    }
    return nil
  }

  /// The nodes with the data set of an input.
  ///
  /// `answers` has the holders of the input, and the nodes whose racks have an index of the data set.
  func sharers(of input: DataName, for job: JobNumber, _ answers: [[InputHolder]]) -> Answer {
    var bytes: [NodeNumber: Int64] = [:]
    for holder in answers[1] { bytes[holder.node] = 0 }
    for holder in answers[0] { bytes[holder.node] = holder.bytes }
    let nodes = sharingNodes(of: input.set, bytes: bytes)
    if nodes.isEmpty, state.head(ofSet: input.set) != nil { return .share(.job) }
    return .share(.nodes(nodes, isPinned: state.pinnedVersions[job]?.has(input) == true))
  }

  var sharingNodes: [String: [SharingNode]] {
    Dictionary(
      uniqueKeysWithValues: dataSetNames.union(state.inventories.sets).map { ($0, sharingNodes(of: $0)) }
    )
  }

  /// The nodes that have a data set, or an inventory of it, ordered by name.
  private func sharingNodes(of set: String, bytes: [NodeNumber: Int64] = [:]) -> [SharingNode] {
    var nodes: [SharingNode] = []
    for (i, entry) in state.registry.nodes.enumerated() where !entry.isForgotten {
      let number = NodeNumber(UInt32(i) + 1)
      let reported = racks[entry.rack].nodes[number]
      let inventory = state.inventories[set, number]
      guard inventory != nil || reported?.shares.contains(set) == true else { continue }
      var node = SharingNode(
        reported ?? NodeStatus(number: number, name: entry.name, state: .unknown, total: .zero),
        rack: state.registry[entry.rack].name
      )
      if node.state == .unknown, entry.isLostForGood { node.state = .lost }
      node.bytes = bytes[number]
      node.inventory = inventory
      nodes.append(node)
    }
    return nodes.sorted { $0.name < $1.name }
  }

  /// The record that removes the inventory of a node.
  /// - Throws: a refusal if the node doesn't have the data set, or can't scan it now.
  func acceptance(of set: String, on name: String) throws(Refusal) -> DataSetRecord {
    guard let number = state.registry.node(named: name),
      let node = sharingNodes(of: set).first(where: { $0.name == name })
    else {
      throw Refusal(
        .notFound,
        field: "node",
        "shared directory \(set.quoted) not found on node \(name.quoted)",
        hint: "list its nodes with `reeve data \(set)`"
      )
    }
    guard node.state == .up else {
      throw Refusal(
        .conflict,
        field: "node",
        "node \(name.quoted) is \(node.state.rawValue)",
        hint: "if it is gone for good, run `reeve nodes forget \(name)`"
      )
    }
    return DataSetRecord(DataSetInventory(), of: set, on: number)
  }
}

extension MachinePool {
  /// The data sets that the pool's machines may have.
  fileprivate var shares: [String] {
    let words = agentArguments.flatMap { $0.split(separator: "=") }
    return zip(words, words.dropFirst()).filter { $0.0 == "--share" }.map { String($0.1) }
      + attributes.filter { $0.name == SharedFile.attribute }.map { $0.value }
  }
}
