import Glibc
package import ReeveModel
import Synchronization

// Removes files. They disappear at once, and are deleted later by `emptyTrash`, which may take minutes.
extension AttemptArchive {
  private var trash: String { "\(root)/trash" }

  /// The jobs with files in a group. Their number can be large.
  package func jobs(in group: FileGroup) -> Set<JobID> {
    let path = "\(root)/\(group.directoryName)"
    let names = ["output", "files"].flatMap { (try? Files.list("\(path)/\($0)")) ?? [] }
    return Set(names.map { JobID(KeptAttempt.name(ofDirectory: $0)) })
  }

  /// Removes a closed group, except the files of some jobs.
  /// - Returns: whether the whole group is removed.
  @discardableResult package func remove(_ group: FileGroup, except keptJobs: Set<JobID> = []) -> Bool {
    let path = "\(root)/\(group.directoryName)"
    forgetEvictions(before: group.start)
    guard keptJobs.isEmpty else {
      for job in jobs(in: group).subtracting(keptJobs) {
        state.withLock { state in _ = discard(KeptAttempt.directoryName(job.text), in: path, &state) }
      }
      state.withLock { recordRemoval(group, in: &$0) }
      return false
    }
    return state.withLock { state in
      guard let index = state.groups.firstIndex(of: group) else { return true }
      guard moveToTrash(path, &state) || access(path, F_OK) != 0 else { return false }
      state.groups.remove(at: index)
      state.indexes = state.indexes.filter { !$0.key.hasPrefix("\(path)/") }
      state.lastJob = nil
      recordRemoval(group, in: &state)
      return true
    }
  }

  /// Removes all files of a job. An empty pack shows that later.
  /// - Returns: whether there were any.
  package func remove(_ job: JobID) -> Bool {
    let name = KeptAttempt.directoryName(job.text)
    return state.withLock { state in
      var hadAnyFiles = false
      for group in paths(with: name, in: &state) {
        let discarded = discard(name, in: group, &state)
        guard discarded != .nothing else { continue }
        if discarded == .files { hadAnyFiles = true }
        mkdir("\(group)/output", 0o755)
        try? Files.makeEmptyFile("\(group)/output/\(name)")
      }
      return hadAnyFiles
    }
  }

  /// The file `evicted-JOB` has the time until which attempts of the job have lost their files.
  private static let evictionMarker = "evicted-"

  /// Deletes the files of a job now, to make room. `group`: only those in this closed group.
  package func evict(_ job: JobID, from group: FileGroup? = nil) {
    let name = KeptAttempt.directoryName(job.text)
    let marker = "\(root)/\(Self.evictionMarker)\(name)"
    let end = state.withLock { state in
      let end = max(group?.end ?? clock(), timeOfDeletion(marker) ?? .none)
      mark(marker, at: end)
      for path in group.map({ ["\(root)/\($0.directoryName)"] }) ?? paths(with: name, in: &state) {
        discard(name, in: path, &state)
      }
      if let group {
        let path = "\(root)/\(group.directoryName)"
        for part in ["output", "files"] { rmdir("\(path)/\(part)") }
        if rmdir(path) == 0 { state.groups.removeAll { $0 == group } }
      }
      return end
    }
    emptyTrash()
    // The disk may have had no inode for the marker.
    mark(marker, at: end)
  }

  private func mark(_ marker: String, at time: WallTime) {
    try? Files.makeEmptyFile(marker)
    let (seconds, micros) = Int(time.microseconds).quotientAndRemainder(dividingBy: 1_000_000)
    let stamp = timespec(tv_sec: seconds, tv_nsec: micros * 1_000)
    utimensat(AT_FDCWD, marker, [stamp, stamp], AT_SYMLINK_NOFOLLOW)
  }

  /// Deletes the markers of files that would have expired by now.
  private func forgetEvictions(before time: WallTime) {
    for name in (try? Files.list(root)) ?? [] where name.hasPrefix(Self.evictionMarker) {
      guard let end = timeOfDeletion("\(root)/\(name)"), end < time else { continue }
      for hasFailed in [false, true] {
        state.withLock { recordRemoval(FileGroup(start: end, end: end, hasFailed: hasFailed), in: &$0) }
      }
      unlink("\(root)/\(name)")
    }
  }

  /// Why there is no output of an attempt.
  package enum Absence: Sendable {
    /// Its job's files were deleted.
    case deleted
    /// Files from that time were removed, because they were old.
    case removed
    /// Its job's files were removed to make room.
    case evicted
  }

  /// - Parameters:
  ///   - attempt: the attempt.
  ///   - ended: when it ended. `.none`: unknown.
  /// - Returns: `nil` if the attempt hasn't written anything, or that is unknown.
  package func absence(of attempt: ArchivedAttempt, ended: WallTime) -> Absence? {
    guard ended != .none else { return nil }
    return state.withLock { state in
      let job = Self.jobDirectoryName(of: attempt.task)
      for group in paths(with: job, in: &state) {
        if let deleted = timeOfDeletion("\(group)/output/\(job)"), ended <= deleted { return .deleted }
      }
      if let end = timeOfDeletion("\(root)/\(Self.evictionMarker)\(job)"), ended <= end { return .evicted }
      guard let removed = state.removed[attempt.hasFailed], ended <= removed else {
        return nil
      }
      return .removed
    }
  }

  /// - Returns: `nil` unless the pack is empty.
  private func timeOfDeletion(_ pack: String) -> WallTime? {
    var fileStatus = stat()
    guard lstat(pack, &fileStatus) == 0, fileStatus.st_size == 0 else { return nil }
    return WallTime(fileStatus.st_mtim)
  }

  /// Deletes removed files from the disk.
  package func emptyTrash() {
    for name in (try? Files.list(trash)) ?? [] { DirectoryRemoval.remove("\(trash)/\(name)", in: trash) }
  }

  /// Moves a directory of a slot to the trash. Does nothing if a task has replaced the slot with a link.
  /// - Returns: its new path. `nil`: it wasn't moved.
  @discardableResult func discard(_ path: String) -> String? {
    guard let end = path.lastIndex(of: "/"), Files.isUsableDirectory(String(path[..<end])) else { return nil }
    // Moving a directory requires write permission to it.
    _ = Files.unlock(path)
    return state.withLock { moveToTrash(path, &$0) ? "\(trash)/\($0.trashed)" : nil }
  }

  /// Deletes a directory of a slot now, which may take minutes.
  package func delete(_ path: String) {
    if let trashedName = discard(path) { DirectoryRemoval.remove(trashedName, in: trash) }
  }

  /// The part of a group that belongs to a job.
  private enum DiscardedFiles {
    case nothing, files
    /// An empty pack. It shows that the files were deleted.
    case marker
  }

  /// Moves everything of a job to the trash.
  @discardableResult
  private func discard(_ job: String, in group: String, _ state: inout State) -> DiscardedFiles {
    let pack = "\(group)/output/\(job)"
    if state.pack?.path == pack { state.closePack() }
    state.indexes[pack] = nil
    let isMarked = Files.size(pack) == 0 && unlink(pack) == 0
    let hadOutput = moveToTrash(pack, &state)
    let hadFiles = moveToTrash("\(group)/files/\(job)", &state)
    return hadOutput || hadFiles ? .files : isMarked ? .marker : .nothing
  }

  /// - Returns: whether there was such a file.
  @discardableResult
  private func moveToTrash(_ path: String, _ state: inout State) -> Bool {
    mkdir(trash, 0o700)
    while true {
      state.trashed += 1
      let target = "\(trash)/\(state.trashed)"
      // An earlier agent may have left files with this name.
      if access(target, F_OK) == 0 { continue }
      return rename(path, target) == 0
    }
  }

  /// Notes that files of a group were removed.
  private func recordRemoval(_ group: FileGroup, in state: inout State) {
    let last = state.removed[group.hasFailed]
    guard group.end > last ?? .none else { return }
    let marker = FileGroup(start: group.end, end: group.end, hasFailed: group.hasFailed)
    state.removed[group.hasFailed] = group.end
    let path = "\(root)/\(marker.markerName)"
    if let last {
      let oldGroup = FileGroup(start: last, end: last, hasFailed: group.hasFailed)
      if rename("\(root)/\(oldGroup.markerName)", path) == 0 { return }
    }
    try? Files.makeEmptyFile(path)
  }
}
