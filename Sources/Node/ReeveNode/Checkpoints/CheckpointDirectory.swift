import Glibc
package import ReeveModel

/// Stores checkpoints in a directory as `TASK/ATTEMPT-SERIAL.tar.zst`.
///
/// The directory is on a file system that all nodes share, or belongs to one node.
package struct CheckpointDirectory: CheckpointStore {
  private let root: String

  /// Marks the directory. If this file is missing, the file system isn't mounted, and the directory only
  /// looks empty.
  private static let markerFileName = ".reeve-checkpoints"
  private static let fileEnding = Checkpoint.fileEnding
  /// Extension of incomplete files. They may remain if an agent dies.
  private static let partEnding = fileEnding + ".part"

  /// - Throws: if the directory is missing or read-only.
  package init(_ root: String) throws {
    self.root = root
    try Files.makeEmptyFile("\(root)/\(Self.markerFileName)")
    GroupSync.shared.syncParents(of: root)
  }

  private func directory(of task: String) -> String { "\(root)/\(Checkpoint.directoryName(of: task))" }

  private func path(
    _ checkpoint: Checkpoint,
    of task: String,
    ending: String = fileEnding
  ) -> String { "\(directory(of: task))/\(checkpoint)\(ending)" }

  private func checkExists() throws(DataError) {
    guard access("\(root)/\(Self.markerFileName)", F_OK) == 0 else {
      throw DataError(
        .system,
        "\(Self.markerFileName) is missing in \(root); check that the file system is mounted"
      )
    }
  }

  package func list(_ task: String) throws(DataError) -> [Checkpoint] {
    try checkExists()
    return try list(task, ending: Self.fileEnding)
  }

  private func list(_ task: String, ending: String) throws(DataError) -> [Checkpoint] {
    do throws(FileError) {
      return try Files.list(directory(of: task)).compactMap { name in
        name.hasSuffix(ending) ? Checkpoint(name.dropLast(ending.count)) : nil
      }.sorted(by: >)
    } catch {
      if error.errno == ENOENT { return [] }
      throw DataError(.system, "\(error)")
    }
  }

  package func keep(
    _ checkpoint: Checkpoint,
    of task: String,
    _ fill: (String) throws(DataError) -> Bool
  ) throws(DataError) {
    try checkExists()
    let directory = directory(of: task)
    let path = path(checkpoint, of: task)
    let part = self.path(checkpoint, of: task, ending: Self.partEnding)
    // Removes old parts, also one with this name. A process of an earlier agent may still write to it.
    try remove(Self.partEnding, of: task, after: 0) { $0 <= checkpoint }
    do throws(FileError) {
      try Files.makeDirectory(directory)
    } catch {
      throw DataError(.system, "\(error)")
    }
    defer { unlink(part) }
    guard try fill(part) else { return }
    try sync(part)
    guard rename(part, path) == 0 else {
      throw DataError(.system, "can't rename \(part): \(String(cString: strerror(errno)))")
    }
    try sync(directory, "\(root)/.")
    try remove(Self.fileEnding, of: task, after: Checkpoint.keptPerTask) { $0 <= checkpoint }
  }

  /// Removes the matching checkpoints of a task, except the newest `keptCount` ones.
  private func remove(
    _ ending: String,
    of task: String,
    after keptCount: Int,
    where isSelected: (Checkpoint) -> Bool
  ) throws(DataError) {
    for oldCheckpoint in try list(task, ending: ending).filter(isSelected).dropFirst(keptCount) {
      unlink(path(oldCheckpoint, of: task, ending: ending))
    }
  }

  private func sync(_ paths: String...) throws(DataError) {
    do throws(FileError) { try GroupSync.shared.sync(paths) } catch { throw DataError(.system, "\(error)") }
  }

  package func read(
    _ checkpoint: Checkpoint,
    of task: String,
    _ body: (String) throws(DataError) -> Void
  ) throws(DataError) { try body(path(checkpoint, of: task)) }

  /// Opens a checkpoint to send it to another node. Deleting the checkpoint doesn't affect the reader.
  package func reader(of checkpoint: Checkpoint, task: String) throws(DataError) -> FileReader {
    let path = path(checkpoint, of: task)
    let file = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC)
    guard file >= 0, let stamp = FileStamp(file: file) else {
      if file >= 0 { close(file) }
      throw DataError(.missing, "checkpoint \(checkpoint) of task \(task) not found on this node")
    }
    return FileReader(file, size: stamp.size)
  }

  /// Frees the directory of a task with `delete`. The newest checkpoint stays as an empty file, so that the next
  /// attempt can report the loss on any node. A second eviction removes that file, too.
  package static func evict(_ directory: String, delete: (String) -> Void) {
    let newest = (try? Files.list(directory))?.compactMap { Checkpoint(fileName: $0) }.max()
    let path = newest.map { "\(directory)/\($0.fileName)" }
    let wasEvicted = path.map { isEvicted(at: $0) } ?? false
    delete(directory)
    guard let path, !wasEvicted else { return }
    try? Files.makeDirectory(directory)
    try? Files.makeEmptyFile(path)
  }

  static func isEvicted(at path: String) -> Bool { FileStamp(path: path)?.size == 0 }

  /// Whether only the name of a checkpoint is left.
  package func isEvicted(_ checkpoint: Checkpoint, of task: String) -> Bool {
    Self.isEvicted(at: path(checkpoint, of: task))
  }

  /// Returns the seconds since each task's directory last changed, by directory name.
  package func ages() throws(DataError) -> [String: Int] {
    do throws(FileError) {
      return try Files.list(root).reduce(into: [:]) { ages, name in
        var fileStatus = stat()
        guard stat("\(root)/\(name)", &fileStatus) == 0, fileStatus.st_mode & S_IFMT == S_IFDIR else {
          return
        }
        ages[name] = time(nil) - fileStatus.st_mtim.tv_sec
      }
    } catch { throw DataError(.system, "\(error)") }
  }

  package func drop(_ task: String, upTo attempt: AttemptID) throws(DataError) {
    try checkExists()
    for ending in [Self.fileEnding, Self.partEnding] {
      try remove(ending, of: task, after: 0) { $0.attempt <= attempt }
    }
    // Fails if the directory isn't empty.
    rmdir(directory(of: task))
  }
}
