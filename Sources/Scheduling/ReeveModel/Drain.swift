/// The state of a drained node, which gets no new tasks.
package struct Drain: Hashable, Sendable {
  /// When tasks that still run on the node are stopped and requeued. `nil`: never.
  package var endsAt: WallTime?
  package var record: DrainRecord
  /// Whether the drain belongs to a maintenance window, and ends with it.
  package var isMaintenance: Bool
  /// The user for whose task a prolog or an epilog has failed. Empty: none.
  package var culprit = ""

  package init(endsAt: WallTime? = nil, record: DrainRecord = DrainRecord(), isMaintenance: Bool = false) {
    self.endsAt = endsAt
    self.record = record
    self.isMaintenance = isMaintenance
  }
}

/// The origin of a drain or a maintenance window.
package struct DrainRecord: Hashable, Sendable {
  package var reason: String
  package var author: String
  package var time: WallTime

  package init(reason: String = "", author: String = "", time: WallTime = .none) {
    self.reason = reason
    self.author = author
    self.time = time
  }

  static func validate(reason: String) throws(Refusal) {
    guard reason.utf8.count <= NodeHealth.problemMax,
      reason.unicodeScalars.allSatisfy({ $0 == " " || $0.isPrintable })
    else {
      let hint = "use one line of at most \(NodeHealth.problemMax) bytes, without control characters"
      throw Refusal(.invalid, field: "reason", "invalid reason \(reason.quoted)", hint: hint)
    }
  }
}

/// A period in which a node runs no tasks. Each machine follows it by its own clock.
package struct MaintenanceWindow: Hashable, Sendable {
  package var period: Range<WallTime>
  package var record: DrainRecord
  /// Whether the leader's clock is past its end. The window is kept, because that clock may be wrong.
  package var isOver = false

  /// The most windows of a node. Each change journals all of them.
  package static let countMax = 16

  package init(period: Range<WallTime>, record: DrainRecord) {
    self.period = period
    self.record = record
  }
}

/// An operator's change of the maintenance windows of nodes.
package enum WindowChange: Hashable, Sendable {
  /// Adds a window, or replaces the one with the same start.
  case plan(start: WallTime, duration: TimeSpan, reason: String)
  /// Removes the windows that include a time. `nil`: all.
  case cancel(at: WallTime?)

  func validate() throws(Refusal) {
    guard case .plan(_, let duration, let reason) = self else { return }
    try DrainRecord.validate(reason: reason)
    if duration < .seconds(1) || duration > Limits.timeLimit {
      let message = "a window of \(Quantity.text(duration)) is out of range"
      throw Refusal(.invalid, field: "duration", message, hint: "use 1s to 3650d")
    }
  }
}

/// Tells a rack whether a node is drained, its maintenance windows, and the users that it refuses.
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
