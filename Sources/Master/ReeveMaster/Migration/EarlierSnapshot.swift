import FoundationEssentials
import ReeveCore
import ReeveModel
import ReeveReplication
import ReeveWire
import SwiftProtobuf

/// Rebuilds the state from a snapshot of an earlier version.
struct EarlierSnapshot {
  private(set) var records = EarlierRecords()
  private var restoration = Restoration()
  private var positions = AdditionPositions()
  /// The sizes of these attempts follow from their templates, which come after the head.
  private var growths: [Reeve_V1_RemovedFromLimitChange] = []
  private var firstFreeAttempt = AttemptID.none

  /// Takes the next part.
  /// - Throws: `JournalError` if it has no released format.
  mutating func restore(_ bytes: [UInt8]) throws(JournalError) {
    try EarlierRecords.rejectingFailures {
      if let part = try translate(Reeve_V1_SnapshotPart(serializedBytes: bytes)) {
        try restoration.restore(part)
      }
    }
  }

  /// Returns the state, and the time of its last entry.
  /// - Throws: `JournalError` if the parts don't fit together.
  mutating func finish() throws(JournalError) -> (state: ClusterState, wall: WallTime) {
    try EarlierRecords.rejectingFailures {
      var (state, wall) = try restoration.finish()
      for growth in growths {
        if let entry = try records.size(growth, in: state) { state.apply(entry) }
      }
      return (state, wall)
    }
  }

  /// `nil`: the part has no effect any more.
  private mutating func translate(_ stored: Reeve_V1_SnapshotPart) throws -> SnapshotPart? {
    var wire = stored
    var hasEarlyJobs = false
    switch wire.part {
    case nil
    where try Reeve_V1_RemovedFromSnapshotPart(serializedBytes: wire.unknownFields.data).hasSuspensions:
      try records.expect(.early)
      return nil
    case .head: try translate(&wire.head)
    case .jobs: hasEarlyJobs = try records.translate(&wire.jobs)
    case .schedules:
      for i in wire.schedules.changes.indices { try records.translate(&wire.schedules.changes[i]) }
    case .pools: Self.markOrders(in: &wire.pools)
    case .dataSetRecord: try records.expect(.late)
    default: break
    }
    let part = try decodeSnapshotPart(EarlierRecords.encodeKnown(wire))
    if case .head(let head) = part { firstFreeAttempt = AttemptID(term: head.term, number: head.nextAttempt) }
    guard hasEarlyJobs, case .jobs(var jobs) = part else { return part }
    positions.fill(&jobs)
    // After a power cut, an ended job may have read any result before the snapshot.
    for i in jobs.indices where jobs[i].ended != .none { jobs[i].attemptAfterEnd = firstFreeAttempt }
    return .jobs(jobs)
  }

  private mutating func translate(_ head: inout Reeve_V1_SnapshotHead) throws {
    growths = try head.limits.compactMap { try $0.growth() }
    try head.limits.removeAll { try $0.growth() != nil }
  }

  /// The early format doesn't say whether a pool has ordered machines. Without that, a new leader could forget them.
  private static func markOrders(in snapshot: inout Reeve_V1_PoolSnapshot) {
    let busyPools = Set(snapshot.orders.map(\.pool) + snapshot.machines.map(\.pool))
    for i in snapshot.pools.indices {
      let record = snapshot.pools[i]
      if record.machineMicros > 0 || busyPools.contains(record.pool.name) { snapshot.pools[i].ordered = true }
    }
  }
}
