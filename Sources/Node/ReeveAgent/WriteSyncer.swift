import Dispatch
import Foundation
import Logging
import ReeveCore
import ReeveModel
import ReeveNode
import ReeveRuntime
import ReeveWire

/// Syncs the node's file systems for the core, and keeps the record of what is durable in the file `writes`.
///
/// The lines of the file are the format, the boot ID, the unsynced epochs, the lost ones, `open` or `closed`,
/// the synced results and the doubted ones.
final class WriteSyncer: Sendable {
  /// The record with which this agent has begun.
  let first: WriteRecord
  private let directory: String
  private let fileSystems = LocalFileSystems()
  private let queue = DispatchQueue(label: "reeve.sync")
  private let closed = Promise<Bool>()
  private let lastProblems = LatestValue<[String]>()
  private let log: Logger
  private let post: @Sendable (AgentEvent) -> Void

  private static let format = "reeve writes 1"
  private static let retrySeconds: UInt32 = 1
  /// The longest wait for the last sync. Service managers allow a stop more time than this.
  private static let closeSeconds = 30

  /// Reads the record of the previous agent. `results`: the unacknowledged ones of the supervisor.
  init(
    directory: String,
    results: [AttemptID],
    log: Logger,
    post: @escaping @Sendable (AgentEvent) -> Void
  ) throws {
    self.directory = directory
    self.log = log
    self.post = post
    let boot = Machine.currentBootID
    let storedRecord = try Self.readRecord(directory + "/writes")
    first =
      storedRecord?.reopened(in: boot, results: results.sorted())
      ?? WriteRecord(boot: boot, first: WriteEpoch(.random(in: 1..<1 << 27)))
    if let storedRecord, !storedRecord.isClosed, storedRecord.boot != boot {
      log.warning("unclean reboot, files of the last tasks may be lost")
    }
  }

  /// Stores the first record. This also makes the names in the node's directory durable, so call it last.
  func open() throws {
    try store(first)
    GroupSync.shared.syncParents(of: directory)
  }

  /// Turns results into unknown ones if they have survived a reboot, and their files may not have.
  ///
  /// The task then runs again. Otherwise the node could publish an incomplete output or checkpoint.
  func withoutDoubtedResults(_ ends: [ProcessEnd]) -> [ProcessEnd] {
    let doubtedAttempts = Set(first.doubtedResults)
    return ends.map { end in
      guard doubtedAttempts.contains(AttemptID(end.attempt)), end.reason != ProcessEnd.shutdown,
        end.reason == 0 ? end.exit == .code(0) : AttemptMetadata(bytes: end.tag)?.ownCheckpoint != nil
      else { return end }
      var end = end
      end.reason = ProcessEnd.unknown
      return end
    }
  }

  func perform(_ sync: WriteTracker.Sync) {
    queue.async { [self] in
      while !complete(sync) { sleep(Self.retrySeconds) }
      post(.synced(sync.record))
      if sync.record.isClosed { closed.fulfill(true) }
    }
  }

  /// - Returns: Whether the files and the record are durable.
  private func complete(_ sync: WriteTracker.Sync) -> Bool {
    switch sync.hasFiles ? fileSystems.sync() : .synced(problems: []) {
    case .notStarted(let reason): recordProblems([reason])
    case .synced(let problems):
      do {
        try store(sync.record)
        recordProblems(problems)
        return true
      } catch { recordProblems([error.message]) }
    }
    return false
  }

  private func recordProblems(_ problems: [String]) {
    for problem in problems where lastProblems.value?.contains(problem) != true {
      log.warning("files of tasks not synced", metadata: ["reason": "\(problem)"])
    }
    lastProblems.value = problems
  }

  /// Makes the last sync, so that the next boot marks no task.
  @concurrent func close() async {
    post(.leaving)
    DispatchQueue.global().asyncAfter(deadline: .now() + .seconds(Self.closeSeconds)) { [closed] in
      closed.fulfill(false)
    }
    if await !closed.value { recordProblems(["the last sync took more than \(Self.closeSeconds) s"]) }
  }

  // MARK: The file

  private func store(_ record: WriteRecord) throws(Refusal) {
    func text(_ epochs: ClosedRange<WriteEpoch>?) -> String {
      epochs.map { "\($0.lowerBound) \($0.upperBound)" } ?? ""
    }
    let results = [record.syncedResults, record.doubtedResults].map { attempts in
      attempts.map { "\($0.rawValue)" }.joined(separator: " ")
    }
    let state = record.isClosed ? "closed" : "open"
    let lines = [Self.format, record.boot, text(record.writes.unsynced), text(record.writes.lost), state]
    try writeWhole((lines + results).joined(separator: "\n") + "\n", to: directory + "/writes")
  }

  /// - Returns: `nil` if the node is new.
  private static func readRecord(_ path: String) throws -> WriteRecord? {
    guard FileManager.default.fileExists(atPath: path) else { return nil }
    let lines = try String(contentsOfFile: path, encoding: .utf8).components(separatedBy: "\n")
    guard lines.count >= 8, lines[0] == format, let unsynced = epochs(in: lines[2]) else {
      throw Refusal(
        .invalid,
        field: "data",
        "\"\(path)\" is damaged or from a newer version: expected seven lines, beginning with \"\(format)\"",
        hint: "remove the file; if the node has just had a power cut, check the files of its last tasks"
      )
    }
    var record = WriteRecord(
      boot: lines[1],
      writes: NodeWrites(unsynced: unsynced, lost: epochs(in: lines[3]))
    )
    record.isClosed = lines[4] == "closed"
    record.syncedResults = lines[5].split(separator: " ").compactMap { UInt64($0) }.map { AttemptID($0) }
    record.doubtedResults = lines[6].split(separator: " ").compactMap { UInt64($0) }.map { AttemptID($0) }
    return record
  }

  private static func epochs(in line: String) -> ClosedRange<WriteEpoch>? {
    let numbers = line.split(separator: " ").compactMap { UInt32($0) }
    guard numbers.count == 2, numbers[0] <= numbers[1], numbers[1] < 1 << 31 else { return nil }
    return WriteEpoch(numbers[0])...WriteEpoch(numbers[1])
  }
}
