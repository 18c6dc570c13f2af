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

  package func status(_ node: Int) -> NodeStatus {
    let row = rows[node]
    var status = NodeStatus(
      number: row.number,
      name: row.name,
      state: row.state,
      total: rooms[node].total,
      free: row.state == .lost ? .zero : rooms[node].free.orZero,
      running: row.running - min(row.running, ahead(on: node) ?? 0),
      address: row.address,
      attributes: constraints.attributes(of: node),
      health: row.health,
      doubt: row.state == .lost ? row.lostBecause : row.doubt,
      units: claims.units(of: node),
      unitsFree: row.state == .lost ? [] : claims.unitsFree(on: node)
    )
    status.data = row.data
    status.awaitingDriver = row.state == .lost ? [] : row.awaitingDriver
    status.use = row.state == .lost ? nil : row.use
    return status
  }
}
