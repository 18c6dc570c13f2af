import Glibc
import Synchronization

/// The leader's lock on `DIR/lock`, for masters on one machine that share a directory.
///
/// The kernel releases the lock when the process ends. No clean-up is necessary, and standbys notice it at
/// once. The file is never deleted, because two processes could otherwise lock two files of the same name. It
/// contains the `MasterRecord` of the leader.
package final class FileLease: Lease {
  /// The directory of the journal and the other files of the master.
  package let directory: String
  /// Whether another master has led in this directory before.
  package let hadLeader: Bool
  private let file: Descriptor
  private let record: Mutex<MasterRecord>
  /// The claim against masters on other machines. `nil`: only this machine can see the directory.
  private let claim: MachineClaim?

  /// - Parameter directory: The directory. It is created if necessary.
  /// - Throws: `.locked` with the holder's PID if a process, even this one, holds the lock.
  package convenience init(taking directory: String) throws(JournalError) {
    try Directory.make(directory)
    try self.init(taking: directory, on: NetworkFileSystem.name(of: directory))
  }

  /// Takes the lock. If a master on another machine may hold the directory, this waits until that is clear.
  /// - Parameters:
  ///   - directory: The directory. It is created if necessary.
  ///   - fileSystem: The name of the network file system. `nil`: only this machine can see the directory.
  ///   - timing: The times for claims, which tests can shorten.
  ///   - isReserved: Whether to leave the free lock to another master. It gets the last holder's final record.
  /// - Throws: `.locked` if another master holds the directory.
  package init(
    taking directory: String,
    on fileSystem: String?,
    timing: MachineClaim.Timing = .usual,
    unless isReserved: (MasterRecord?) -> Bool = { _ in false }
  ) throws(JournalError) {
    try Directory.make(directory)
    let file = try Descriptor(opening: Self.path(directory), flags: O_RDWR | O_CREAT)
    guard flock(file.number, LOCK_EX | LOCK_NB) == 0 else {
      guard errno == EWOULDBLOCK else { throw .system(errno, "lock", file.path) }
      guard let fileSystem else { throw Self.lockedError(directory) }
      throw .isShared(directory, on: fileSystem, by: Self.holder(of: directory))
    }
    let former = Self.holder(of: directory)
    if isReserved(former) {
      // As in `deinit`, closing the file may not release the lock.
      flock(file.number, LOCK_UN)
      throw Self.lockedError(directory)
    }
    hadLeader = former.map { !$0.address.isEmpty } ?? false
    claim = fileSystem.map { MachineClaim(on: $0, timing) }
    try claim?.awaitOthers(in: directory)
    self.file = file
    self.directory = directory
    var ownRecord = MasterRecord()
    if claim != nil {
      ownRecord.machine = ThisMachine.id
      ownRecord.host = ThisMachine.name
    }
    record = Mutex(ownRecord)
    updateLeaderRecord { _ in }
    // A master on another machine may have written its record at the same moment. The later record wins.
    guard let claim, former?.machine != ownRecord.machine else { return }
    claim.settle()
    renew()
    if !claim.isHeld { throw .isShared(directory, on: claim.fileSystem, by: Self.holder(of: directory)) }
  }

  /// Takes the lock if it is free.
  /// - Returns: `nil` if another master on this machine holds it. The caller can become its standby.
  package static func acquire(_ directory: String) throws(JournalError) -> FileLease? {
    try Directory.make(directory)
    return try acquire(directory, on: NetworkFileSystem.name(of: directory))
  }

  /// Takes the lock on a known file system. Standbys call this many times a second.
  package static func acquire(
    _ directory: String,
    on fileSystem: String?,
    unless isReserved: (MasterRecord?) -> Bool = { _ in false }
  ) throws(JournalError) -> FileLease? {
    do throws(JournalError) {
      return try FileLease(taking: directory, on: fileSystem, unless: isReserved)
    } catch {
      guard error.code == .locked, fileSystem == nil else { throw error }
      return nil
    }
  }

  // The lock is released explicitly, because a child process that is just starting still has the file.
  deinit { flock(file.number, LOCK_UN) }

  /// The record of the master that holds the lock or held it last.
  package static func holder(of directory: String) -> MasterRecord? { MasterRecord.read(path(directory)) }

  /// The record that the last master has left. `nil`: there was none. An unreadable record may be half
  /// written, so it counts as a master.
  static func sign(in directory: String) throws(JournalError) -> MasterRecord? {
    if let record = holder(of: directory) { return record }
    return try Descriptor(opening: path(directory), flags: O_RDONLY).size() > 0
      ? MasterRecord(address: "?") : nil
  }

  package func renew() {
    guard let claim else { return updateLeaderRecord { $0.count += 1 } }
    guard claim.isDue else { return }
    let start = ContinuousClock.now
    // If the file server doesn't answer, the claim expires.
    guard let currentHolder = Self.holder(of: directory) else { return }
    let ownRecord = record.withLock { $0 }
    let isOwn = currentHolder.process == ownRecord.process && currentHolder.machine == ownRecord.machine
    if isOwn { updateLeaderRecord { $0.count += 1 } }
    claim.renewed(at: start, isOwn: isOwn)
  }

  /// On one machine, the leader holds the lock until its process ends.
  package var isHeld: Bool { claim?.isHeld ?? true }
  /// Whether the directory is still this master's. After its removal, another cluster may have the same path.
  package var isInPlace: Bool { file.isInPlace && isHeld }
  package func listens(at address: String, http: String) {
    updateLeaderRecord {
      $0.address = address
      $0.http = http
    }
  }
  package func handOver(to successor: String) { updateLeaderRecord { $0.successor = successor } }
  /// The lock itself stays until the process ends, because its threads may still write. Masters on other
  /// machines needn't wait.
  package func release() {
    if claim?.isHeld ?? false {
      updateLeaderRecord {
        $0.address = ""
        $0.machine = ""
        $0.host = ""
      }
    }
  }

  package func masters() -> [MasterRecord] {
    [Self.holder(of: directory)].compactMap(\.self) + StandbyRecord.all(in: directory)
  }

  /// Changes the leader's record. It is overwritten in place, which also works on a full disk. If the write
  /// fails, others see the old record.
  private func updateLeaderRecord(_ body: (inout MasterRecord) -> Void) {
    record.withLock { record in
      body(&record)
      try? file.write(record.encoded[...], at: 0)
      // Other machines see only data that has reached the file server.
      if claim != nil { try? file.syncData() }
    }
  }

  private static func path(_ directory: String) -> String { directory + "/lock" }

  private static func lockedError(_ directory: String) -> JournalError {
    let holder = holder(of: directory).map { "process \($0.process.pid)" } ?? "another process"
    return JournalError(
      .locked,
      "the journal is in use by \(holder), which holds \(path(directory))",
      hint: "stop that process first, or use another directory"
    )
  }
}

/// Detects that the leader hangs: its counter hasn't changed for the time of a lease.
///
/// Only the time between checks counts, up to a maximum per check. If the machine was suspended or is
/// overloaded, the leader therefore isn't blamed.
package struct LivenessCheck: Sendable {
  private let lease: Duration
  private let checkGapMax: Duration
  private var last: MasterRecord?
  private var unchangedFor = Duration.zero

  package init(lease: Duration, checkGapMax: Duration) {
    self.lease = lease
    self.checkGapMax = checkGapMax
  }

  /// Checks the leader's record.
  /// - Parameters:
  ///   - record: The current record of the leader.
  ///   - elapsed: The time since the last check.
  /// - Returns: Whether the leader hangs.
  package mutating func check(_ record: MasterRecord?, after elapsed: Duration) -> Bool {
    guard let record, record == last else {
      last = record
      unchangedFor = .zero
      return false
    }
    unchangedFor += min(elapsed, checkGapMax)
    return unchangedFor >= lease
  }
}
