package import ReeveModel

/// Keeps the nodes of a gang that a rack has returned, until its last member has ended.
///
/// Otherwise later tasks would take them before the gang is back in the queue, and break its planned start.
package enum ReturnedGangRule: StandingRule {
  /// A member that has ended.
  package typealias Member = (node: Int, needs: TaskNeeds)

  package static func claims(in cluster: ClaimInputs) -> [Claim] {
    cluster.returnedMembers.map { member in
      var claim = Claim(by: Self.self, on: member.node, for: member.needs)
      claim.start = .distantPast
      return claim
    }
  }

  package static func explain(_: ClaimConflict) -> (code: Explanation.ReasonCode, sentence: String)? { nil }
}
