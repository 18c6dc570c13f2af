package import ReeveModel

// Describes nodes for the master.
extension NodeTable {
  /// The status of a node, which then counts as reported.
  package mutating func takeStatus(_ node: Int) -> NodeStatus {
    rows[node].statusChange = .none
    var status = status(node)
    if rows[node].images.isNew {
      rows[node].images.isNew = false
      status.images = rows[node].images.all
    }
    return status
  }

  /// The offers of the nodes that have changed since the last call, or of all nodes.
  mutating func takeOffers(ofAll isComplete: Bool) -> [NodeOffer] {
    var offers: [NodeOffer] = []
    for node in indices where isComplete || rows[node].offerChange != .none {
      offers.append(
        NodeOffer(
          node: rows[node].number,
          availability: availability(of: node),
          free: rooms[node].free,
          occupants: rooms[node].occupants,
          extras: rooms[node].extras,
          profile: isComplete || rows[node].offerChange == .state ? profile(of: node) : nil
        )
      )
      rows[node].offerChange = .none
    }
    return offers
  }

  private func profile(of node: Int) -> NodeProfile {
    NodeProfile(
      name: rows[node].name,
      total: rooms[node].total,
      units: rows[node].units.map { CustomResourceAmount($0.name, $0.count) },
      attributes: constraints.attributes(of: node)
    )
  }

  private func availability(of node: Int) -> NodeOffer.Availability {
    guard rows[node].state == .up || rows[node].state == .suspect else { return .absent }
    guard isInService(node) else { return .outOfService }
    guard takesLaunches(node) else { return .paused }
    return rows[node].preemptors > 0 ? .preempting : rows[node].trust == .onTrial ? .onTrial : .open
  }

  package func status(_ node: Int) -> NodeStatus {
    let row = rows[node]
    var status = NodeStatus(
      number: row.number,
      name: row.name,
      state: row.state,
      total: rooms[node].total,
      free: row.state == .lost ? .zero : rooms[node].free.orZero,
      running: row.running - min(row.running, launchesAhead(on: node) ?? 0),
      address: row.address,
      attributes: constraints.attributes(of: node),
      health: row.health,
      trialReason: row.state == .lost ? row.loss.reason : row.trialReason,
      units: row.units,
      unitsFree: row.state == .lost
        ? [] : row.units.map { CustomResourceAmount($0.name, rooms[node].idleUnits(of: $0.name)) }
    )
    if row.state == .lost {
      status.silentSince = row.loss.silentSince
    } else {
      status.gpuRemainders = rooms[node].extras.sharedGPUs.map { max(0, 1_000 - $0.usedMillis) }
    }
    status.total.disk = row.diskBytes
    status.data = row.data
    status.version = row.version
    status.incarnation = row.incarnation
    if row.welcomed != .none, row.welcomed < row.obeyed { status.foreignGeneration = row.obeyed }
    status.writes = row.writes
    status.failedTasks = row.failedTasks
    status.waits = row.state == .lost ? [] : row.waits
    status.usage = row.state == .lost ? nil : row.usage
    return status
  }
}
