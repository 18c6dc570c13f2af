import ReeveModel

/// The gangs that are about to start or end. A new leader forgets them.
struct GangTransitions: Sendable {
  /// The attempts that were told to stop for a gang, and the gangs that racks preempt.
  ///
  /// The journal has them as running until they end.
  var victims: [TaskNumber: (attempt: AttemptID, preemptor: RequestKey)] = [:]
  /// The gangs that had a plan, and whose members haven't all started yet.
  var launched: [TaskAttempt] = []
  var pause = GangEndPause()
}
