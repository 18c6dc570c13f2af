/// An attempt, as shown to users.
package struct AttemptView: Hashable, Sendable {
  package var attempt: AttemptID
  /// Empty: not started yet.
  package var node: String
  package var rack: String
  package var placement: PlacementReason
  package var started: WallTime
  /// `.none`: still running, or unknown.
  package var ended: WallTime
  package var reason: FailureReason
  /// The exit code, or the negated signal number.
  package var status: Int32
  package var isOver: Bool
  /// When the assignment to the rack became durable. `.none`: too long ago to be known.
  package var assigned = WallTime.none
  /// `nil`: the attempt has no driver, or its node hasn't reported it.
  package var image: ImageUse?

  package init(
    attempt: AttemptID,
    node: String,
    rack: String,
    placement: PlacementReason = .unknown,
    started: WallTime = .none,
    ended: WallTime = .none,
    reason: FailureReason = .none,
    status: Int32 = 0,
    isOver: Bool
  ) {
    self.attempt = attempt
    self.node = node
    self.rack = rack
    self.placement = placement
    self.started = started
    self.ended = ended
    self.reason = reason
    self.status = status
    self.isOver = isOver
  }

  package init(_ earlierAttempt: PastAttempt, node: String, rack: String) {
    self.init(
      attempt: earlierAttempt.attempt,
      node: node,
      rack: rack,
      placement: earlierAttempt.placement,
      started: earlierAttempt.started,
      ended: earlierAttempt.ended,
      reason: earlierAttempt.reason,
      status: earlierAttempt.status,
      isOver: true
    )
    image = earlierAttempt.image
  }
}
