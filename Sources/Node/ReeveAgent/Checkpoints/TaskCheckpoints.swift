import ReeveRuntime
import Dispatch
import Foundation
import Logging
import ReeveNode
import ReeveModel
import Synchronization

/// Saves the checkpoint directories of tasks, and restores them for the next attempts.
///
/// The steps for one attempt run in order on one queue. Other threads never wait for them, because
/// packing a large directory takes long, and a file system may hang.
final class TaskCheckpoints: Sendable {
  private struct CheckpointedAttempt: Sendable {
    let queue: DispatchQueue
    let task: TaskNumber
    /// The name or number of the task, under which the store keeps its checkpoints.
    let key: String
    /// The state of the directory when it was last saved or restored.
    var stamp: DirectoryStamp?
    var status = CheckpointStatus()
    /// The reason why the last save failed. `nil`: it didn't.
    var saveFailure: DataError?
    /// Whether the processes of the attempt are running.
    var isRunning = true
    /// Whether the task has succeeded, so that its checkpoints can be deleted.
    var hasSucceeded = false
    /// The search for checkpoints on other nodes.
    var search: Task<Void, Never>?
    /// The last checkpoint, if no other node has a copy yet.
    var uncopied: Checkpoint?
    /// The transfer of a copy to another node.
    var copying: Task<Void, Never>?
    /// The reason why there is no second copy. Empty: there is one, or none is needed.
    var missingCopyReason = ""
    /// The remaining tries to copy the last checkpoint after the end. `nil`: the master hasn't acknowledged
    /// the result yet.
    var triesLeft: Int?
  }

  private let store: any CheckpointStore
  /// The copies on other nodes. `nil`: all nodes share one store.
  private let remoteCopies: CheckpointCopies?
  /// The directory for copies of directories that tasks keep changing.
  private let stopped: String
  private let rows: Mutex<[AttemptID: CheckpointedAttempt]>
  private let signal: @Sendable (AttemptID, Int32) -> Void
  private let log: Logger

  /// How often packing is tried if the directory changes meanwhile. After that, the attempt is paused while
  /// its directory is copied.
  private static let packingTriesMax = 3

  /// - Parameters:
  ///   - store: The store for checkpoints, on this node or shared by all.
  ///   - others: The copies on other nodes. `nil`: the store is shared.
  ///   - directory: The node's directory.
  ///   - running: Attempts that an earlier agent started. They continue, in case that agent had paused them
  ///     for a copy.
  ///   - signal: Sends a signal to all processes of an attempt.
  ///   - log: The agent's log.
  init(
    _ store: any CheckpointStore,
    copiedTo others: CheckpointCopies?,
    directory: String,
    running: [AttemptID: AttemptMetadata],
    signal: @escaping @Sendable (AttemptID, Int32) -> Void,
    log: Logger
  ) {
    self.store = store
    self.remoteCopies = others
    self.signal = signal
    self.log = log
    let copies = Self.copies(in: directory)
    // This is a separate directory, because the users of tasks can pass through it.
    stopped = "\(directory)/stopped"
    rows = Mutex([:])
    try? CheckpointArchive().remove(stopped)
    try? FileManager.default.removeItem(atPath: copies)
    for (attempt, tag) in running {
      add(attempt, tag.task, called: tag.name)
      signal(attempt, SIGCONT)
    }
  }

  /// The directory for incomplete transfers. A restarted agent deletes it.
  static func copies(in directory: String) -> String { "\(directory)/copies" }

  /// The queue for all steps of an attempt. `nil`: the attempt has no checkpoints.
  func queue(of attempt: AttemptID) -> DispatchQueue? { rows.withLock { $0[attempt]?.queue } }

  /// Adds an attempt with checkpoints.
  /// - Returns: The queue for all steps that access its directory.
  @discardableResult private func add(
    _ attempt: AttemptID,
    _ task: TaskNumber,
    called name: String
  ) -> DispatchQueue {
    // Users can read the names in a shared directory. Agents ask each other for task numbers.
    let key = remoteCopies == nil ? name : "\(task)"
    let queue = FileThreads.newQueue()
    rows.withLock { $0[attempt] = CheckpointedAttempt(queue: queue, task: task, key: key) }
    return queue
  }

  /// Prepares an attempt that continues from the checkpoints of its task.
  ///
  /// `body` runs on the attempt's queue when the newest checkpoint is in the store, or when the search has
  /// failed.
  func prepare(
    _ attempt: AttemptID,
    _ task: TaskNumber,
    called name: String,
    _ body: @escaping @Sendable (Result<Void, any Error>) -> Void
  ) {
    let queue = add(attempt, task, called: name)
    guard let remoteCopies else { return queue.async { body(.success(())) } }
    let search = Task(name: "checkpoint", executorPreference: FileThreads.shared) {
      do {
        if let problem = try await remoteCopies.fetchNewest(task) { self.recordProblem(attempt, problem) }
        queue.async { body(.success(())) }
      } catch { queue.async { body(.failure(error)) } }
    }
    rows.withLock { $0[attempt]?.search = search }
  }

  /// Cancels the preparation of an attempt.
  func abandon(_ attempt: AttemptID) { rows.withLock { $0[attempt]?.search }?.cancel() }

  /// Notes that the processes of an attempt are gone. A save that is under way fails if the directory has
  /// changed.
  /// - Returns: The queue on which to handle the end.
  func stopped(_ attempt: AttemptID, _ tag: AttemptMetadata) -> DispatchQueue {
    let queue = queue(of: attempt) ?? add(attempt, tag.task, called: tag.name)
    rows.withLock { $0[attempt]?.isRunning = false }
    return queue
  }

  /// Notes that a task has succeeded. Its checkpoints are deleted once the master has stored the result.
  func succeeded(_ attempt: AttemptID) { rows.withLock { $0[attempt]?.hasSucceeded = true } }

  /// The master has stored these results. Deletes the data about the attempts.
  func forget(_ attempts: [AttemptID]) {
    let removedRows = rows.withLock { rows in
      rows.isEmpty
        ? []
        : attempts.compactMap { attempt -> (AttemptID, CheckpointedAttempt)? in
          // The last checkpoint may not have a second copy yet.
          if let row = rows[attempt], !row.hasSucceeded, row.uncopied != nil, remoteCopies != nil {
            rows[attempt]?.triesLeft = Self.lateTries
            return nil
          }
          return rows.removeValue(forKey: attempt).map { (attempt, $0) }
        }
    }
    for (attempt, row) in removedRows where row.hasSucceeded { drop(row, upTo: attempt) }
    if remoteCopies != nil { for attempt in attempts { copy(attempt) } }
  }

  /// Tells the attempts that a full disk has cost them these directories of the store. They save again when that is due.
  func recordEviction(of directories: [String]) {
    let names = Set(directories.map { URL(filePath: $0).lastPathComponent })
    rows.withLock { rows in
      for (attempt, row) in rows where names.contains(Checkpoint.directoryName(of: row.key)) {
        rows[attempt]?.stamp = nil
        rows[attempt]?.status = CheckpointStatus(
          resumedFrom: row.status.resumedFrom,
          problem: "the last checkpoint was removed from a full disk"
        )
      }
    }
  }

  /// The tasks whose last checkpoint is on its way to another node.
  var tasksBeingCopied: Set<TaskNumber> {
    rows.withLock { Set($0.values.filter { $0.copying != nil }.map(\.task)) }
  }

  private static let lateTries = 10
  private static let latePause = Duration.seconds(30)

  subscript(attempt: AttemptID) -> CheckpointStatus? {
    rows.withLock { rows in
      guard let row = rows[attempt] else { return nil }
      var status = row.status
      if status.problem.isEmpty { status.problem = row.missingCopyReason }
      return status
    }
  }

  func saveFailure(of attempt: AttemptID) -> DataError? { rows.withLock { $0[attempt]?.saveFailure } }

  // MARK: Steps on the attempt's queue

  /// Creates the directory, and unpacks the newest intact checkpoint of the task into it.
  /// - Throws: An error if there may be a checkpoint that can't be read now.
  func restore(
    _ attempt: AttemptID,
    notBefore first: AttemptID,
    into directory: String,
    with archive: CheckpointArchive
  ) throws {
    try archive.make(directory)
    guard let task = rows.withLock({ $0[attempt]?.key }) else { return }
    for checkpoint in try store.list(task) where checkpoint.attempt >= first {
      do throws(DataError) {
        var savedAt: WallTime?
        try store.read(checkpoint, of: task) { path throws(DataError) in
          savedAt = Self.modified(path)
          try archive.unpack(path, into: directory)
        }
        let stamp = DirectoryStamp(of: directory)
        rows.withLock { rows in
          rows[attempt]?.stamp = stamp
          rows[attempt]?.status.resumedFrom = savedAt
        }
        return
      } catch {
        guard error.kind == .damaged else { throw error }
        recordProblem(attempt, "checkpoint \(checkpoint) is unusable, so it is skipped: \(error)")
        try archive.remove(directory)
        try archive.make(directory)
      }
    }
  }

  private static func modified(_ path: String) -> WallTime? {
    let modificationDate = try? FileManager.default.attributesOfItem(atPath: path)[.modificationDate] as? Date
    return modificationDate.map { WallTime($0) }
  }

  /// Saves the directory if it has changed.
  /// - Returns: The reason why that failed. Empty: it succeeded.
  @discardableResult func save(_ attempt: AttemptID, directory: String, with archive: CheckpointArchive)
    -> String
  {
    guard let row = rows.withLock({ $0[attempt] }) else { return "" }
    // This also copies an earlier checkpoint that no node has taken yet.
    defer { copy(attempt) }
    var stamp = DirectoryStamp(of: directory)
    guard stamp != row.stamp, stamp.entries > 0 else { return "" }
    do throws(DataError) {
      let previousSerial = try store.list(row.key).first { $0.attempt == attempt }?.serial ?? 0
      let checkpoint = Checkpoint(attempt: attempt, serial: previousSerial + 1)
      try store.keep(checkpoint, of: row.key) { path throws(DataError) in
        stamp = try pack(directory, stamp, of: attempt, into: path, with: archive)
      }
      rows.withLock { rows in
        rows[attempt]?.stamp = stamp
        rows[attempt]?.status.saved = WallTime(Date())
        rows[attempt]?.status.bytes = stamp.bytes
        rows[attempt]?.status.problem = ""
        rows[attempt]?.saveFailure = nil
        rows[attempt]?.uncopied = checkpoint
      }
      return ""
    } catch {
      let problem = "the last checkpoint couldn't be saved: \(error)"
      recordProblem(attempt, problem)
      rows.withLock { $0[attempt]?.saveFailure = error }
      return problem
    }
  }

  /// Asks another node to copy the last checkpoint, while the task continues.
  private func copy(_ attempt: AttemptID) {
    guard let remoteCopies else { return }
    rows.withLock { rows in
      guard let row = rows[attempt], row.copying == nil, let last = row.uncopied else { return }
      rows[attempt]?.copying = Task(name: "checkpoint copy") {
        self.handleCopyEnd(last, of: attempt, problem: await remoteCopies.send(last, of: row.task))
      }
    }
  }

  /// Handles the end of a transfer. `problem` says why no node has taken the copy.
  private func handleCopyEnd(_ checkpoint: Checkpoint, of attempt: AttemptID, problem: String?) {
    let retryDelay = rows.withLock { rows -> Duration? in
      guard var row = rows[attempt] else { return nil }
      row.copying = nil
      row.missingCopyReason = problem.map { "the last checkpoint has no second copy: \($0)" } ?? ""
      let isNewer = row.uncopied != checkpoint
      if !isNewer, problem == nil { row.uncopied = nil }
      let isOver = row.triesLeft.map { row.uncopied == nil || $0 == 0 } ?? false
      row.triesLeft = row.triesLeft.map { $0 - 1 }
      rows[attempt] = isOver ? nil : row
      if isOver { return nil }
      // For a running attempt, the next save starts another try.
      return isNewer ? .zero : row.triesLeft != nil ? Self.latePause : nil
    }
    guard let retryDelay else { return }
    Task(name: "checkpoint copy") {
      try await Task.sleep(for: retryDelay)
      copy(attempt)
    }
  }

  /// Packs the directory, and repeats that if it changes meanwhile.
  /// - Returns: The state of the directory that is in the archive.
  private func pack(
    _ directory: String,
    _ first: DirectoryStamp,
    of attempt: AttemptID,
    into path: String,
    with archive: CheckpointArchive
  ) throws(DataError) -> DirectoryStamp {
    var stamp = first
    for _ in 0..<Self.packingTriesMax {
      let result = Result { () throws(DataError) in try archive.pack(directory, into: path) }
      let stampAfter = DirectoryStamp(of: directory)
      if stampAfter == stamp {
        try result.get()
        return stamp
      }
      guard rows.withLock({ $0[attempt]?.isRunning }) == true else {
        throw DataError(.system, "the task's processes ended while the checkpoint was being written")
      }
      stamp = stampAfter
    }
    try archive.makeCopyDirectory("\(attempt)", in: stopped)
    defer { try? CheckpointArchive().remove("\(stopped)/\(attempt)") }
    let copy = "\(stopped)/\(attempt)/copy"
    stamp = try copyStopped(directory, of: attempt, to: copy, with: archive)
    try archive.pack(copy, into: path)
    return stamp
  }

  /// Pauses an attempt while its directory is copied. If the file system can share blocks between files, that
  /// takes almost no time.
  private func copyStopped(
    _ directory: String,
    of attempt: AttemptID,
    to copy: String,
    with archive: CheckpointArchive
  ) throws(DataError) -> DirectoryStamp {
    signal(attempt, SIGSTOP)
    defer { signal(attempt, SIGCONT) }
    var stamp = DirectoryStamp(of: directory)
    // The signal may arrive late, and a write that has begun is completed.
    for _ in 0..<Self.looks {
      usleep(Self.pause)
      let next = DirectoryStamp(of: directory)
      if next == stamp { break }
      stamp = next
    }
    try archive.copy(directory, to: copy)
    return stamp
  }

  private static let looks = 20
  private static let pause: useconds_t = 5_000

  private func drop(_ row: CheckpointedAttempt, upTo attempt: AttemptID) {
    Task(name: "checkpoints", executorPreference: FileThreads.shared) { [store, remoteCopies, log] in
      // A transfer that is under way would restore the checkpoint.
      await row.copying?.value
      do {
        try store.drop(row.key, upTo: attempt)
        try await remoteCopies?.drop(row.task, upTo: attempt)
      } catch {
        log.warning("old checkpoints not removed", metadata: ["task": "\(row.key)", "reason": "\(error)"])
      }
    }
  }

  private func recordProblem(_ attempt: AttemptID, _ problem: String) {
    log.warning("checkpoint problem", metadata: ["attempt": "\(attempt)", "reason": "\(problem)"])
    rows.withLock { $0[attempt]?.status.problem = problem }
  }
}

extension AttemptMetadata {
  /// The rule by which this node saves the state. In a gang, only the first member does.
  var ownCheckpoint: CheckpointRule? { memberRank ?? 0 == 0 ? checkpoint : nil }
}
