import Foundation
import Logging
import ReeveCore
import ReeveModel
import ReeveReplication
import ReeveRuntime
import Synchronization

/// Searches all files of a master for damage while a good copy exists (scrubbing), and measures its faults.
///
/// | Files | Good copy |
/// |---|---|
/// | journal, snapshots, `term`, `cluster`, `token` | the memory |
/// | history | the journal, the archive, or another master |
/// | archive | its own intact rows, or another master |
final class Scrub: Sendable {
  /// The parts of a leader that write its journal. A standby takes a new one from etcd instead.
  struct Leader: Sendable {
    let loop: CoreLoop<MasterCore>
    let writer: JournalWriter
    let compactor: Compactor
  }

  /// Each part has its own pace, so that a large archive doesn't delay the search in the journal.
  private enum Part: CaseIterable {
    case journal, history, archive
  }

  /// The shortest pause between two searches. It grows with their CPU time, so that they take at most 0.1 % of a CPU.
  private static let pauseMin = Duration.seconds(10)
  /// The longest wait for the last search, because the disk may hang.
  private static let finishTimeMax = TimeSpan.seconds(20)

  private let files: Compaction
  private let room: JournalCapacity
  private let layout: StoreLayout
  private let token: Token
  private let leader: Leader?
  private let log: Logger
  /// When the next search in each part begins. A part is missing while one is under way.
  private let due = Mutex(Dictionary(uniqueKeysWithValues: Part.allCases.map { ($0, ContinuousClock.now) }))
  /// The tasks whose results are damaged, and have no good copy on this master.
  private let damagedTasks = Mutex<Set<TaskNumber>>([])

  init(_ files: Compaction, room: JournalCapacity, data: String, token: Token, leader: Leader?, log: Logger) {
    self.files = files
    self.room = room
    layout = StoreLayout(data)
    self.token = token
    self.leader = leader
    self.log = log
  }

  convenience init(of runtime: MasterRuntime, _ writer: JournalWriter, _ compactor: Compactor, data: String) {
    let leader = Leader(loop: runtime.loop, writer: writer, compactor: compactor)
    self.init(
      compactor.compaction,
      room: runtime.room,
      data: data,
      token: runtime.token,
      leader: leader,
      log: runtime.log
    )
  }

  /// Examines the master, and starts the searches that are due. It blocks the calling thread.
  func faults() -> MasterFaults {
    var faults = MasterFaults()
    if !files.archive.isComplete || damagedTasks.withLock({ !$0.isEmpty }) { faults.insert(.archive) }
    if leader?.compactor.hasFoundDamage == true { faults.insert(.journal) }
    if room.isShort || files.archive.file.isUnwritable || !MasterFaults.hasSpace(in: files.directory) {
      faults.insert(.disk)
    }
    startIfDue(.journal, isUrgent: faults.contains(.journal))
    startIfDue(.history, isUrgent: false)
    startIfDue(.archive, isUrgent: files.archive.file.isDamaged)
    return faults
  }

  /// Makes a last search before the leader's memory is gone. It blocks the calling thread.
  func finish() {
    let hasEnded = MonotonicSemaphore()
    startThread("scrub") { [self] in
      _ = search(.journal)
      hasEnded.signal()
    }
    _ = hasEnded.wait(for: Self.finishTimeMax)
  }

  /// Gives up the results that are still damaged, because the leader has no better copy.
  func removeDamagedResults() throws {
    try restoreResults(of: Set(HistoryScan(directory: files.directory).damagedTasks()))
    try HistoryScan(directory: files.directory).removeDamage()
    damagedTasks.withLock { $0 = [] }
  }

  private func startIfDue(_ part: Part, isUrgent: Bool) {
    let begins = due.withLock { due in
      guard let time = due[part], isUrgent || time <= .now else { return false }
      due[part] = nil
      return true
    }
    guard begins else { return }
    startThread("scrub") { [self] in
      let hasFoundDamage = search(part)
      // The time of a repair says nothing about the next search.
      let pause = max(Self.pauseMin, hasFoundDamage ? .zero : BootClock.threadTime() * 1_000)
      due.withLock { $0[part] = .now + pause }
    }
  }

  /// - Returns: Whether it has found new damage.
  private func search(_ part: Part) -> Bool {
    guard files.lease.isInPlace else { return false }
    do {
      return switch part {
      case .journal: try scrubJournal()
      case .history: try scrubHistory()
      case .archive: try files.archive.scrub()
      }
    } catch {
      let message: Logger.Message = part == .archive ? "archive not salvaged" : "\(part) not repaired"
      log.error(message, metadata: ["reason": "\(error)"])
      // Known damage is urgent, so the next try would follow at once.
      Thread.sleep(forTimeInterval: Self.pauseMin / .seconds(1))
      return true
    }
  }

  private func scrubJournal() throws -> Bool {
    // It comes last, because a long write to the archive delays it.
    defer { files.archive.file.checkpoint() }
    restore(layout.token) { try Self.restore(token.text, at: layout.token) }
    for directory in [files.directory] + (files.directory == layout.shared ? [] : [layout.copies]) {
      restore(directory + "/cluster") { try Self.restore("\(files.cluster)", at: directory + "/cluster") }
    }
    guard let leader else { return false }
    restore(files.directory + "/term", files.terms.restore)
    let wasDamaged = try leader.compactor.scrub(repair: leader.rewriteJournal)
    if let failure = leader.compactor.rewriteFailure { throw failure }
    return wasDamaged
  }

  /// Logs the repair of a small file. `body` returns whether it has written the file.
  private func restore(_ path: String, _ body: () throws -> Bool) {
    do {
      if try body() { log.warning("damaged file written again from memory", metadata: ["path": "\(path)"]) }
    } catch { log.error("damaged file not replaced", metadata: ["reason": "\(error)"]) }
  }

  private static func restore(_ line: String, at path: String) throws -> Bool {
    let text = try? String(contentsOfFile: path, encoding: .utf8)
    guard text?.trimmingCharacters(in: .whitespacesAndNewlines) != line else { return false }
    // The memory may be the wrong one, if this master has started while the file was damaged.
    if let text { try? writeWhole(text, to: path + ".damaged", isShared: true) }
    try writeWhole(line + "\n", to: URL(filePath: path).resolvingSymlinksInPath().path, isShared: true)
    return true
  }

  private func scrubHistory() throws -> Bool {
    let scan = HistoryScan(directory: files.directory)
    var damaged = Set(try scan.damagedTasks())
    let isNew = !damagedTasks.withLock { damaged.isSubset(of: $0) }
    if isNew { log.error("history damaged", metadata: ["results": "\(damaged.count)"]) }
    // A standby may begin to lead meanwhile, and its history would then have two writers.
    if isNew, leader != nil {
      try restoreResults(of: damaged)
      damaged = Set(try scan.damagedTasks())
      if damaged.isEmpty { log.warning("damaged results written again") }
    }
    damagedTasks.withLock { $0 = damaged }
    return isNew
  }

  /// Writes the results of tasks again, as far as the archive or the journal has them.
  private func restoreResults(of tasks: Set<TaskNumber>) throws {
    guard !tasks.isEmpty else { return }
    var ends: [TaskNumber: TaskEnd] = [:]
    for task in tasks.sorted() { ends[task] = try? files.archive.currentResult(of: task) }
    try? files.salvage { entries in
      for case .ended(let batch) in entries {
        for end in batch where tasks.contains(end.task) { ends[end.task] = end }
      }
    }
    files.history.complete(ends.values.sorted { $0.task < $1.task })
    try files.history.sync()
  }
}

extension Scrub.Leader {
  /// Lets the writer replace the journal between two turns, when the core isn't ahead of it. It waits for the end.
  fileprivate func rewriteJournal() throws {
    let hasEnded = MonotonicSemaphore()
    try ReservedThreads.wait {
      await loop.read { core, now in
        writer.insert { [state = core.state] files in
          try compactor.rewrite(files, from: state, at: now.wall)
          hasEnded.signal()
        }
      }
    }
    hasEnded.wait()
  }
}
