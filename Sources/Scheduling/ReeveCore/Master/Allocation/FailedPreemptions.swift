import ReeveModel

/// Preemptions that weren't possible. They aren't tried again at once, because each try examines all nodes.
struct FailedPreemptions: Sendable {
  private var refusals: [RefusedShape: Instant] = [:]
  private var searches: [FailedSearch: (nodesVersion: UInt64, retryAt: Instant)] = [:]

  private struct RefusedShape: Hashable, Sendable {
    /// `nil`: all racks.
    var rack: RackNumber?
    var shape: ShapeNumber
  }

  private struct FailedSearch: Hashable, Sendable {
    var shape: ShapeNumber
    var priority: Int32
  }

  /// The shortest time between two searches for the same tasks.
  private static let searchInterval = TimeSpan.milliseconds(100)
  /// A search among many nodes pauses longer, so that it takes only a few percent of the time.
  private static let pausePerNode = TimeSpan.milliseconds(1)
  /// The time in which a rack scheduler usually restarts, or a standby takes over.
  private static let reconnectionTime = TimeSpan.seconds(5)

  /// Notes that a rack couldn't preempt attempts for a shape.
  mutating func noteRefusal(by rack: RackNumber, _ shape: ShapeNumber, until end: Instant) {
    refusals[RefusedShape(rack: rack, shape: shape)] = end
  }

  /// Notes that a rack's session has ended during a preemption. No rack is asked for the shape for a while.
  ///
  /// The first victims still end, so further ones would lose their work for nothing.
  mutating func noteInterruption(of shape: ShapeNumber, at now: Instant) {
    refusals[RefusedShape(rack: nil, shape: shape)] = now + Self.reconnectionTime
  }

  func mayBeAsked(_ rack: RackNumber, for shape: ShapeNumber) -> Bool {
    refusals.isEmpty || [rack, nil].allSatisfy { refusals[RefusedShape(rack: $0, shape: shape)] == nil }
  }

  /// Notes that no node could free enough for a task, at a version of `OfferedNodes`.
  mutating func noteFailedSearch(
    for shape: ShapeNumber,
    priority: Int32,
    among nodeCount: Int,
    nodesVersion: UInt64,
    at now: Instant
  ) {
    let pause = max(Self.searchInterval, .microseconds(Int64(nodeCount) * Self.pausePerNode.microseconds))
    searches[FailedSearch(shape: shape, priority: priority)] = (nodesVersion, now + pause)
  }

  /// The earliest time for the next search. `nil`: nothing has changed since the last one failed.
  func nextSearch(for shape: ShapeNumber, priority: Int32, nodesVersion: UInt64, at now: Instant) -> Instant?
  {
    guard let failed = searches[FailedSearch(shape: shape, priority: priority)] else { return now }
    return failed.nodesVersion == nodesVersion ? nil : failed.retryAt
  }

  /// Ends the refusals that are over, and forgets the failed searches if any has ended or no task is blocked.
  mutating func expire(at now: Instant, isAnyBlocked: Bool) {
    guard nextDeadline.map({ $0 <= now }) ?? false || !isAnyBlocked && !searches.isEmpty else { return }
    refusals = refusals.filter { $0.value > now }
    searches = [:]
  }

  mutating func keep(only shapes: Set<ShapeNumber>) {
    refusals = refusals.filter { shapes.contains($0.key.shape) }
    searches = searches.filter { shapes.contains($0.key.shape) }
  }

  var nextDeadline: Instant? { refusals.values.min() }
}
