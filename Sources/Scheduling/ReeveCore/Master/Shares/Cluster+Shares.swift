import ReeveModel

// The master knows only the names of shares, which agents register as attributes.
extension Cluster {
  var shareNames: Set<String> { Set(racks.rows.flatMap { $0.nodes.values.flatMap { $0.shares } }) }

  /// Finds an input that no job, share or pool can provide.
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
        let shares = known ?? shareNames.union(state.pools.table.records.flatMap { $0.pool.shares })
        known = shares
        guard !shares.contains(set) else { continue }
        let field = "tasks[\(spec.taskTemplates.firstIndex(of: UInt32(i)) ?? 0)].inputs"
        if isJob {
          let problem = "the input \(input.quoted) selects several files, but isn't in a shared directory"
          return Refusal(.invalid, field: field, problem, hint: "name each file of that job")
        }
        var nodes = NodeFeasibility(of: self)
        guard nodes.haveAllReported else { return nil }
        let names = shares.isEmpty ? "" : " (known shares: \(NodeFeasibility.list(shares.sorted())))"
        return Refusal(
          .invalid,
          field: field,
          "the input \(input.quoted) names neither a job of yours nor a shared directory\(names)",
          hint: "list the shares with `reeve data`; to wait for \(set.quoted), use --allow-pending"
        )
      }
    }
    return nil
  }

  /// The nodes with the share of an input.
  ///
  /// `answers` has the holders of the input, and the nodes whose racks have an index of the share.
  func sharers(of input: DataName, for job: JobNumber, _ answers: [[InputHolder]]) -> Answer {
    var bytes: [NodeNumber: Int64] = [:]
    for holder in answers[1] { bytes[holder.node] = 0 }
    for holder in answers[0] { bytes[holder.node] = holder.bytes }
    var nodes: [SharingNode] = []
    for (rack, row) in zip(state.registry.racks, racks.rows) {
      for status in row.nodes.values where status.shares.contains(input.set) {
        nodes.append(SharingNode(status, rack: rack.name))
        nodes[nodes.count - 1].bytes = bytes[status.number]
      }
    }
    if nodes.isEmpty, state.head(ofSet: input.set) != nil { return .share(.job) }
    // A node whose attributes this leader has never seen may have the share, too.
    for (i, node) in state.registry.nodes.enumerated() where !node.isForgotten {
      var status = NodeStatus(
        number: NodeNumber(UInt32(i) + 1),
        name: node.name,
        state: .unknown,
        total: .zero
      )
      let reported = racks[node.rack].nodes[status.number] ?? status
      guard reported.state == .unknown || reported.state == .lost && reported.total.cpuMillis == 0 else {
        continue
      }
      status.state = node.isLostForGood ? .lost : reported.state
      nodes.append(SharingNode(status, rack: ""))
    }
    return .share(
      .nodes(nodes.sorted { $0.name < $1.name }, isPinned: state.pinnedVersions[job]?.has(input) == true)
    )
  }
}

extension MachinePool {
  /// The shares that the pool's machines may have.
  fileprivate var shares: [String] {
    let words = agentArguments.flatMap { $0.split(separator: "=") }
    return zip(words, words.dropFirst()).filter { $0.0 == "--share" }.map { String($0.1) }
      + attributes.filter { $0.name == SharedFile.attribute }.map { $0.value }
  }
}
