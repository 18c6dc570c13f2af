import ReeveModel

/// The nodes or racks that wait for the location of a file.
///
/// Only the latest requests are kept, in two generations. Agents repeat a request while they need the file.
struct PendingDataLookups<Asker: Equatable & Sendable>: Sendable {
  private var recent: [DataName: [Asker]] = [:]
  private var older: [DataName: [Asker]] = [:]

  private static var generationSize: Int { 5 * Limits.dataNames }

  mutating func add(_ asker: Asker, for name: DataName) {
    var askers = takeAskers(of: name)
    if !askers.contains(asker) { askers.append(asker) }
    if recent.count >= Self.generationSize {
      older = recent
      recent = [:]
    }
    recent[name] = askers
  }

  mutating func takeAskers(of name: DataName) -> [Asker] {
    guard !recent.isEmpty || !older.isEmpty else { return [] }
    return recent.removeValue(forKey: name) ?? older.removeValue(forKey: name) ?? []
  }
}
