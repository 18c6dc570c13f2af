import Foundation
import Logging
import ReeveNode
import ReeveModel
import ReeveRuntime
import Synchronization

/// The slots of a node's tasks, and the readers of their output.
///
/// Several threads use them: the core's loop starts tasks, the supervisor's reader ends them, and other
/// threads read output.
final class Sandboxes: Sendable {
  private struct State: ~Copyable {
    var slots: SlotPool
    var running: [AttemptID: Slot]
    var readers: [AttemptID: [Outbox<Bool>]] = [:]
    /// Attempts that got messages. The last one may have come after the supervisor had checked the slot for
    /// changes.
    var notifiedAttempts: Set<AttemptID> = []

    func location(of attempt: AttemptID, name: String) -> OutputLog.Location {
      running[attempt].map { .slot($0) } ?? .kept(task: name, attempt: attempt)
    }
  }

  private let directory: String
  let accounts: TaskAccounts
  private let state: Mutex<State>
  /// The files of ended attempts.
  let archive: AttemptArchive
  let keeping: any FileKeeping
  /// `nil`: the agent has no object storage.
  var saver: FileSaver? { keeping as? FileSaver }
  let output: OutputLog
  let owners: FileOwners
  /// The time for which files of finished jobs are kept. `nil`: no master has answered yet.
  let keptFor = LatestValue<TimeSpan>()
  private let log: Logger

  init(
    directory: String,
    archive: AttemptArchive,
    keeping: any FileKeeping,
    accounts: TaskAccounts,
    running: [AttemptID: Slot],
    log: Logger
  ) throws {
    self.directory = directory
    self.accounts = accounts
    self.archive = archive
    self.keeping = keeping
    let slots = try SlotPool(directory: directory, archive: archive, inUse: Set(running.values))
    state = Mutex(State(slots: slots, running: running))
    output = OutputLog(directory: directory, archive: archive)
    owners = FileOwners(directory: directory)
    self.log = log
  }

  /// Assigns an empty slot to an attempt.
  /// - Parameters:
  ///   - attempt: The attempt.
  ///   - account: The user that runs the attempt. `nil`: the agent's user.
  ///   - isOwn: Whether earlier tasks must have had no access to the slot.
  /// - Returns: The slot.
  /// - Throws: An error if no slot can be created.
  func acquireSlot(for attempt: AttemptID, of account: Account?, isOwn: Bool) throws -> Slot {
    try state.withLock { state in
      let slot = try state.slots.acquireSlot(for: account?.user, isOwn: isOwn)
      state.running[attempt] = slot
      return slot
    }
  }

  /// Appends a line to the messages of a running attempt.
  func notify(_ message: TaskMessage) throws {
    // The lock is held during the write. Otherwise another attempt could get the slot.
    try state.withLock { state in
      guard let slot = state.running[message.attempt] else { return }
      state.notifiedAttempts.insert(message.attempt)
      try slot.appendMessage(message.line, in: directory)
    }
  }

  /// The working directory of an attempt, during and after its run.
  func workDirectory(of attempt: AttemptID, name: String) -> String {
    output.workDirectory(at: location(of: attempt, name: name))
  }

  /// Opens the working directory of a running attempt. Its path may belong to another attempt later, but the
  /// descriptor doesn't.
  /// - Returns: A descriptor, which the caller must close. `nil`: the attempt isn't running, or the directory
  ///   can't be opened.
  func openWorkDirectory(of attempt: AttemptID) -> Int32? {
    state.withLock { state in
      guard let slot = state.running[attempt] else { return nil }
      let file = open("\(directory)/\(slot.path)/work", O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
      return file < 0 ? nil : file
    }
  }

  /// The directory of an attempt with its working directory and its output.
  func directory(of attempt: AttemptID, name: String) -> String {
    output.directory(at: location(of: attempt, name: name))
  }

  /// Calls `body` with the location of an attempt's files, and whether it is running. Meanwhile, no other attempt
  /// can get its slot.
  func withLocation<R: Sendable>(
    of attempt: AttemptID,
    name: String,
    _ body: (OutputLog.Location, Bool) throws -> R
  ) rethrows -> R {
    try state.withLock { state in
      try body(state.location(of: attempt, name: name), state.running[attempt] != nil)
    }
  }

  /// Whether an attempt still has its slot.
  func isRunning(_ attempt: AttemptID) -> Bool { slot(of: attempt) != nil }

  private func slot(of attempt: AttemptID) -> Slot? { state.withLock { $0.running[attempt] } }

  /// Deletes the files and most of the output of an ended attempt, before `giveBack`.
  func clear(_ attempt: AttemptID) {
    guard let slot = slot(of: attempt) else { return }
    let work = "\(directory)/\(slot.path)/work"
    archive.delete(work)
    mkdir(work, 0o700)
    slot.cutOutput(in: directory)
  }

  /// Deletes the files that belong to no attempt.
  func deleteGarbage() {
    state.withLock { $0.slots.discardFilledSlots() }
    archive.emptyTrash()
  }

  private func location(of attempt: AttemptID, name: String) -> OutputLog.Location {
    state.withLock { $0.location(of: attempt, name: name) }
  }

  /// Releases the slot of an ended attempt. Output and files are moved to the archive, and temporary files
  /// are deleted.
  /// - Parameters:
  ///   - attempt: The attempt.
  ///   - changes: The parts of the slot that were written to.
  ///   - name: The name `JOB/TASK`.
  ///   - hasFailed: Whether the attempt has failed.
  func giveBack(_ attempt: AttemptID, _ changes: SlotChanges, name: String, hasFailed: Bool) {
    let endedAt = WallTime(Date())
    let isSilent = isRunning(attempt) && changes.isDisjoint(with: [.stdout, .stderr])
    if changes.contains(.temporary), let slot = slot(of: attempt) {
      archive.delete("\(directory)/\(slot.temporary)")
    }
    let readers = state.withLock { state -> [Outbox<Bool>] in
      guard let slot = state.running.removeValue(forKey: attempt) else { return [] }
      let wasNotified = state.notifiedAttempts.remove(attempt) != nil
      if wasNotified { unlink("\(directory)/\(slot.messages)") }
      do {
        try state.slots.giveBack(
          slot,
          wasNotified ? changes.union(.work) : changes,
          of: ArchivedAttempt(attempt, of: name, hasFailed: hasFailed)
        )
      } catch {
        log.error("task slot unusable", metadata: ["attempt": "\(attempt)", "reason": "\(error)"])
      }
      return state.readers.removeValue(forKey: attempt) ?? []
    }
    // Also without a slot, because an earlier agent may have been killed right after it moved the files.
    keeping.add(ArchivedAttempt(attempt, of: name, hasFailed: hasFailed), ended: endedAt, isSilent: isSilent)
    for reader in readers { reader.post(true) }
  }

  /// Posts `true` when the attempt ends, or at once if it has ended.
  func follow(_ attempt: AttemptID, _ reader: Outbox<Bool>) {
    let hasEnded = state.withLock { state in
      guard state.running[attempt] != nil else { return true }
      state.readers[attempt, default: []].append(reader)
      return false
    }
    if hasEnded { reader.post(true) }
  }

  func unfollow(_ attempt: AttemptID, _ reader: Outbox<Bool>) {
    state.withLock { state in
      state.readers[attempt]?.removeAll { $0 === reader }
      if state.readers[attempt]?.isEmpty == true { state.readers[attempt] = nil }
    }
  }
}
