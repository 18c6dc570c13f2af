import OrderedCollections
import ReeveModel

/// Forwards data lookups between racks, and passes each answer on to the racks that asked.
struct DataLookupRouter: Sendable {
  private var askingRacks = OrderedDictionary<DataName, [RackNumber]>()
  /// Lookups beyond this number replace the oldest. Racks repeat a lookup until it is answered.
  private static let questionsMax = 10_000

  mutating func ask(_ name: DataName, for rack: RackNumber) {
    if askingRacks.count >= Self.questionsMax { askingRacks.removeFirst() }
    if askingRacks[name]?.contains(rack) != true { askingRacks[name, default: []].append(rack) }
  }

  mutating func answer(_ name: DataName) -> [RackNumber] { askingRacks.removeValue(forKey: name) ?? [] }
}
