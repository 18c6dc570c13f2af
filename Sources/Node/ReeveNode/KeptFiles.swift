import Glibc
package import ReeveModel

/// Files of one owner outside the slots of a node, which are removed together.
package struct KeptFiles: Sendable {
  package enum Content: Hashable, Sendable {
    /// The output and the sandboxes of a job in one old group.
    case oldAttempts(JobID, FileGroup)
    /// The data of a job, and its other attempts. They go together, because outputs have a link in both.
    case job(JobID)
    /// An upload, or a copy from S3 or from a shared directory.
    case input(DataName)
    case checkpoints
    /// A directory in which a driver keeps the images of an account.
    case images(cache: String)
    /// An incomplete transfer, or files of an unknown attempt.
    case remains
  }

  package let content: Content
  /// `nil`: no owner is recorded for such files.
  package let owner: FileOwners.Key?
  /// Files and directories outside the store.
  package var paths: [String] = []
  package var data: [(name: DataName, path: String, inode: UInt64)] = []
  /// The time of the last change. `nil`: the files aren't old.
  package var modified: WallTime?
  package var hasFailed = false
}

/// Lists everything that a node keeps for its users outside the slots.
package struct KeptFileListing: Sendable {
  private let directory: String
  private let archive: AttemptArchive
  private let store: DataStore
  /// `nil`: there is none, or it is on another disk.
  private let sharedCheckpoints: String?

  /// An upload is old after this time without use. Sending many files takes long, and the job follows them.
  private static let uploadStay = TimeSpan.seconds(3_600)

  package init(directory: String, _ archive: AttemptArchive, _ store: DataStore, sharedCheckpoints: String?) {
    self.directory = directory
    self.archive = archive
    self.store = store
    let isOnThisDisk = sharedCheckpoints.flatMap(SandboxUse.device) == SandboxUse.device(of: directory)
    // An operator has chosen this path, so it may be a link. The dot follows it.
    self.sharedCheckpoints = isOnThisDisk ? sharedCheckpoints.map { "\($0)/." } : nil
  }

  /// Lists the files without measuring them. Those that haven't changed after `oldUntil` are old.
  package func list(oldUntil: WallTime, isRunning: (AttemptID) -> Bool) -> [KeptFiles] {
    var kept = results(oldUntil: oldUntil)
    func add(_ content: KeptFiles.Content, _ owner: FileOwners.Key?, _ path: String) {
      kept.append(KeptFiles(content: content, owner: owner, paths: [path]))
    }
    for (name, path) in entries("\(directory)/store/incoming") {
      var status = stat()
      // A file with a second link is being published.
      guard lstat(path, &status) == 0, status.st_nlink == 1 else { continue }
      add(.remains, .file(named: name.prefix { $0 != "-" }), path)
    }
    for (name, path) in entries("\(directory)/steps") where AttemptID(text: name).map(isRunning) != true {
      add(.remains, nil, path)
    }
    for (name, path) in entries("\(directory)/drivers/caches") {
      add(.images(cache: name), .images(in: name), path)
    }
    for (name, path) in entries("\(directory)/checkpoints") {
      add(.checkpoints, .checkpoints(of: name), path)
    }
    let shared: [(name: String, path: String)] = sharedCheckpoints.map { entries($0) } ?? []
    for (name, path) in shared {
      let parts = KeptAttempt.name(ofDirectory: name).split(separator: "/")
      if parts.count > 1 { add(.checkpoints, .job(JobID(String(parts[0]))), path) }
    }
    return kept
  }

  /// The contents of the archive and of the store.
  private func results(oldUntil: WallTime) -> [KeptFiles] {
    var kept = [KeptFiles.Content: KeptFiles]()
    var orphans = [KeptFiles]()
    func add(
      _ content: KeptFiles.Content,
      _ owner: FileOwners.Key,
      _ time: WallTime?,
      _ fill: (inout KeptFiles) -> Void
    ) {
      var files =
        kept.removeValue(forKey: content) ?? KeptFiles(content: content, owner: owner, modified: time)
      files.modified = files.modified.flatMap { known in time.map { max(known, $0) } }
      fill(&files)
      kept[content] = files
    }
    for group in archive.groups {
      let time: WallTime? = !group.isOpen && group.end <= oldUntil ? group.end : nil
      for (part, path) in entries("\(archive.root)/\(group.directoryName)") {
        guard part == "output" || part == "files" else {
          orphans.append(
            KeptFiles(content: .remains, owner: nil, paths: [path], modified: time, hasFailed: true)
          )
          continue
        }
        for (name, path) in entries(path) {
          let job = JobID(KeptAttempt.name(ofDirectory: name))
          add(time == nil ? .job(job) : .oldAttempts(job, group), .job(job), time) {
            $0.paths.append(path)
            $0.hasFailed = group.hasFailed
          }
        }
      }
    }
    let unusedUploads = Set(store.uploads(unusedFor: Self.uploadStay))
    for row in store.rows {
      let item = row.held.item
      let modified = WallTime(microseconds: row.stamp.modifiedNanos / 1_000)
      let isOld = item.name.isUpload ? unusedUploads.contains(item.name) : modified <= oldUntil
      add(
        !item.name.isWritten ? .input(item.name) : .job(JobID(item.name.set)),
        .data(item),
        isOld ? modified : nil
      ) {
        $0.data.append((item.name, row.path, row.stamp.inode))
      }
    }
    return orphans + kept.values
  }

  /// A link has no entries, because a task may have made it.
  private func entries(_ path: String) -> [(name: String, path: String)] {
    guard Files.isUsableDirectory(path) else { return [] }
    return ((try? Files.list(path)) ?? []).filter { !$0.hasPrefix(".") }.map { ($0, "\(path)/\($0)") }
  }
}
