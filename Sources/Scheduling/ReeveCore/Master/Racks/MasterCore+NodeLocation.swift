import ReeveModel

// Lookups of a node's rack and rack scheduler.
extension MasterCore {
  /// Answers lookups whose rack has a rack scheduler again, or whose time is up.
  ///
  /// Without this wait, agents would ask again at growing intervals and connect late.
  mutating func answerPendingNodeLookups(at now: Now, into effects: inout [MasterEffect]) {
    for dueLookup in membership.takeDueLookups(in: cluster.racks, at: now.boot) {
      locate(
        dueLookup.node,
        rack: dueLookup.label,
        credential: dueLookup.credential,
        isVirtual: dueLookup.isVirtual,
        for: dueLookup.request,
        mayWait: false,
        at: now,
        into: &effects
      )
    }
  }

  /// Answers which rack scheduler owns a node. With `mayWait`, the answer can wait until the rack has one.
  mutating func locate(
    _ name: String,
    rack label: String?,
    credential: UInt64,
    isVirtual: Bool,
    for request: RequestNumber,
    mayWait: Bool = true,
    at now: Now,
    into effects: inout [MasterEffect]
  ) {
    if let refusal = cluster.state.credentials.rejection(ofNode: name, credential: credential)
      ?? rejection(ofStopping: name) ?? cluster.state.rejection(ofNode: name, isVirtual: isVirtual)
    {
      return effects.append(.located(request, .failure(refusal)))
    }
    let registeredNode = cluster.state.registry.node(named: name)
    let keepsRack = registeredNode.map { cluster.state.registry[$0].isKept } ?? false
    let targetRack = keepsRack ? usualRack(of: registeredNode) : label ?? usualRack(of: registeredNode)
    if isToBeReassigned(targetRack, at: now) { assignToStandby(targetRack, at: now, into: &effects) }
    let servedRack = cluster.state.registry.rack(named: targetRack)
    guard let rack = servedRack, cluster.racks[rack].session != nil else {
      if mayWait, let rack = servedRack {
        let until = now.boot + settings.placeWait
        membership.add(
          PendingNodeLookup(
            request: request,
            node: name,
            label: label,
            credential: credential,
            isVirtual: isVirtual,
            rack: rack,
            until: until
          )
        )
      } else {
        effects.append(.located(request, .failure(unserved(targetRack))))
      }
      return
    }
    if let refusal = registeredNode.flatMap({ moveConflict($0, to: rack) }) {
      return effects.append(.located(request, .failure(refusal)))
    }
    let node = registeredNode ?? cluster.state.registry.nextNode
    if let registeredNode, cluster.state.registry[registeredNode].rack != rack {
      move(registeredNode, to: rack, into: &effects)
    } else if registeredNode.map({ cluster.state.registry[$0].isLostForGood }) ?? true {
      // From now on the lost node is expected again. Its rack can start tasks there before the master hears
      // that it is up.
      let placed = RegisteredNode(number: node, name: name, isVirtual: isVirtual)
      commit(.nodePlaced(placed, rack), into: &effects)
      // The rack then reports the node as lost if its agent dies before it connects.
      cluster.racks.announceArrival(of: placed, on: rack)
      if !cluster.state.service(of: node).isUnrestricted { sendService(of: node) }
    }
    membership.noteLocated(node, isPinned: label != nil || keepsRack)
    let location = NodeLocation(
      node: node,
      rack: rack,
      address: cluster.racks[rack].address,
      generation: cluster.state.registry.generation(of: node),
      alternatives: cluster.racks.alternatives(for: rack)
    )
    effects.append(.located(request, .success(location)))
  }

  /// The rack for a node that names none: its last rack, or the one with the fewest nodes.
  private func usualRack(of registeredNode: NodeNumber?) -> String {
    if let registeredNode { return cluster.state.registry[cluster.state.registry[registeredNode].rack].name }
    let populations = cluster.state.registry.populations
    let servedRacks = cluster.state.registry.rackList.filter { cluster.racks[$0].session != nil }
    guard let rack = servedRacks.min(by: { populations[$0.index - 1] < populations[$1.index - 1] }) else {
      return cluster.state.registry.racks.first?.name ?? Self.unnamedRack
    }
    let isFull = populations[rack.index - 1] >= settings.rackSize
    return isFull ? unnamedRackToCome ?? cluster.state.registry[rack].name : cluster.state.registry[rack].name
  }

  /// The name of a further rack for nodes that name none. `nil`: no standby could take it, and racks grow
  /// beyond their size.
  private var unnamedRackToCome: String? {
    guard !cluster.racks.standbys.isEmpty, mayMakeRack else { return nil }
    return (2...settings.racksMax + 1).lazy.map { "\(Self.unnamedRack)-\($0)" }
      .first { [state = cluster.state] in state.registry.rack(named: $0) == nil }
  }

  /// The name of the first rack for nodes that name none.
  private static let unnamedRack = "main"

  /// Whether a standby should take a rack: the rack is new, or its rack scheduler has been away for too long.
  func isToBeReassigned(_ name: String, at now: Now) -> Bool {
    guard let rack = cluster.state.registry.rack(named: name) else { return mayMakeRack }
    return cluster.racks[rack].disconnectedSince.map { now.boot - $0 >= settings.rackLostAfter } ?? false
  }

  var mayMakeRack: Bool { cluster.state.registry.racks.count < settings.racksMax }
  var tooManyRacks: String { "the cluster has reached its limit of \(settings.racksMax) racks" }

  func unserved(_ name: String) -> Refusal {
    let (message, hint) =
      if cluster.state.registry.rack(named: name) != nil {
        ("rack \(name.quoted) has no rack scheduler", "start one with `reeve rack`")
      } else if mayMakeRack {
        ("no rack scheduler is available for the new rack \(name.quoted)", "start one with `reeve rack`")
      } else {
        ("rack \(name.quoted) not found, and \(tooManyRacks)", "join an existing rack with --rack")
      }
    return Refusal(.unavailable, field: "rack", message, hint: hint)
  }
}
