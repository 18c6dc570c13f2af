package import ReeveModel

/// Collects audit records until they are written, and counts repeated rejections.
///
/// The first rejection of a kind is a record of its own. Its repetitions become one record per period.
package struct AuditBuffer: Sendable {
  /// The time for which repetitions are counted.
  package static let period = TimeSpan.seconds(60)
  /// Further kinds of rejections are counted together, so that many peers can't fill memory or disk.
  package static let kindsMax = 200
  /// Further records are only counted if the disk doesn't keep up.
  package static let waitingMax = 200_000

  private struct RejectionKind: Hashable {
    var actor: String
    var host: Substring
    var action: String
    var result: String
  }

  private var pendingRecords: [AuditRecord] = []
  /// The last repetition of each kind in this period, with the number of repetitions.
  private var repeatedRejections: [RejectionKind: AuditRecord] = [:]
  private var otherRejections = 0
  private var droppedCount = 0
  private var periodEnd = Instant?.none

  package init() {}

  package mutating func add(_ record: AuditRecord) {
    if record.result != AuditRecord.success, isCounted(record) { return }
    if pendingRecords.count < Self.waitingMax { pendingRecords.append(record) } else { droppedCount += 1 }
  }

  private mutating func isCounted(_ record: AuditRecord) -> Bool {
    // Each connection has another port.
    let host = record.peer[..<(record.peer.lastIndex(of: ":") ?? record.peer.endIndex)]
    let kind = RejectionKind(actor: record.actor, host: host, action: record.action, result: record.result)
    let earlier = repeatedRejections[kind]
    guard earlier != nil || repeatedRejections.count < Self.kindsMax else {
      otherRejections += 1
      return true
    }
    var last = record
    last.count = earlier.map { $0.count + 1 } ?? 0
    repeatedRejections[kind] = last
    return earlier != nil
  }

  /// Removes the records that are due. With `isLast`, the current period ends early.
  package mutating func takeDueRecords(at now: Now, isLast: Bool = false) -> [AuditRecord] {
    var records = pendingRecords
    pendingRecords = []
    func summarize(_ count: inout Int, as result: String) {
      guard count > 0 else { return }
      var record = AuditRecord(actor: "", peer: "", action: "other", object: "", result: result)
      record.time = now.wall
      record.count = count
      count = 0
      records.append(record)
    }
    summarize(&droppedCount, as: "not-recorded")
    let end = periodEnd ?? now.boot + Self.period
    periodEnd = end
    guard isLast || now.boot >= end else { return records }
    records += repeatedRejections.values.filter { $0.count > 0 }.sorted {
      $0.time.microseconds < $1.time.microseconds
    }
    summarize(&otherRejections, as: "rejected")
    repeatedRejections = [:]
    periodEnd = nil
    return records
  }
}
