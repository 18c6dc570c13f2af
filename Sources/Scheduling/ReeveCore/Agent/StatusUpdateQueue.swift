package import ReeveModel

/// Updates for the rack: unacknowledged results, and all news since the registration.
package struct StatusUpdateQueue: Sendable {
  private var ends: [AttemptID: TaskEnd]
  private var report = NodeReport()
  /// The times of the first start and the first end in `report`.
  private var startedAt: Instant?
  private var endedAt: Instant?
  /// The time of the last report in this session.
  private var reportedAt: Instant?
  /// A report with this number of items leaves at once.
  private static let batchItemsMax = 64

  package init(_ recovered: [TaskEnd]) {
    ends = Dictionary(recovered.map { ($0.attempt, $0) }, uniquingKeysWith: { first, _ in first })
  }

  package func has(_ attempt: AttemptID) -> Bool { ends[attempt] != nil }
  package var count: Int { ends.count }
  /// The attempts of all unacknowledged results, sorted.
  var attempts: [AttemptID] { ends.keys.sorted() }
  /// The number of ends in the next report.
  package var unreportedEnds: Int { report.ends.count }

  package mutating func start(_ start: TaskStart, at now: Instant) {
    report.starts.append(start)
    startedAt = startedAt ?? now
  }

  /// The time at which the next report is due. `nil`: there is no news.
  ///
  /// Ends wait for `endsWait`. Starts wait for `startsWait`, and until `startsInterval` after the last
  /// report. All other news is due at once.
  package func reportDue(startsWait: TimeSpan, startsInterval: TimeSpan, endsWait: TimeSpan) -> Instant? {
    guard report.refused.isEmpty, report.health == nil, report.usage == nil, report.resized.isEmpty,
      report.attributes == nil, report.sharedGPUs.isEmpty, report.writes == nil, report.usableDisk == nil,
      report.starts.count + report.ends.count < Self.batchItemsMax
    else {
      return Instant(microseconds: .min)
    }
    let starts = startedAt.map { max($0 + startsWait, reportedAt.map { $0 + startsInterval } ?? $0) }
    return [starts, endedAt.map { $0 + endsWait }].compactMap(\.self).min()
  }

  package mutating func refuse(_ name: TaskAttempt) { report.refused.append(name) }

  package mutating func resize(_ attempt: ResizedAttempt) { report.resized.append(attempt) }

  package mutating func enqueue(_ grant: SharedGPUGrant) { report.sharedGPUs.append(grant) }
  package mutating func enqueue(_ health: NodeHealth) { report.health = health }
  package mutating func enqueue(_ usage: NodeUse) { report.usage = usage }
  package mutating func enqueue(usableDisk: Int64) { report.usableDisk = usableDisk }
  package mutating func enqueue(_ writes: NodeWrites) { report.writes = writes }
  package mutating func enqueue(attributes: [TaskTemplate.Variable]) { report.attributes = attributes }

  /// Adds the end of an attempt. It contains its start, so that an unreported start is dropped.
  package mutating func end(_ end: TaskEnd, at now: Instant) {
    if let start = report.starts.lastIndex(where: { $0.attempt == end.attempt }) {
      report.starts.remove(at: start)
    }
    ends[end.attempt] = end
    report.ends.append(end)
    endedAt = endedAt ?? now
  }

  /// Adds a copy of a result that waits for its epilog, so that it survives the loss of the node.
  mutating func announce(_ end: TaskEnd, at now: Instant) {
    var copy = end
    var detail = end.detail ?? TaskEnd.Detail()
    detail.awaitsEpilog = true
    copy.detail = detail
    report.ends.append(copy)
    endedAt = endedAt ?? now
  }

  /// Removes a result that the master has stored.
  /// - Returns: whether the result was known.
  package mutating func acknowledge(_ attempt: AttemptID) -> Bool { ends.removeValue(forKey: attempt) != nil }

  /// Removes and returns all news. For a registration, pass `nil` and ignore the result, because a
  /// registration contains all ends and running attempts.
  package mutating func takeReport(at now: Instant?) -> NodeReport {
    var takenReport = NodeReport()
    swap(&takenReport, &report)
    startedAt = nil
    endedAt = nil
    reportedAt = now
    return takenReport
  }

  /// All unacknowledged results, sorted by attempt.
  package func registration(node: NodeNumber) -> [TaskEnd] {
    ends.values.sorted { $0.attempt < $1.attempt }.map { $0.on(node) }
  }
}

extension TaskEnd {
  /// The same result, reported by this node.
  package func on(_ node: NodeNumber) -> TaskEnd {
    var end = self
    end.node = node
    return end
  }
}
