import ReeveModel

/// Racks that couldn't preempt attempts for a shape. They aren't asked again for a while.
struct FailedPreemptions: Sendable {
  private var ends: [FailedPreemption: Instant] = [:]

  private struct FailedPreemption: Hashable, Sendable {
    var rack: RackNumber
    var shape: ShapeNumber
  }

  mutating func note(_ rack: RackNumber, _ shape: ShapeNumber, until end: Instant, at now: Instant) {
    ends = ends.filter { $0.value > now }
    ends[FailedPreemption(rack: rack, shape: shape)] = end
  }

  func mayBeAsked(_ rack: RackNumber, for shape: ShapeNumber, at now: Instant) -> Bool {
    ends[FailedPreemption(rack: rack, shape: shape)].map { $0 <= now } ?? true
  }
}
