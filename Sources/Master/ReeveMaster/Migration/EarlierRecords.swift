import FoundationEssentials
import ReeveModel
import ReeveReplication
import ReeveRuntime
import ReeveWire
import SwiftProtobuf

/// Translates the stored records of earlier versions into today's. No other code knows their messages.
///
/// Each record is translated as a message, and then decoded like a current one. A field that has no translation
/// rejects the data, because it would be lost otherwise. Use one value for all records of a cluster.
struct EarlierRecords: Sendable {
  /// The two formats that are stamped 0.1. Only their content tells them apart.
  enum Format: Sendable {
    /// Commit c27f9f47. It has suspended tasks, and its jobs lack two columns.
    case early
    /// Commit 05307849d. Its records are those of 0.2.
    case late
  }

  /// `nil`: the records so far fit both formats.
  private var format: Format?

  /// Notes that a record fits only one format.
  /// - Throws: `JournalError` if another record fits only the other one.
  mutating func expect(_ found: Format) throws(JournalError) {
    guard format == nil || format == found else { throw .unreleasedFormat("it mixes two formats") }
    format = found
  }

  /// Translates a job of the archive.
  /// - Throws: `JournalError` if it has no released format.
  mutating func archivedJob(_ bytes: [UInt8]) throws(JournalError) -> ArchivedJob {
    try Self.rejectingFailures {
      var wire = try Reeve_V1_ArchivedJob(serializedBytes: bytes)
      let wasEarly = try translate(&wire.parts)
      var job = try decodeArchivedJob(Self.encodeKnown(wire))
      var positions = AdditionPositions()
      if wasEarly { positions.fill(&job.parts) }
      return job
    }
  }

  /// Adds the columns that the early format lacks.
  /// - Returns: Whether the jobs had that format.
  mutating func translate(_ wire: inout Reeve_V1_SnapshotJobs) throws -> Bool {
    guard !wire.jobs.isEmpty else { return false }
    let isEarly = wire.requeues.isEmpty && wire.attemptsAfterEnd.isEmpty
    try expect(isEarly ? .early : .late)
    guard isEarly else { return false }
    wire.requeues = Array(repeating: 0, count: wire.jobs.count)
    wire.attemptsAfterEnd = Array(repeating: 0, count: wire.jobs.count)
    for i in wire.jobs.indices { try translate(&wire.jobs[i].spec) }
    return true
  }

  mutating func translate(_ change: inout Reeve_V1_ScheduleChange) throws {
    if case .schedule = change.change { try translate(&change.schedule.job) }
  }

  /// A stamp of the early format has the time of the last write. If that differs from the time of the last
  /// change, `--resume` runs the steps that read the file again.
  mutating func translate(_ spec: inout Reeve_V1_JobSpec) throws {
    for i in spec.localFiles.indices {
      let removed = try Reeve_V1_RemovedFromLocalFile(serializedBytes: spec.localFiles[i].unknownFields.data)
      spec.localFiles[i].unknownFields = removed.unknownFields
      if removed.parameter { try expect(.early) }
    }
  }

  /// Encodes a translated message.
  /// - Throws: `JournalError` if it still has a field that today's message lacks.
  static func encodeKnown(_ message: some Message) throws -> [UInt8] {
    guard !message.hasUnknownFields else {
      throw JournalError.unreleasedFormat("a \(type(of: message).protoMessageName) has an unknown field")
    }
    return try message.serializedBytes()
  }

  /// The records have passed their checksums, so a failure shows another format, and no damage.
  static func rejectingFailures<Value>(_ body: () throws -> Value) throws(JournalError) -> Value {
    do { return try body() } catch let error as JournalError {
      throw error
    } catch let error as UnknownVersion {
      throw error.version.mismatch(of: "the journal")
    } catch { throw .unreleasedFormat("\(error)") }
  }
}

/// Counts the tasks before each addition to an open job, which the early format doesn't store.
struct AdditionPositions {
  private var taskCounts: [String: [JobID: Int]] = [:]

  /// Pass the parts in their order.
  mutating func fill(_ parts: inout [SnapshotJob]) {
    for i in parts.indices {
      let spec = parts[i].job.spec
      guard spec.isOpen || !spec.addition.isEmpty else { continue }
      let position = spec.addition.isEmpty ? 0 : taskCounts[spec.user]?[spec.id] ?? 0
      parts[i].job.position = position
      taskCounts[spec.user, default: [:]][spec.id] = position + parts[i].states.count
    }
  }
}

extension JournalError {
  /// The error for data of a build between two released formats.
  static func unreleasedFormat(_ reason: String) -> JournalError {
    JournalError(
      .olderFormat,
      "the data is from a development build whose format Reeve \(ReleaseVersion.current) can't migrate "
        + "(\(reason)); nothing was changed",
      hint: "finish its jobs with the build that wrote it, then use a new data directory"
    )
  }
}
