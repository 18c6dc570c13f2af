import ReeveModel

extension NodeTable {
  package func violations() -> [String] {
    var violations: [String] = []
    for node in indices {
      let row = rows[node]
      let isOpen = isForAll(node)
      if rooms[node].isOpen != isOpen { violations.append("node \(row.number): open is \(!isOpen)") }
      if row.isConnected, row.state != .up && row.state != .suspect {
        violations.append("node \(row.number) is connected and \(row.state)")
      }
      if row.running < 0 { violations.append("node \(row.number) runs \(row.running)") }
      if indexOf[row.number] != node { violations.append("node \(row.number) is not found") }
    }
    return violations
  }
}
