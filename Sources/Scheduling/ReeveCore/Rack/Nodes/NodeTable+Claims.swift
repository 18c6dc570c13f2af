import ReeveModel

/// The owner of a claim. The node is part of it, because a stray has a claim of its own.
enum Claimant: Hashable, Sendable {
  case attempt(AttemptID, node: Int)
  case hold(ReservationID, node: Int)
}

/// The custom resources, exclusive use and anti-affinity of an attempt or a reservation.
struct NodeClaim: Sendable {
  var needs: TaskNeeds
  /// The GPU of a fraction.
  var device: Int?
}

// Claims on custom resources, exclusive nodes and anti-affinity. Most attempts have none.
extension NodeTable {
  /// Replaces the claim of an attempt or reservation. `device` is the GPU that the agent chose for a fraction.
  mutating func claim(_ needs: TaskNeeds, device: Int? = nil, by claimant: Claimant, on node: Int) {
    unclaim(claimant, on: node)
    guard needs.hasClaims else { return }
    claims[claimant] = NodeClaim(needs: needs, device: rooms[node].claim(needs, device: device))
    changed(node, .figures)
  }

  mutating func unclaim(_ claimant: Claimant, on node: Int) {
    guard !claims.isEmpty, let claim = claims.removeValue(forKey: claimant) else { return }
    rooms[node].unclaim(claim.needs, device: claim.device)
    hasGrown = true
  }

  /// Moves the fraction of an attempt from the predicted GPU to the one that the agent has chosen.
  mutating func confirmSharedGPU(_ grant: SharedGPUGrant, on node: Int) {
    let claimant = Claimant.attempt(grant.attempt, node: node)
    guard let existingClaim = claims[claimant], existingClaim.device != grant.device else { return }
    claim(existingClaim.needs, device: grant.device, by: claimant, on: node)
  }
}
