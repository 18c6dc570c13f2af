import HeapModule
package import ReeveModel

/// Simulates independent outages of virtual nodes.
///
/// The length of each uptime depends only on the seed, the node and the number of its earlier outages.
package struct Outages: Sendable {
  private let rule: Rule
  /// The random generators of the nodes, by index.
  private var randomByNode: [SeededRandom]
  private var isDown: [Bool]
  /// The next change of each node.
  private var changes = Heap<Change>()

  package struct Rule: Hashable, Sendable {
    /// The mean uptime. Uptimes are distributed exponentially.
    package var meanUpTime: TimeSpan
    /// The length of each outage.
    package var repairTime: TimeSpan

    package init(meanUpTime: TimeSpan, repairTime: TimeSpan) {
      self.meanUpTime = meanUpTime
      self.repairTime = repairTime
    }
  }

  private struct Change: Comparable, Sendable {
    let due: Instant
    let index: Int

    static func < (a: Change, b: Change) -> Bool { (a.due, a.index) < (b.due, b.index) }
  }

  /// Creates a simulation in which all nodes are up.
  package init(_ rule: Rule, nodes: Int, seed: UInt64 = 1, at now: Instant) {
    self.rule = rule
    var seeds = SeededRandom(seed)
    randomByNode = (0..<nodes).map { _ in SeededRandom(seeds.next()) }
    isDown = randomByNode.map { _ in false }
    for index in randomByNode.indices { scheduleChange(index, after: now) }
  }

  package func isDown(_ index: Int) -> Bool { isDown[index] }

  /// The time of the next change.
  package var nextDeadline: Instant? { changes.min?.due }

  /// Changes the state of the next node that is due.
  /// - Returns: its index. `nil`: none is due.
  package mutating func takeNext(at now: Instant) -> Int? {
    guard let next = changes.min, next.due <= now else { return nil }
    changes.removeMin()
    isDown[next.index].toggle()
    // Plan from now, not from the due time. If this process was suspended, its virtual nodes were, too.
    scheduleChange(next.index, after: now)
    return next.index
  }

  private mutating func scheduleChange(_ index: Int, after now: Instant) {
    let span =
      isDown[index]
      ? rule.repairTime : RunTimes.exponential(mean: rule.meanUpTime).draw(&randomByNode[index])
    changes.insert(Change(due: now + span, index: index))
  }
}
