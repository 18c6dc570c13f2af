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
    /// The checksum of the last checkpoint that the attempt has saved.
    var checksum: DataChecksum?
    var status = CheckpointStatus()
    /// The reason why the last save failed. `nil`: it didn't.
    var saveFailure: DataError?
    /// Whether the processes of the attempt are running.
    var isRunning = true
    /// Whether the task has succeeded, so that its checkpoints can be deleted.
    var hasSucceeded = false
    /// The search for checkpoints on other nodes.
    var search: Task<Void, Never>?
  }

  private let store: any CheckpointStore
  /// The copies on other nodes. `nil`: all nodes share one store.
  private let secondCopies: SecondCopies?
  private var remoteCopies: CheckpointCopies? { secondCopies?.nodes }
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
    copiedTo others: SecondCopies?,
    directory: String,
    running: [AttemptID: AttemptMetadata],
    signal: @escaping @Sendable (AttemptID, Int32) -> Void,
    log: Logger
  ) {
    self.store = store
    secondCopies = others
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
        ? [] : attempts.compactMap { attempt in rows.removeValue(forKey: attempt).map { (attempt, $0) } }
    }
    for (attempt, row) in removedRows {
      if row.hasSucceeded { drop(row, upTo: attempt) } else { secondCopies?.noteEnd(of: attempt) }
    }
  }

  /// Tells the attempts that a full disk has cost them these directories of the store. They save again when that is due.
  func recordEviction(of directories: [String]) {
    let names = Set(directories.map { URL(filePath: $0).lastPathComponent })
    rows.withLock { rows in
      for (attempt, row) in rows where names.contains(Checkpoint.directoryName(of: row.key)) {
        rows[attempt]?.checksum = nil
        rows[attempt]?.status = CheckpointStatus(
          resumedFrom: row.status.resumedFrom,
          problem: "the last checkpoint was removed from a full disk"
        )
      }
    }
  }

  /// The tasks whose last checkpoint is on its way to another node.
  var tasksBeingCopied: Set<TaskNumber> { secondCopies?.tasksInTransfer ?? [] }

  subscript(attempt: AttemptID) -> CheckpointStatus? {
    guard var status = rows.withLock({ $0[attempt]?.status }) else { return nil }
    if status.problem.isEmpty { status.problem = secondCopies?.problem(of: attempt) ?? "" }
    return status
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
        rows.withLock { $0[attempt]?.status.resumedFrom = savedAt }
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

  /// Packs the directory, and keeps the archive unless it equals the attempt's last one.
  ///
  /// Sizes and times can't show that nothing has changed: a write to a mapped file leaves them as they are.
  /// - Returns: The reason why that failed. Empty: it succeeded.
  @discardableResult func save(_ attempt: AttemptID, directory: String, with archive: CheckpointArchive)
    -> String
  {
    guard let row = rows.withLock({ $0[attempt] }) else { return "" }
    var stamp = DirectoryStamp(of: directory)
    do throws(DataError) {
      let earlier = try store.list(row.key)
      // Each task begins with an empty directory.
      guard stamp.entries > 0 || !earlier.isEmpty else { return "" }
      let previousSerial = earlier.first { $0.attempt == attempt }?.serial ?? 0
      let checkpoint = Checkpoint(attempt: attempt, serial: previousSerial + 1)
      var checksum: DataChecksum?
      try store.keep(checkpoint, of: row.key) { path throws(DataError) in
        stamp = try pack(directory, stamp, of: attempt, into: path, with: archive)
        checksum = try CheckpointArchive.checksum(of: path)
        return checksum != row.checksum
      }
      rows.withLock { rows in
        rows[attempt]?.checksum = checksum
        rows[attempt]?.status.problem = ""
        rows[attempt]?.saveFailure = nil
      }
      guard checksum != row.checksum else { return "" }
      rows.withLock { rows in
        rows[attempt]?.status.saved = WallTime(Date())
        rows[attempt]?.status.bytes = stamp.bytes
      }
      secondCopies?.add(checkpoint, of: row.task)
      return ""
    } catch {
      let problem = "the last checkpoint couldn't be saved: \(error)"
      recordProblem(attempt, problem)
      rows.withLock { $0[attempt]?.saveFailure = error }
      return problem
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
    Task(name: "checkpoints", executorPreference: FileThreads.shared) { [store, secondCopies, log] in
      // A transfer that is under way would restore the checkpoint.
      await secondCopies?.giveUp(attempt)
      do {
        try store.drop(row.key, upTo: attempt)
        try await secondCopies?.nodes.drop(row.task, upTo: attempt)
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
