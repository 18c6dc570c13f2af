import OrderedCollections
import ReeveModel

/// Forwards data lookups between racks, and passes each answer on to the racks that asked.
struct DataLookupRouter: Sendable {
  private var askers = OrderedDictionary<DataName, [RackNumber]>()
  /// Lookups beyond this number replace the oldest. Racks repeat a lookup until it is answered.
  private static let questionsMax = 10_000

  mutating func ask(_ name: DataName, for rack: RackNumber) {
    if askers.count >= Self.questionsMax { askers.removeFirst() }
    if askers[name]?.contains(rack) != true { askers[name, default: []].append(rack) }
  }

  mutating func answer(_ name: DataName) -> [RackNumber] { askers.removeValue(forKey: name) ?? [] }
}
