import ReeveModel

// Tells the schedule about changes, and the core about the rounds that are due.
extension Allocator {
  /// Notes a change that may let a task start. A round sees its own assignments, so these don't count.
  mutating func noteChange() { if round.phase == .ended { schedule.noteChange() } }

  /// Notes that the drain or the windows of a node have changed.
  mutating func noteChange(of node: NodeNumber, _ cluster: Cluster) {
    guard let index = cluster.nodes.index(of: node, in: cluster.state.registry[node].rack) else { return }
    changedNodes[index] = true
  }

  /// Counts the deadlines that have passed since the last turn as a change.
  mutating func beginTurn(at now: Instant, otherDeadlines: [Instant?]) {
    nextRound = nil
    schedule.expireTimer(at: now)
    let deadlines = otherDeadlines + [failedPreemptions.nextDeadline]
    if deadlines.contains(where: { $0 ?? .distantFuture <= now }) { noteChange() }
  }

  mutating func endTurn(at now: Instant) { nextRound = schedule.nextRound(after: now) }

  func isShortRoundDue(at now: Instant) -> Bool { schedule.isShortRoundDue(at: now) }

  func dueSlice(at now: Instant) -> AllocationRound.Kind? { schedule.dueSlice(at: now) }

  mutating func scheduleRound(at time: Instant) {
    if round.now < time { schedule.setTimer(at: time) }
  }

  /// Whether all changes have had their rounds.
  var isSettled: Bool { gangs.pause.deadline == nil && nextRound == nil }

  /// The next time at which a round is needed without an event.
  var nextDeadline: Instant? {
    if let pauseEnd = gangs.pause.deadline { return pauseEnd }
    return [nextRound, schedule.timer, failedPreemptions.nextDeadline].compactMap(\.self).min()
  }
}
