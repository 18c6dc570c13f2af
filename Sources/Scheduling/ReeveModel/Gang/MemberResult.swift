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
    (started, ended, reason, status, usage) = (end.started, end.ended, end.reason, end.status, end.usage)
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
    (self.attempt, self.node, self.rack, self.isOver) = (attempt, node, rack, isOver)
    (started, ended, usage) = (result.started, result.ended, result.usage)
    (reason, status) = (result.reason, result.status)
  }
}
