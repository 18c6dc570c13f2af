/// Tells a rack whether a node is drained, its maintenance windows, and the users that it refuses.
///
/// These are states, which each change repeats. Only `excusedTask` is a command that acts once.
package struct ServiceChange: Hashable, Sendable {
  package var node: NodeNumber
  package var isDrained: Bool
  /// Sorted by start.
  package var windows: [Range<WallTime>]
  /// Sorted.
  package var barredUsers: [String] = []
  /// The node returns to service, if the failure of this task has taken it out.
  package var excusedTask: TaskNumber?

  package init(node: NodeNumber, isDrained: Bool, windows: [Range<WallTime>] = []) {
    self.node = node
    self.isDrained = isDrained
    self.windows = windows
  }

  /// Whether the node takes the tasks of all users, now and later.
  package var isUnrestricted: Bool { !isDrained && windows.isEmpty && barredUsers.isEmpty }
}
