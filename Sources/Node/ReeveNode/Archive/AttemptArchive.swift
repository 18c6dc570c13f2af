import Glibc
package import ReeveModel
import Synchronization

/// The output and the files of ended attempts, in `finished` in the node's directory.
///
/// They are in groups by time, so that old ones are found without a look at each file. A group contains
/// `output/JOB` with short outputs, and `files/JOB` with everything else: the directory `ATTEMPT`, and long
/// output in `ATTEMPT.stdout` and `ATTEMPT.stderr`. Attempts without output and files leave nothing.
package final class AttemptArchive: Sendable {
  struct State {
    /// All groups, the oldest first.
    var groups: [FileGroup]
    /// The pack that got the last record.
    var pack: (path: String, file: Int32)?
    /// The positions in packs that were read.
    var indexes: [String: OutputPack.Index] = [:]
    /// The closed groups that contain files of the job that was read last.
    var lastJob: (job: String, groups: [FileGroup])?
    /// The end of the last group that was removed, by `FileGroup.hasFailed`.
    var removed: [Bool: WallTime] = [:]
    /// The number of directories that were moved to the trash.
    var trashed = 0

    mutating func closePack() {
      if let pack { Glibc.close(pack.file) }
      pack = nil
    }
  }

  let root: String
  let state: Mutex<State>
  let clock: @Sendable () -> WallTime

  /// Opens the archive of a node, and closes the groups of earlier agents.
  /// - Parameters:
  ///   - directory: the node's directory, which must exist.
  ///   - clock: returns the current time.
  /// - Throws: if the archive can't be created or read.
  package init(directory: String, clock: @escaping @Sendable () -> WallTime) throws {
    self.clock = clock
    let now = clock()
    let root = "\(directory)/finished"
    self.root = root
    // On a full disk, nothing could be removed without the trash.
    for path in [root, "\(root)/trash"] { try Files.makeDirectory(path) }
    var state = State(groups: [])
    for name in try Files.list(root) {
      if let group = FileGroup(directoryName: name) { state.groups.append(group) }
      if let removed = FileGroup(markerName: name) { state.removed[removed.hasFailed] = removed.end }
    }
    for i in state.groups.indices where state.groups[i].isOpen {
      state.groups[i] = Self.closed(state.groups[i], at: now, in: root)
    }
    state.groups.sort()
    self.state = Mutex(state)
  }

  deinit { state.withLock { $0.closePack() } }

  /// All groups, the oldest first.
  package var groups: [FileGroup] { state.withLock { $0.groups } }

  // MARK: Groups

  /// Closes open groups that are at least this old. Otherwise their files would never get old.
  package func closeGroups(after age: TimeSpan) {
    let now = clock()
    state.withLock { state in
      for i in state.groups.indices {
        let group = state.groups[i]
        // After a clock was set back, the age of files from the future counts from now on.
        let isOver = group.isOpen ? group.start.microseconds + age.microseconds <= now.microseconds : false
        guard isOver || group.start > now || group.end > now else { continue }
        state.groups[i] = Self.closed(group, at: now, in: root)
        state.closePack()
        state.lastJob = nil
      }
      state.groups.sort()
    }
  }

  /// - Returns: the closed group. The same group if its directory can't be renamed.
  private static func closed(_ group: FileGroup, at now: WallTime, in root: String) -> FileGroup {
    let closedGroup = FileGroup(start: min(group.start, now), end: now, hasFailed: group.hasFailed)
    let isClosed = rename("\(root)/\(group.directoryName)", "\(root)/\(closedGroup.directoryName)") == 0
    return isClosed ? closedGroup : group
  }

  /// The path of the open group for new files. It is created if necessary.
  func openGroup(hasFailed: Bool, in state: inout State) throws(FileError) -> String {
    if let group = state.groups.last(where: { $0.isOpen && $0.hasFailed == hasFailed }) {
      return "\(root)/\(group.directoryName)"
    }
    let group = FileGroup(start: unusedStart(hasFailed: hasFailed, in: state), hasFailed: hasFailed)
    let path = "\(root)/\(group.directoryName)"
    // A task may have deleted the parent.
    do { try Files.makeDirectory(path) } catch {
      try Files.makeDirectory(root)
      try Files.makeDirectory(path)
    }
    state.groups.append(group)
    return path
  }

  /// The current time, or a little later. Two groups with the same start could get the same name.
  func unusedStart(hasFailed: Bool, in state: State) -> WallTime {
    var start = clock()
    while state.groups.contains(where: { $0.start == start && $0.hasFailed == hasFailed }) {
      start.microseconds += 1
    }
    return start
  }

  // MARK: Reading

  /// The place of an output stream.
  enum StoredStream {
    case file(directory: String, name: String)
    case pack(String, OutputPack.Extent)
  }

  /// Finds an output stream. `nil`: it is empty or was removed.
  func source(of stream: OutputLog.Stream, task: String, attempt: AttemptID) -> StoredStream? {
    state.withLock { state in
      let job = Self.jobDirectoryName(of: task)
      for group in paths(with: job, in: &state) {
        let files = "\(group)/files/\(job)"
        if Files.size("\(files)/\(attempt).\(stream)") != nil {
          return .file(directory: files, name: "\(attempt).\(stream)")
        }
        // The output may have been stored before the slot was moved.
        if Files.size("\(files)/\(attempt).slot/\(stream)") ?? 0 > 0 {
          return .file(directory: "\(files)/\(attempt).slot", name: stream.rawValue)
        }
        let pack = "\(group)/output/\(job)"
        if let extents = extents(of: attempt, in: pack, &state) {
          return .pack(pack, extents[stream == .stdout ? 0 : 1])
        }
      }
      return nil
    }
  }

  /// The directory with the files that an attempt has left. `nil`: there are none.
  package func workDirectory(task: String, attempt: AttemptID) -> String? {
    state.withLock { state in
      let job = Self.jobDirectoryName(of: task)
      for group in paths(with: job, in: &state) {
        let path = "\(group)/files/\(job)/\(attempt)"
        for path in [path, "\(path).slot/work"] where access(path, F_OK) == 0 { return path }
      }
      return nil
    }
  }

  static func jobDirectoryName(of task: String) -> String {
    KeptAttempt.directoryName(String(task.prefix { $0 != "/" }))
  }

  /// The paths of all groups that may contain files of a job, the newest first.
  func paths(with job: String, in state: inout State) -> [String] {
    let closedGroups: [FileGroup]
    if let last = state.lastJob, last.job == job {
      closedGroups = last.groups
    } else {
      closedGroups = state.groups.filter { group in
        let path = "\(root)/\(group.directoryName)"
        return !group.isOpen && ["output", "files"].contains { access("\(path)/\($0)/\(job)", F_OK) == 0 }
      }
      state.lastJob = (job, closedGroups)
    }
    return (closedGroups + state.groups.filter(\.isOpen)).reversed().map { "\(root)/\($0.directoryName)" }
  }

  /// The maximum number of records whose positions are kept in memory, except for the last pack.
  private static let recordsMax = 1_000_000

  private func extents(of attempt: AttemptID, in pack: String, _ state: inout State)
    -> [OutputPack.Extent]?
  {
    let file = open(pack, O_RDONLY | O_NOFOLLOW | O_CLOEXEC)
    guard file >= 0 else { return nil }
    defer { close(file) }
    if state.indexes[pack] == nil, state.indexes.values.reduce(0, { $0 + $1.count }) > Self.recordsMax {
      state.indexes = [:]
    }
    state.indexes[pack, default: OutputPack.Index()].update(from: file)
    return state.indexes[pack]?.extents(of: attempt, in: file)
  }
}

extension FileGroup {
  private static let failedEnding = ".failed"
  private static let marker = "removed-"

  /// `START` or `START-END` in microseconds since 1970, and `.failed` for failed attempts.
  var directoryName: String {
    "\(start.microseconds)\(isOpen ? "" : "-\(end.microseconds)")\(hasFailed ? Self.failedEnding : "")"
  }

  /// - Returns: `nil` if the directory is no group.
  init?(directoryName name: String) {
    let hasFailed = name.hasSuffix(Self.failedEnding)
    let times = name.dropLast(hasFailed ? Self.failedEnding.count : 0).split(
      separator: "-",
      omittingEmptySubsequences: false
    ).map { Int64($0) }
    guard (1...2).contains(times.count), let start = times[0], let end = times.count == 2 ? times[1] : 0
    else { return nil }
    self.init(
      start: WallTime(microseconds: start),
      end: WallTime(microseconds: end),
      hasFailed: hasFailed
    )
  }

  /// The name of the empty file that shows until when files were removed.
  var markerName: String { "\(Self.marker)\(FileGroup(start: end, hasFailed: hasFailed).directoryName)" }

  /// - Returns: `nil` if the file is no such marker.
  init?(markerName name: String) {
    guard name.hasPrefix(Self.marker),
      let group = FileGroup(directoryName: String(name.dropFirst(Self.marker.count)))
    else { return nil }
    self.init(start: group.start, end: group.start, hasFailed: group.hasFailed)
  }
}
