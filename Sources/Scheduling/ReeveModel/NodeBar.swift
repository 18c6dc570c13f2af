/// Keeps the tasks of one user off a node for a while. Other users aren't affected.
///
/// Meanwhile the node has the attribute `refuses=USER`, and the user's tasks have the constraint `refuses!=USER`.
package struct NodeBar: Hashable, Sendable {
  package enum Cause: UInt32, Sendable, CaseIterable {
    /// The node can't start the user's tasks, for example because the user has no account there.
    case refusal
    case prolog
    case epilog
    /// The user's tasks have failed there, and not elsewhere.
    case failures
  }

  package enum Phase: UInt32, Sendable, CaseIterable {
    case active
    /// The node gets the user's tasks again. A further bar lasts longer.
    case expired
    case forgotten
  }

  package var node: NodeNumber
  package var user: String
  package var cause: Cause
  /// The last job whose prolog has failed there. Number 0: none.
  package var job = JobNumber(0)
  package var reason: String
  package var duration = TimeSpan.zero
  package var phase = Phase.active

  package static let attribute = "refuses"

  package init(node: NodeNumber, user: String, cause: Cause, reason: String) {
    self.node = node
    self.user = user
    self.cause = cause
    self.reason = reason
  }

  package static func constraint(for user: String) -> AttributeConstraint {
    AttributeConstraint(attribute, in: [user], isNegated: true)
  }
}

/// A failed prolog or epilog that the master hasn't answered yet.
package struct HookFailure: Hashable, Sendable {
  package var hook: TaskHook
  /// Number 0: unknown.
  package var task: TaskNumber
  /// The owner of the task. Empty: unknown, because the program has failed under an earlier agent.
  package var user: String

  package init(_ hook: TaskHook, task: TaskNumber = TaskNumber(0), user: String = "") {
    self.hook = hook
    self.task = task
    self.user = user
  }
}
