import Glibc
package import ReeveModel
import Synchronization

/// An ended attempt whose files are kept.
package struct ArchivedAttempt: Hashable, Sendable {
  package var id: AttemptID
  /// The name `JOB/TASK`.
  package var task: String
  package var hasFailed: Bool

  package init(_ id: AttemptID, of task: String, hasFailed: Bool) {
    self.id = id
    self.task = task
    self.hasFailed = hasFailed
  }
}

/// The parts of a slot that an attempt has written to.
package struct SlotChanges: OptionSet, Sendable {
  package let rawValue: UInt8
  package init(rawValue: UInt8) { self.rawValue = rawValue }

  package static let stdout = SlotChanges(rawValue: 1)
  package static let stderr = SlotChanges(rawValue: 2)
  /// The working directory, or anything else in the slot.
  package static let work = SlotChanges(rawValue: 4)
  package static let temporary = SlotChanges(rawValue: 8)
  package static let all: SlotChanges = [.stdout, .stderr, .work, .temporary]

  fileprivate func includes(_ stream: OutputLog.Stream) -> Bool {
    contains(stream == .stdout ? SlotChanges.stdout : SlotChanges.stderr)
  }
}

extension ProcessEnd {
  package var changes: SlotChanges {
    var changes: SlotChanges = workTouched ? .work : []
    if hasTemporaryFiles { changes.insert(.temporary) }
    if stdoutBytes > 0 { changes.insert(.stdout) }
    if stderrBytes > 0 { changes.insert(.stderr) }
    return changes
  }
}

// Takes the files of ended attempts out of their slots.
extension AttemptArchive {
  /// Moves output and files out of a slot, so that the next attempt can use it.
  ///
  /// Output is removed from the slot after it was written to the archive. If the agent is killed in between,
  /// it is stored twice, and not lost.
  /// - Parameters:
  ///   - attempt: the attempt, whose processes have all ended.
  ///   - slot: the directory of the slot.
  ///   - changes: the parts of the slot to look at.
  /// - Throws: if something is left in the slot.
  func store(_ attempt: ArchivedAttempt, from slot: String, _ changes: SlotChanges) throws {
    try state.withLock { state in
      let job = Self.jobDirectoryName(of: attempt.task)
      var group: String?
      func openGroup() throws -> String {
        if let group { return group }
        let path = try self.openGroup(hasFailed: attempt.hasFailed, in: &state)
        group = path
        return path
      }
      var shortStreams: [SlotStream] = []
      for stream in OutputLog.Stream.allCases where changes.includes(stream) {
        let slotStream = try SlotStream(stream, in: slot)
        if slotStream.size > OutputPack.streamBytes {
          try move(slotStream.path, to: "\(openGroup())/files/\(job)/\(attempt.id).\(stream)")
          try Files.makeEmptyFile(slotStream.path)
        } else if slotStream.size > 0 {
          shortStreams.append(slotStream)
        }
      }
      if !shortStreams.isEmpty {
        let streams = OutputLog.Stream.allCases.map { stream in
          shortStreams.first { $0.stream == stream }?.bytes ?? []
        }
        try append(OutputPack.record(of: attempt.id, streams), to: "\(openGroup())/output/\(job)", &state)
        for stream in shortStreams { try stream.empty() }
      }
      guard changes.contains(.work) else { return }
      let work = "\(slot)/work"
      // Only an empty directory can be removed. Most tasks that write there clean up.
      if rmdir(work) != 0, errno != ENOENT {
        Slot.removeOwnFiles(from: work)
        if rmdir(work) != 0 { try move(work, to: "\(openGroup())/files/\(job)/\(attempt.id)") }
      }
      try Files.makeDirectory(work)
    }
  }

  /// Stores complete copies from another node, and blocks until they are durable.
  /// - Throws: if the disk refuses. Some attempts may be stored then.
  package func adopt(_ copies: [IncomingAttempt]) throws(FileError) {
    // After a power cut, the archive must not have a name without its content.
    try GroupSync.shared.sync(copies.flatMap { copy in copy.paths.map { "\(copy.directory)/\($0)" } })
    for copy in copies { try state.withLock { state throws(FileError) in try adopt(copy, &state) } }
    try sync(copies.map(\.attempt))
  }

  private func adopt(_ copy: IncomingAttempt, _ state: inout State) throws(FileError) {
    let job = Self.jobDirectoryName(of: copy.attempt.task)
    let group = try openGroup(hasFailed: copy.attempt.hasFailed, in: &state)
    let target = "\(group)/files/\(job)/\(copy.attempt.id)"
    guard !copy.isSandbox else {
      try Files.makeDirectory(copy.directory)
      return try move(copy.directory, to: target)
    }
    for stream in OutputLog.Stream.allCases where copy.paths.contains(stream.rawValue) {
      try move("\(copy.directory)/\(stream)", to: "\(target).\(stream)")
    }
    // Even an empty record is stored, because it shows that the attempt has printed nothing.
    let streams = OutputLog.Stream.allCases.map { copy.shortStreams[$0] ?? [] }
    try append(OutputPack.record(of: copy.attempt.id, streams), to: "\(group)/output/\(job)", &state)
  }

  /// Takes a whole slot that an attempt has damaged. `move` moves it to the given path.
  func takeSlot(of attempt: ArchivedAttempt, _ move: (String) throws -> Void) throws {
    let name = "files/\(Self.jobDirectoryName(of: attempt.task))/\(attempt.id).slot"
    do { try archiveFiles(name, hasFailed: attempt.hasFailed, move) } catch {
      // There may be no space for directories. Then the slot becomes a group of its own. Otherwise its files
      // would fill the disk until the next start of the agent.
      try state.withLock { state in
        let start = unusedStart(hasFailed: true, in: state)
        let group = FileGroup(start: start, end: start, hasFailed: true)
        try move("\(root)/\(group.directoryName)")
        state.groups.append(group)
        state.groups.sort()
      }
    }
  }

  /// Takes a slot with files of an unknown attempt.
  func takeOrphan(_ slot: Slot, _ move: (String) throws -> Void) throws {
    try archiveFiles("orphans/\(slot.number)", hasFailed: true, move)
  }

  /// The lock is held during the move, because a group is renamed when it is closed.
  private func archiveFiles(_ name: String, hasFailed: Bool, _ move: (String) throws -> Void) throws {
    try state.withLock { state in
      let path = "\(try openGroup(hasFailed: hasFailed, in: &state))/\(name)"
      makeParents(of: path)
      try move(path)
    }
  }

  private func move(_ path: String, to target: String) throws(FileError) {
    if rename(path, target) == 0 { return }
    if errno == ENOENT {
      makeParents(of: target)
      if rename(path, target) == 0 { return }
    }
    throw FileError(action: "move \(path) to \(target)", errno: errno)
  }

  /// Creates the missing directories of a path in the archive. The first use of the path shows errors.
  private func makeParents(of path: String) {
    var parent = root
    for part in path.dropFirst(root.count).split(separator: "/").dropLast() {
      parent += "/\(part)"
      mkdir(parent, 0o700)
    }
  }

  private func append(_ record: [UInt8], to path: String, _ state: inout State)
    throws(FileError)
  {
    if state.pack?.path != path {
      state.closePack()
      let flags = O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_CLOEXEC
      var file = open(path, flags, 0o600)
      if file < 0, errno == ENOENT {
        makeParents(of: path)
        file = open(path, flags, 0o600)
      }
      guard file >= 0 else { throw FileError(action: "open \(path)", errno: errno) }
      state.pack = (path, file)
    }
    guard let file = state.pack?.file else { return }
    let count = write(file, record, record.count)
    guard count != record.count else { return }
    let reason = count < 0 ? errno : ENOSPC
    // Half a record would hide the next ones.
    if count > 0 { ftruncate(file, lseek(file, 0, SEEK_CUR) - count) }
    throw FileError(action: "write to \(path)", errno: reason)
  }
}

/// The output that an ended attempt has left in its slot.
private final class SlotStream {
  let stream: OutputLog.Stream
  let path: String
  let size: Int
  /// Empty: it is too long for a pack.
  let bytes: [UInt8]
  private let file: Int32
  /// Whether a process that has escaped from the task may still write to the file.
  private let isShared: Bool

  /// - Throws: if the task has replaced the file.
  init(_ stream: OutputLog.Stream, in slot: String) throws(FileError) {
    let path = "\(slot)/\(stream)"
    let file = Files.open(stream.rawValue, in: slot, O_RDWR)
    guard file >= 0 else { throw FileError(action: "open \(path)", errno: errno) }
    var fileStatus = stat()
    guard fstat(file, &fileStatus) == 0, fileStatus.st_mode & S_IFMT == S_IFREG else {
      close(file)
      throw FileError(action: "read \(path), which isn't a regular file", errno: EINVAL)
    }
    let count = fileStatus.st_size > OutputPack.streamBytes ? 0 : Int(fileStatus.st_size)
    bytes =
      count == 0
      ? []
      : [UInt8](unsafeUninitializedCapacity: count) { room, filled in
        filled = max(0, pread(file, room.baseAddress, count, 0))
      }
    guard bytes.count == count else {
      close(file)
      throw FileError(action: "read \(path)", errno: EIO)
    }
    isShared = count > 0 && (fileStatus.st_nlink != 1 || Files.isOpenElsewhere(file))
    self.stream = stream
    self.path = path
    self.file = file
    size = Int(fileStatus.st_size)
  }

  deinit { close(file) }

  /// Empties the file for the next attempt. A shared one is replaced instead.
  func empty() throws(FileError) {
    if isShared {
      guard unlink(path) == 0 else { throw FileError(action: "remove \(path)", errno: errno) }
      return try Files.makeEmptyFile(path)
    }
    // `truncate` takes milliseconds on ext4, which then writes the next content at once.
    guard ftruncate(file, 0) == 0 else { throw FileError(action: "empty \(path)", errno: errno) }
  }
}
