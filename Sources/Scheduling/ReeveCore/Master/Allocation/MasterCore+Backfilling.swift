import ReeveModel

// Reservations for the head of the queue, so that later tasks never delay it (EASY backfilling).
extension MasterCore {
  /// Whether the head of the queue needs a reservation to start at all.
  ///
  /// A reservation blocks a node and costs a message. It isn't needed if all tasks have the same shape, or if
  /// the next end frees enough resources.
  mutating func needsReservation(_ first: StarvationTable.Name, at now: Instant) -> Bool {
    guard cluster.state.policy.backfills, allocator.starvation.isMixed else { return false }
    guard !allocator.starvation.isStalled(first.shape, at: now), let contention = allocator.starvation[first],
      now < contention.since + settings.gatherAfter
    else { return true }
    return !cluster.freesSoon(first.shape, at: now)
  }

  /// Keeps the rest of a role's limit for the head of the queue, which doesn't fit into it yet.
  /// - Returns: whether the tasks behind it have to wait.
  mutating func keepsLimit(for shape: ShapeNumber, _ round: AllocationRound) -> Bool {
    let role = cluster.state.frameworks.role(of: .batch)
    guard cluster.state.policy.backfills, round.queueHead == nil,
      role.allows(.zero, and: cluster.shapes.amounts(of: shape)), cluster.mayFitSomewhere(shape)
    else { return false }
    allocator.starvation.limited = shape
    return true
  }
}
