package import ReeveModel

/// Nodes that wait for the location of a file. They repeat the request while they need it.
package struct PendingDataLookups: Sendable {
  private var nodes: [DataName: [Int]] = [:]
  private var askedAt: [DataName: Instant] = [:]
  /// Age at which a request is dropped. Agents repeat it every 2 s while they need the file.
  private static let lifeTime = TimeSpan.seconds(10)
  /// Number of requested files from which old requests are dropped.
  private static let pruneThreshold = 256

  package init() {}

  package mutating func add(_ node: Int, for name: DataName, at now: Instant) {
    if askedAt.count >= Self.pruneThreshold { dropOld(at: now) }
    askedAt[name] = now
    if nodes[name]?.contains(node) != true { nodes[name, default: []].append(node) }
  }

  private mutating func dropOld(at now: Instant) {
    for (name, time) in askedAt where time + Self.lifeTime < now { _ = takeWaitingNodes(name) }
  }

  package mutating func takeWaitingNodes(_ name: DataName) -> [Int] {
    guard !nodes.isEmpty else { return [] }
    askedAt[name] = nil
    return nodes.removeValue(forKey: name) ?? []
  }

  package mutating func forget(_ node: Int) {
    for name in nodes.filter({ $0.value.contains(node) }).keys { nodes[name]?.removeAll { $0 == node } }
  }
}
