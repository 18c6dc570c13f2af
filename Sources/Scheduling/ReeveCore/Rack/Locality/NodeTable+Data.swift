import ReeveModel

extension NodeTable {
  /// Stores the figures that a node reports about its data.
  mutating func record(_ figures: DataFigures, of node: Int) {
    rows[node].data = figures
    changed(node, .figures)
  }
}
