package import ReeveModel

/// Keeps a node for each blocked task that a later one is about to pass, so that it doesn't starve (backfilling).
package enum PassedTaskRule: ClaimRule {
  /// A node for which a task can wait.
  package struct Option: Sendable {
    let node: Int
    let expectedWait: TimeSpan
    /// The share of the node that the task lacks now.
    let shortage: Double
    /// The time at which an attempt in its way counts as endless. `nil`: never.
    var endlessFrom: Instant?
    /// Whether the task already has a claim there.
    package var isClaimed = false
    /// Whether several tasks wait, and this one would only replace one of a user who has no more than its own.
    package var levelsNoShare = false

    package init(node: Int, expectedWait: TimeSpan, shortage: Double = 0) {
      self.node = node
      self.expectedWait = expectedWait
      self.shortage = shortage
    }

    /// A claim only moves to a node that promises less than half the wait.
    fileprivate var order: (Int, Double, Int, Double) {
      (levelsNoShare ? 1 : 0, expectedWait.seconds * (isClaimed ? 1 : 2), isClaimed ? 0 : 1, shortage)
    }
  }

  /// Chooses the nodes for up to `count` equal tasks.
  package static func claims(for count: Int, of task: Applicant, among options: [Option]) -> [Claim] {
    options.sorted { $0.order < $1.order }.prefix(count).map { Claim(by: Self.self, on: $0.node, for: task) }
  }

  package static func explain(_ conflict: ClaimConflict) -> (code: Explanation.ReasonCode, sentence: String)?
  {
    let fact =
      "Node \(conflict.node) is reserved for \(conflict.owner), which comes first and needs \(conflict.ownerNeeds)."
    let advice = conflict.mayBackfill ? " With a short enough time limit, this task could start first." : ""
    return (.reserved, fact + advice)
  }
}
