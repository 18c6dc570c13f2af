import Glibc
package import ReeveModel
import Synchronization

/// The data files of a node: task outputs, uploads and copies from other nodes.
///
/// Can be used from several threads. Stored files never change. New content of a name is a new file that
/// replaces the old one by renaming. If a file is modified anyway, its stamp shows that, and the file is
/// dropped.
package final class DataStore: Sendable {
  struct Row: Sendable {
    var held: HeldData
    var stamp: FileStamp
    /// The file's location.
    var path: String
    var changes = StatusChanges()
  }

  private struct State {
    var rows: [DataName: Row] = [:]
    var index: DataIndex
  }

  let directory: String
  private let state: Mutex<State>
  /// Held while a part of an uploaded archive is written.
  let uploading = Mutex(())

  /// Opens the store and keeps the valid files of earlier agents.
  ///
  /// After a reboot, it verifies the checksum of every file, because the last writes may not have reached the
  /// disk. Otherwise it verifies only those with another stamp, such as all files of a copied directory.
  /// - Parameter directory: the node's directory. The store is its subdirectory `store`.
  /// - Throws: if the store can't be created or read.
  package init(directory: String) throws {
    self.directory = "\(directory)/store"
    DirectoryRemoval.remove(self.directory + "/sandboxes", in: self.directory)
    for path in ["", "/objects", "/incoming", "/sandboxes"] { try Files.makeDirectory(self.directory + path) }
    var (index, indexedFiles, isOfThisBoot) = try DataIndex.open(directory: self.directory)
    var rows: [DataName: Row] = [:]
    for row in indexedFiles {
      let path = Self.object(row.held.item.name, in: self.directory)
      guard let stamp = FileStamp(path: path),
        isOfThisBoot && stamp == row.stamp || Self.isWhole(path, row.held.item)
      else { continue }
      rows[row.held.item.name] = Row(held: row.held, stamp: stamp, path: path, changes: .unknown)
    }
    try index.rewrite(rows.values.map { DataIndex.IndexedFile(held: $0.held, stamp: $0.stamp) })
    try GroupSync.shared.sync([self.directory])
    state = Mutex(State(rows: rows, index: index))
    // A power cut may have left holes in incomplete files, and objects of S3 have no known checksum.
    removeOldParts(all: !isOfThisBoot)
  }

  /// Incomplete files are deleted after this time, in seconds.
  private static let partsAge: Int64 = 86_400

  /// Deletes files whose transfer nobody has continued.
  package func removeOldParts(all: Bool = false) {
    let directory = "\(directory)/incoming"
    for name in (try? Files.list(directory)) ?? [] {
      guard let stamp = FileStamp(path: "\(directory)/\(name)") else { continue }
      if all || stamp.modifiedNanos / 1_000_000_000 < Int64(time(nil)) - Self.partsAge {
        Glibc.unlink("\(directory)/\(name)")
      }
    }
  }

  static func isWhole(_ path: String, _ item: DataItem) -> Bool {
    let file = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC)
    guard file >= 0 else { return false }
    defer { close(file) }
    var sum = RunningChecksum()
    return (try? sum.add(all: file, called: path)) == item.size && (try? sum.value()) == item.checksum
  }

  /// All data in the store, sorted by name.
  package var held: [HeldData] {
    state.withLock { $0.rows.values.map(\.held) }.sorted { $0.item.name < $1.item.name }
  }

  var rows: [Row] { state.withLock { Array($0.rows.values) } }

  func row(_ name: DataName) -> Row? { state.withLock { $0.rows[name] } }

  /// Adds or removes a link to a stored file, without taking that for a write.
  func changeLinks<Value: Sendable>(of name: DataName, _ change: () -> Value) -> Value {
    state.withLock { state in
      guard let path = state.rows[name]?.path else { return change() }
      state.rows[name]?.changes.observe(path)
      defer { state.rows[name]?.changes.ignoreChange(of: path) }
      return change()
    }
  }

  /// Changes the stamp of a file that a task has written to, even if the task has restored its time.
  func revealWrites(to name: DataName) {
    let observed = state.withLock { state -> Row? in
      guard let path = state.rows[name]?.path else { return nil }
      state.rows[name]?.changes.observe(path)
      return state.rows[name]
    }
    guard let row = observed, row.changes.foreignCount != row.changes.verifiedCount else { return }
    let isWhole = Self.isWhole(row.path, row.held.item)
    state.withLock { state in
      guard state.rows[name]?.stamp == row.stamp, FileStamp(path: row.path) == row.stamp else { return }
      if isWhole {
        state.rows[name]?.changes.verifiedCount = row.changes.foreignCount
      } else {
        let otherTime = timespec(tv_sec: Int(row.stamp.modifiedNanos / 1_000_000_000) - 2, tv_nsec: 0)
        utimensat(AT_FDCWD, row.path, [otherTime, otherTime], AT_SYMLINK_NOFOLLOW)
      }
    }
  }

  /// Returns the path of a stored file.
  ///
  /// Its file name is a checksum of the data's name, which may be too long or contain any characters.
  static func object(_ name: DataName, in directory: String) -> String {
    "\(directory)/objects/\(fileName(of: name))"
  }

  static func fileName(of name: DataName) -> String {
    var sum = RunningChecksum()
    Array(name.description.utf8).withUnsafeBytes { sum.add($0) }
    return (try? sum.value())?.description ?? ""
  }

  /// Moves a complete file into the store.
  func install(_ staged: Row) throws(DataError) {
    let name = staged.held.item.name
    var row = staged
    row.path = Self.object(name, in: directory)
    do {
      // Renames and updates the table under one lock, so that readers never see a mixture.
      try state.withLock { state in
        guard rename(staged.path, row.path) == 0 else {
          throw FileError(action: "move \(name) into place", errno: errno)
        }
        row.held = row.held.replacing(state.rows[name]?.held)
        try state.index.append(DataIndex.IndexedFile(held: row.held, stamp: row.stamp))
        state.rows[name] = row
      }
    } catch { throw DataError(.system, "\(error)") }
    // `rename` does nothing if both names belong to the same file.
    Glibc.unlink(staged.path)
  }

  /// Moves a file from `part(of:)` into the store, as a copy whose checksum wasn't known before.
  package func keepCopy(at path: String, as name: DataName) throws(DataError) -> DataItem {
    let file = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC)
    defer { if file >= 0 { close(file) } }
    guard file >= 0, fchmod(file, 0o444) == 0, let stamp = FileStamp(file: file) else {
      throw DataError(.system, "can't open \(path): \(String(cString: strerror(errno)))")
    }
    var sum = RunningChecksum()
    let size = try sum.add(all: file, called: path)
    let item = DataItem(name: name, size: size, checksum: try sum.value())
    try install(Row(held: HeldData(item, isCopy: true), stamp: stamp, path: path))
    return item
  }

  /// Deletes files from the store.
  package func drop(_ names: [DataName]) {
    for name in names {
      let row = state.withLock { state -> Row? in
        guard let row = state.rows.removeValue(forKey: name) else { return nil }
        state.index.remove(name)
        return row
      }
      if let row { Glibc.unlink(row.path) }
    }
  }

  /// Drops files that were changed or removed by another program.
  /// - Returns: the given names that the store doesn't have any more.
  package func dropChanged(_ names: [DataName]) -> [DataName] {
    names.filter { name in
      guard let row = row(name) else { return true }
      guard FileStamp(path: row.path) != row.stamp else { return false }
      return state.withLock { state in
        guard state.rows[name]?.stamp == row.stamp else { return state.rows[name] == nil }
        state.rows[name] = nil
        state.index.remove(name)
        Glibc.unlink(row.path)
        return true
      }
    }
  }

  /// Returns the number of bytes that have arrived of an incomplete file.
  package func partBytes(of item: DataItem, isKept: Bool = false) -> Int64 {
    min(FileStamp(path: part(of: item, isKept: isKept))?.size ?? 0, item.size)
  }

  /// Returns the path for a file while it is incomplete.
  ///
  /// A file that is kept for another node has a separate one, because a task may fetch it at the same time.
  package func part(of item: DataItem, isKept: Bool = false) -> String {
    "\(directory)/incoming/\(Self.fileName(of: item.name))-\(item.checksum)\(isKept ? "-taken" : "")"
  }

  // MARK: Reading

  /// Opens a file of the store.
  /// - Throws: `.missing` if there is no file with this name and checksum. `.damaged` if it was changed.
  package func read(_ name: DataName, _ checksum: DataChecksum) throws(DataError) -> FileReader {
    guard let row = row(name), row.held.item.checksum == checksum else {
      throw DataError(.missing, "\(name.unbound) with the checksum \(checksum) not found on this node")
    }
    let file = open(row.path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC)
    guard file >= 0 else { throw changed(name) }
    guard FileStamp(file: file) == row.stamp else {
      close(file)
      throw changed(name)
    }
    return FileReader(file, size: row.stamp.size)
  }

  func changed(_ name: DataName) -> DataError {
    DataError(.damaged, "\(name.unbound) was changed or removed by another process")
  }
}
