import ReeveModel

// Offers of one slice on several nodes. They are accepted or rescinded as a whole.
extension MasterCore {
  /// Rescinds the offers for gangs of which a node has left the service or its rack.
  mutating func rescindIncompleteOffers(into effects: inout [MasterEffect]) {
    rescindFromNodes(allocator.incompleteOffers(cluster), into: &effects)
  }

  /// Gives the task of an accept the nodes of its slice, and refuses tasks that want another number.
  func applyNodes(of rows: [OfferTable.OutstandingOffer], to spec: inout JobSpec) throws(Refusal) {
    let slice = cluster.shapes[(rows.first { !$0.members.isEmpty } ?? rows[0]).shape]
    guard slice.nodes == 1 || rows.count == 1 && spec.count == 1 else {
      throw Refusal(
        .invalid,
        field: rows.count > 1 ? "offers" : "tasks",
        "an offer of \(slice.nodes) nodes is for exactly one task",
        hint: "accept it alone, with one task"
      )
    }
    for index in spec.templates.indices {
      guard slice.nodes > 1 || spec.templates[index].isGang else { continue }
      let shape = spec.templates[index].shape
      guard shape.nodes == 1 || shape.nodes == slice.nodes && (slice.sameRack || !shape.sameRack) else {
        let task = spec.taskTemplates.firstIndex(of: UInt32(index)) ?? 0
        throw Refusal(
          .invalid,
          field: "tasks[\(task)].nodes",
          "task \(spec.taskNames[task].quoted) needs \(shape.nodesText), but its slice has \(slice.nodesText)",
          hint: "put the nodes into the demand, so that its offers have them"
        )
      }
      spec.templates[index].takeNodes(of: slice)
      try spec.templates[index].validate(at: "tasks[0]")
    }
  }

  /// Starts the task of an accepted offer on its nodes.
  mutating func assignGang(
    _ task: TaskNumber,
    in offer: OfferTable.OutstandingOffer,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    for node in offer.members {
      let rack = cluster.nodes.rows[node].rack
      let charge = NodeCharge(
        owner: .batch(cluster.racks[rack].nextBatch),
        shape: offer.shape,
        count: 1,
        node: node
      )
      cluster.nodes.charge(charge, cluster.shapes.needs(of: offer.shape), to: rack)
    }
    assignGang(task, to: cluster.nodeNumbers(of: offer), at: now, into: &effects)
  }
}

extension TaskTemplate {
  /// Lets a task on one node span all nodes of a slice.
  mutating func takeNodes(of slice: Shape) {
    guard slice.nodes > 1, nodes == 1 || nodes == slice.nodes else { return }
    nodes = slice.nodes
    sameRack = slice.sameRack
  }
}
