package import ReeveModel

/// Counts successes and failures to detect *black holes*.
///
/// A black hole is a node on which every task fails at once. Its resources are always free, so it would
/// consume a whole queue.
///
/// A node is at fault if different tasks fail there in a row within a short time, and similar tasks rarely
/// fail elsewhere. A job that fails on all nodes says nothing against any of them.
package struct FailureTracker: Sendable {
  /// Identifies launches of one job and template. 0: failures can't be compared.
  package typealias Kind = UInt32

  private struct RecentFailure: Sendable {
    let task: TaskNumber
    let kind: Kind
    let time: Instant
  }

  private struct OutcomeCounts: Sendable {
    var successes = 0
    var failures = 0

    /// Whether at least a quarter of the attempts fail.
    ///
    /// At that rate, five failures in a row happen by chance about once in a thousand.
    var failsOften: Bool { failures > 0 && 4 * failures >= successes + failures }

    static func - (a: OutcomeCounts, b: OutcomeCounts) -> OutcomeCounts {
      OutcomeCounts(successes: a.successes - b.successes, failures: a.failures - b.failures)
    }
  }

  private struct NodeFailures: Sendable {
    /// The latest failures in a row, at most one per task.
    var streak: [RecentFailure] = []
    /// Attempts that had ended on other nodes when the streak began.
    var othersBefore = OutcomeCounts()
    var outcomes = OutcomeCounts()
    /// Results on this node of the kinds that have recently failed on any node.
    var kinds: [Kind: OutcomeCounts] = [:]
  }

  private struct KindRecord: Sendable {
    var totalOutcomes = OutcomeCounts()
    var failedAt: Instant
  }

  private var nodes: [NodeFailures] = []
  private var totalOutcomes = OutcomeCounts()
  /// Results of the kinds that have recently failed. Without failures it is empty, and successes need no
  /// lookup.
  private var kinds: [Kind: KindRecord] = [:]
  /// Number of kinds above which old ones are removed.
  private var kindsMax = 64

  /// Number of failures in a row after which a node is excluded.
  package static let streakMax = 5
  /// Age at which a failure no longer belongs to a streak.
  package static let streakWithin = TimeSpan.seconds(60)
  /// Time without failures after which a kind is removed.
  private static let kindsKept = TimeSpan.seconds(600)

  package init() {}

  /// Records a success, which ends the node's streak.
  ///
  /// A launch from before the streak doesn't end it, because it says nothing about the node's present state.
  /// - Returns: `false` if the streak continues.
  package mutating func succeeded(_ kind: Kind, on node: Int, sent: Instant) -> Bool {
    grow(to: node)
    totalOutcomes.successes += 1
    nodes[node].outcomes.successes += 1
    if !kinds.isEmpty, kinds[kind] != nil {
      kinds[kind]?.totalOutcomes.successes += 1
      nodes[node].kinds[kind, default: OutcomeCounts()].successes += 1
    }
    if let first = nodes[node].streak.first, sent < first.time { return false }
    nodes[node].streak.removeAll(keepingCapacity: true)
    return true
  }

  package mutating func failed(_ task: TaskNumber, _ kind: Kind, on node: Int, at now: Instant) {
    grow(to: node)
    if kinds.count > kindsMax { forgetKinds(before: now - Self.kindsKept) }
    totalOutcomes.failures += 1
    nodes[node].outcomes.failures += 1
    kinds[kind, default: KindRecord(failedAt: now)].totalOutcomes.failures += 1
    kinds[kind]?.failedAt = now
    nodes[node].kinds[kind, default: OutcomeCounts()].failures += 1
    nodes[node].streak.removeAll { $0.time < now - Self.streakWithin || $0.task == task }
    if nodes[node].streak.isEmpty { nodes[node].othersBefore = totalOutcomes - nodes[node].outcomes }
    if nodes[node].streak.count == Self.streakMax { nodes[node].streak.removeFirst() }
    nodes[node].streak.append(RecentFailure(task: task, kind: kind, time: now))
  }

  /// Number of recent failures in a row on a node.
  package func streak(on node: Int) -> Int { node < nodes.count ? nodes[node].streak.count : 0 }

  /// The tasks of a node's streak, oldest first.
  func failedTasks(on node: Int) -> [TaskNumber] { node < nodes.count ? nodes[node].streak.map(\.task) : [] }

  /// Number of failures in the streak for which the node is at fault.
  package func blamedFailureCount(against node: Int) -> Int {
    guard node < nodes.count, !(totalOutcomes - nodes[node].outcomes - nodes[node].othersBefore).failsOften
    else { return 0 }
    return nodes[node].streak.count { isEvidence($0, against: node) }
  }

  /// Whether the node is at fault for its last failure.
  package func isLastFailureEvidence(against node: Int) -> Bool {
    guard node < nodes.count, let last = nodes[node].streak.last else { return false }
    return isEvidence(last, against: node)
  }

  private func isEvidence(_ failure: RecentFailure, against node: Int) -> Bool {
    guard failure.kind != 0, let kindRecord = kinds[failure.kind] else { return false }
    return !(kindRecord.totalOutcomes - nodes[node].kinds[failure.kind, default: OutcomeCounts()]).failsOften
  }

  /// Clears the streak of a node.
  package mutating func forget(_ node: Int) {
    if node < nodes.count { nodes[node].streak.removeAll() }
  }

  private mutating func grow(to node: Int) {
    while nodes.count <= node { nodes.append(NodeFailures()) }
  }

  private mutating func forgetKinds(before time: Instant) {
    let expiredKinds = kinds.filter { $0.value.failedAt < time }.keys
    for kind in expiredKinds {
      kinds[kind] = nil
      for node in nodes.indices { nodes[node].kinds[kind] = nil }
    }
    kindsMax = max(64, 2 * kinds.count)
  }
}
