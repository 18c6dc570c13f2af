package import ReeveModel

/// Keeps the nodes that a framework was offered for a gang, until it answers.
///
/// Other offers name only a rack, or have a reservation there. They count like launches on their way.
package enum OfferRule: StandingRule {
  package struct Offer: Sendable {
    let owner: RequestKey
    let needs: TaskNeeds
    let nodes: [Int]

    package init(to owner: RequestKey, of needs: TaskNeeds, on nodes: [Int]) {
      self.owner = owner
      self.needs = needs
      self.nodes = nodes
    }
  }

  package static func claims(in cluster: ClaimInputs) -> [Claim] { cluster.offeredGangs.flatMap(claims) }

  static func claims(for offer: Offer) -> [Claim] {
    offer.nodes.map { node in
      var claim = Claim(by: Self.self, on: node, for: offer.needs)
      claim.owner = offer.owner
      claim.start = .distantPast
      return claim
    }
  }

  package static func explain(_ conflict: ClaimConflict) -> (code: Explanation.ReasonCode, sentence: String)?
  {
    (.offered, "Node \(conflict.node) is offered to \(conflict.owner), which hasn't answered yet.")
  }
}
