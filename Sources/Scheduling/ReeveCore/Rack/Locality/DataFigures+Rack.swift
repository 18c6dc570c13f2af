import ReeveModel

// The rack counts placements, and the node counts everything else.
extension DataFigures {
  mutating func update(_ reported: DataFigures) {
    let own = (placements, localPlacements)
    self = reported
    (placements, localPlacements) = own
  }

  mutating func addPlacement(isLocal: Bool) {
    placements += 1
    if isLocal { localPlacements += 1 }
  }
}

extension NodeTable {
  /// Stores the figures that a node reports about its data. The rack's own counts stay.
  mutating func note(_ figures: DataFigures, of node: Int) {
    rows[node].data.update(figures)
    changed(node, .figures)
  }

  mutating func notePlacement(on node: Int, isLocal: Bool) { rows[node].data.addPlacement(isLocal: isLocal) }
}
