import Foundation
import Metrics
import ReeveCore
import ReeveRuntime
import ReeveModel
import ReeveReplication
import Synchronization

/// Makes the journal entries of each turn durable, and then performs the turn's other effects.
///
/// Some effects wait only for the entries of earlier turns. The writer handles one turn at a time. Meanwhile
/// the core decides the next turn, and waits if it finishes first. Encoding, compression and the sync run on
/// the writer's thread.
final class JournalWriter: Sendable {
  typealias Step = @Sendable (MasterFiles) throws -> Void

  private let pendingEffects = Mutex<[MasterEffect]>([])
  /// One batch without entries, which waits only for the current write. `nil`: no write is under way.
  private let followingEffects = Mutex<[MasterEffect]?>(nil)
  /// It runs instead of the next write.
  private let pendingStep = Mutex<Step?>(nil)
  private let isFree = MonotonicSemaphore(1)
  private let isFull = MonotonicSemaphore()
  private let writes = Atomic<Bool>(false)
  let threadClock = ThreadClock()
  private let lease: any Lease
  private let clock: BootClock
  private let perform: @Sendable (MasterEffect) -> Void
  private let fail: @Sendable (any Error) -> Never
  private let compactor: Compactor
  private let onDiskChange: @Sendable (JournalError?) -> Void
  private let times = Metric.journal.timer
  private let bytes = Metric.journalBytes.counter
  /// The interval of disk checks while the disk is nearly full.
  private static let pollInterval = TimeSpan.seconds(1)
  /// The interval of disk checks while the next segment is being allocated. The result shows whether there is
  /// enough space.
  private static let preparingPollInterval = TimeSpan.milliseconds(20)

  /// - Parameters:
  ///   - lease: The lease of the leader. Without it, no effect is performed.
  ///   - clock: The clock for the times of the entries.
  ///   - compactor: Counts the durable entries.
  ///   - onDiskChange: Called with the reason when there is no space for another segment, and with `nil` when
  ///     there is again.
  ///   - perform: Performs one effect. Calls come from one thread at a time, in the order of the effects
  ///     except for early ones.
  ///   - fail: Ends the process because the journal can't be written. The core is then ahead of the journal.
  init(
    under lease: any Lease,
    clock: BootClock,
    compactor: Compactor,
    onDiskChange: @escaping @Sendable (JournalError?) -> Void,
    perform: @escaping @Sendable (MasterEffect) -> Void,
    fail: @escaping @Sendable (any Error) -> Never
  ) {
    self.lease = lease
    self.clock = clock
    self.compactor = compactor
    self.onDiskChange = onDiskChange
    self.perform = perform
    self.fail = fail
  }

  func start(_ files: sending MasterFiles) {
    // Transfers the files to their thread.
    let handover = Mutex<MasterFiles?>(files)
    let thread = Thread { [self] in
      guard let files = handover.withLock({ $0.take() }) else { return }
      threadClock.followCallingThread()
      // The last segment may be nearly full at the start.
      var isLow = checkDiskSpace(of: files, wasLow: false)
      while true {
        if waitForWork(files.journal, isLow: isLow) { writeNext(to: files) }
        isLow = checkDiskSpace(of: files, wasLow: isLow)
      }
    }
    thread.name = "journal"
    thread.start()
  }

  /// Whether a write is under way, however long it takes.
  var isWriting: Bool { writes.load(ordering: .relaxed) }

  /// Passes on effects. Waits until the previous turn is durable, except for the first batch without entries.
  func submit(_ effects: [MasterEffect]) {
    let hasEntries = effects.contains(where: \.isRecord)
    let isQueued = followingEffects.withLock { following in
      guard !hasEntries, following?.isEmpty == true else { return false }
      following = effects
      return true
    }
    if isQueued { return }
    isFree.wait()
    if hasEntries {
      followingEffects.withLock { $0 = [] }
      var effects = effects
      performIfLeading(effects.takeEarlyEffects())
      pendingEffects.withLock { $0 = effects }
      StageTrace.shared?.end(.master)
      StageTrace.shared?.end(.masterBack)
      isFull.signal()
    } else {
      // No write is under way, so all earlier decisions are durable.
      performIfLeading(effects)
      isFree.signal()
    }
  }

  /// Runs a step on the writer's thread when all turns so far are durable. Later turns wait for its end.
  ///
  /// Call it on the core's thread between two turns. An error ends the process.
  func insert(_ step: @escaping Step) {
    isFree.wait()
    pendingStep.withLock { $0 = step }
    isFull.signal()
  }

  private func run(_ step: Step, on files: MasterFiles) {
    writes.store(true, ordering: .relaxed)
    awaitLease()
    do { try step(files) } catch { fail(error) }
    writes.store(false, ordering: .relaxed)
    isFree.signal()
  }

  /// Waits for entries to write.
  /// - Returns: `false` if a disk check is due first.
  private func waitForWork(_ journal: FileJournal, isLow: Bool) -> Bool {
    let span = isLow ? Self.pollInterval : journal.isPreparing ? Self.preparingPollInterval : nil
    guard let span else {
      isFull.wait()
      return true
    }
    return isFull.wait(for: span)
  }

  /// Checks the free space, and reports a change. The disk counts as full when half a segment is left,
  /// because results still need that space.
  /// - Returns: Whether the disk is nearly full.
  private func checkDiskSpace(of files: MasterFiles, wasLow: Bool) -> Bool {
    let shortage = files.shortage ?? compactor.rewriteFailure
    let isLow = shortage != nil
    if isLow != wasLow { onDiskChange(shortage) }
    if isLow, !wasLow { compactor.makeRoom() }
    return isLow
  }

  private func writeNext(to files: MasterFiles) {
    if let step = pendingStep.withLock({ $0.take() }) { return run(step, on: files) }
    let effects = pendingEffects.withLock { pendingEffects in
      defer { pendingEffects = [] }
      return pendingEffects
    }
    do {
      let entries = effects.compactMap { effect -> JournalEntry? in
        if case .record(let entry) = effect { entry } else { nil }
      }
      writes.store(true, ordering: .relaxed)
      defer { writes.store(false, ordering: .relaxed) }
      awaitLease()
      let start = BootClock.boot()
      let bytes = try files.append(entries, at: clock.now().wall)
      times.recordMicroseconds((BootClock.boot() - start).microseconds)
      self.bytes.increment(by: bytes)
      StageTrace.shared?.add(.syncs)
      StageTrace.shared?.end(.journal)
      StageTrace.shared?.end(.journalBack)
      compactor.appended(bytes: bytes, at: files.position)
    } catch {
      fail(error)
    }
    performIfLeading(effects)
    performIfLeading(followingEffects.withLock { $0.take() } ?? [])
    isFree.signal()
  }

  /// Performs effects if this master still leads. Otherwise its decisions may be void, and the process ends.
  private func performIfLeading(_ effects: [MasterEffect]) {
    awaitLease()
    for effect in effects { perform(effect) }
  }

  /// Waits while it is unknown whether this master still leads.
  private func awaitLease() {
    while !lease.isHeld {
      if lease.isLost { fail(JournalError(.locked, "the leader lease expired")) }
      Thread.sleep(forTimeInterval: 0.01)
    }
  }

  /// Waits until all effects are performed, and accepts no more.
  ///
  /// If the wait takes too long, effects are lost. That is safe, because they haven't left the process.
  /// - Returns: `false` if a write is still under way.
  func close() -> Bool { isFree.wait(for: .seconds(3)) }
}
