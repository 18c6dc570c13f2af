import ReeveModel

/// The owner of some extras. The node is part of it, because a stray has its own.
enum ExtrasOwner: Hashable, Sendable {
  case attempt(AttemptID, node: Int)
  case reservation(ReservationID, node: Int)
}

/// The custom resources, exclusive use and anti-affinity of an attempt or a reservation.
struct OwnedExtras: Sendable {
  var needs: TaskNeeds
  /// The GPU of a fraction.
  var device: Int?
}

// Extras are custom resources, exclusive nodes and anti-affinity. Most attempts have none.
extension NodeTable {
  /// Replaces the extras of an attempt or reservation. `device` is the GPU that the agent chose for a fraction.
  mutating func addExtras(_ needs: TaskNeeds, device: Int? = nil, by owner: ExtrasOwner, on node: Int) {
    removeExtras(owner, on: node)
    guard needs.hasExtras else { return }
    extras[owner] = OwnedExtras(needs: needs, device: rooms[node].addExtras(needs, device: device))
    changed(node, .figures)
  }

  mutating func removeExtras(_ owner: ExtrasOwner, on node: Int) {
    guard !extras.isEmpty, let owned = extras.removeValue(forKey: owner) else { return }
    rooms[node].removeExtras(owned.needs, device: owned.device)
    hasGrown = true
  }

  /// Moves the fraction of an attempt from the predicted GPU to the one that the agent has chosen.
  mutating func confirmSharedGPU(_ grant: SharedGPUGrant, on node: Int) {
    let owner = ExtrasOwner.attempt(grant.attempt, node: node)
    guard let present = extras[owner], present.device != grant.device else { return }
    addExtras(present.needs, device: grant.device, by: owner, on: node)
  }
}
