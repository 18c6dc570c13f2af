/// The end of a gang's member, as kept with the result of its task.
package struct MemberResult: Hashable, Sendable {
  package var node: NodeNumber
  package var started = WallTime.none
  /// `.none`: the member was lost or returned.
  package var ended = WallTime.none
  package var reason = FailureReason.none
  /// The exit code, or the negated signal number.
  package var status: Int32 = 0
  package var usage = TaskEnd.Usage()

  package init(node: NodeNumber) { self.node = node }

  package init(_ end: TaskEnd) {
    node = end.node
    started = end.started
    ended = end.ended
    reason = end.reason
    status = end.status
    usage = end.usage
  }
}

/// The member of a gang, as shown to users.
package struct MemberView: Hashable, Sendable {
  package var attempt: AttemptID
  package var node: String
  package var rack: String
  /// `.none`: not started.
  package var started: WallTime
  /// `.none`: still running, or unknown.
  package var ended: WallTime
  package var reason: FailureReason
  /// The exit code, or the negated signal number.
  package var status: Int32
  package var usage: TaskEnd.Usage
  package var isOver: Bool
  /// `nil`: not running, or not reported yet.
  package var live: LiveUse?

  package init(_ result: MemberResult, attempt: AttemptID, node: String, rack: String, isOver: Bool) {
    self.attempt = attempt
    self.node = node
    self.rack = rack
    self.isOver = isOver
    started = result.started
    ended = result.ended
    usage = result.usage
    reason = result.reason
    status = result.status
  }
}
