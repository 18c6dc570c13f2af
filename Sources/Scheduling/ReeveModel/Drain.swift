/// The state of a drained node, which gets no new tasks.
package struct Drain: Hashable, Sendable {
  /// When tasks that still run on the node are stopped and requeued. `nil`: never.
  package var endsAt: WallTime?
  package var record: DrainRecord
  /// Whether the drain belongs to a maintenance window, and ends with it.
  package var isMaintenance: Bool
  /// The user for whose task a prolog or an epilog has failed. Empty: none.
  package var blamedUser = ""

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

  /// The problem of an unhealthy node can become the reason of its drain, so both have the same limit.
  private static let reasonBytesMax = NodeHealth.problemMax

  package init(reason: String = "", author: String = "", time: WallTime = .none) {
    self.reason = reason
    self.author = author
    self.time = time
  }

  static func validate(reason: String) throws(Refusal) {
    guard reason.utf8.count <= reasonBytesMax,
      reason.unicodeScalars.allSatisfy({ $0 == " " || $0.isPrintable })
    else {
      let hint = "use one line of at most \(reasonBytesMax) bytes, without control characters"
      throw Refusal(.invalid, field: "reason", "invalid reason \(reason.quoted)", hint: hint)
    }
  }
}
