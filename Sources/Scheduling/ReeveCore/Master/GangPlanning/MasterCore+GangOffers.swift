import ReeveModel

// Offers of one slice on several nodes. They are accepted or rescinded as a whole.
extension MasterCore {
  mutating func offerGang(
    on nodes: [Int],
    for key: UInt32,
    in search: inout NodeSearch,
    at now: Instant,
    into effects: inout [MasterEffect]
  ) {
    let (name, charges) = (search.request.name, allocator.offers.newChargeNumber())
    for node in nodes { _ = charge(1, to: node, for: .slices(charges), in: &search) }
    allocator.plan.addOffers(1, on: nodes)
    frameworks[name.framework].offer(1, of: key, name.shape, cluster.shapes.amounts(of: name.shape))
    let row = OfferTable.OutstandingOffer(
      framework: name.framework,
      key: key,
      shape: name.shape,
      resources: cluster.shapes.resources(of: name.shape),
      count: 1,
      rack: cluster.nodes.rows[nodes[0]].rack,
      node: cluster.nodes.rooms[nodes[0]].number,
      members: nodes,
      charges: charges,
      createdAt: now
    )
    var offer = makeOffer(row)
    offer.nodes = nodes.map { cluster.nodes.rows[$0].attributes.node }
    if let session = frameworks[name.framework].session { effects.append(.offered(session, [offer])) }
  }

  /// The racks on which an offer has resources.
  func racks(of offer: OfferTable.OutstandingOffer) -> [RackNumber] {
    offer.members.isEmpty ? [offer.rack] : Set(offer.members.map { cluster.nodes.rows[$0].rack }).sorted()
  }

  /// Rescinds the offers for gangs of which a node has left the service or its rack.
  mutating func rescindIncompleteOffers(into effects: inout [MasterEffect]) {
    guard allocator.plan.hasOffers else { return }
    let ids = allocator.offers.all { offer in
      offer.members.contains {
        !cluster.nodes.rows[$0].isInService || !cluster.nodes.takesMembers($0, in: cluster.state.registry)
      }
    }
    rescind(ids, for: .nodeLost, into: &effects)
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
    assignGang(task, to: offer.members.map { cluster.nodes.rooms[$0].number }, at: now, into: &effects)
  }
}

extension TaskTemplate {
  /// Lets a task on one node span all nodes of a slice.
  mutating func takeNodes(of slice: Shape) {
    guard slice.nodes > 1, nodes == 1 || nodes == slice.nodes else { return }
    (nodes, sameRack) = (slice.nodes, slice.sameRack)
  }
}
