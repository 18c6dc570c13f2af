import ReeveModel

/// The files that each node had in its data sets. A record stays until an operator accepts a change or forgets the node.
struct InventoryTable: Equatable, Sendable {
  private var inventories: [String: [NodeNumber: DataSetInventory]] = [:]

  subscript(set: String, node: NodeNumber) -> DataSetInventory? { inventories[set]?[node] }

  var sets: [String] { inventories.keys.sorted() }

  var records: [DataSetRecord] {
    sets.flatMap { set in
      (inventories[set] ?? [:]).sorted { $0.key < $1.key }.map {
        DataSetRecord($0.value, of: set, on: $0.key)
      }
    }
  }

  mutating func apply(_ record: DataSetRecord) {
    inventories[record.set, default: [:]][record.node] =
      record.inventory.entries.isEmpty ? nil : record.inventory
    if inventories[record.set]?.isEmpty == true { inventories[record.set] = nil }
  }

  mutating func forget(_ node: NodeNumber) {
    for set in sets { apply(DataSetRecord(DataSetInventory(), of: set, on: node)) }
  }
}
