import Glibc
package import ReeveModel
import Synchronization

/// A directory of the machine whose files tasks can read.
///
/// Each answer comes from the disk, so none waits for a scan. Any method blocks if the file system hangs.
package final class SharedDirectory: Sendable {
  package let set: String
  let tree: ConfinedTree
  let checksums: Mutex<ChecksumTable>

  package var path: String { tree.root }

  /// `directory` is that of the node, which keeps the checksums.
  package init(set: String, path: String, keptIn directory: String) {
    self.set = set
    tree = ConfinedTree(root: path)
    checksums = Mutex(ChecksumTable(path: "\(directory)/store/checksums-\(set)"))
  }

  package var exists: Bool { if case .directory = tree.entry(at: "") { true } else { false } }

  package func probe(_ directories: [String]) -> [DirectoryProbe] { directories.map { tree.probe($0) } }

  /// `nil`: the path doesn't lead to a regular file in the data set.
  package func file(at path: String) -> SharedFile? {
    guard case .file(let status) = tree.entry(at: path) else { return nil }
    return file(path, status)
  }

  /// Whether a file is as it was with a stamp. If only its change time differs, the checksum decides.
  package func isUnchanged(_ path: String, since stamp: UInt64) -> Bool {
    guard let current = file(at: path)?.stamp, current << 32 == stamp << 32 else { return false }
    guard current != stamp else { return true }
    guard let checksum = checksums.withLock({ $0[stamp] }) else { return false }
    return (try? hash(path))?.checksum == checksum
  }

  private func file(_ path: String, _ status: stat) -> SharedFile {
    var file = SharedFile(path: path)
    file.size = Int64(status.st_size)
    file.stamp = status.dataSetStamp
    file.checksum = checksums.withLock { $0[status.dataSetStamp] }
    return file
  }

  /// Lists a file, the files below a directory, or those that a pattern selects.
  /// - Returns: `nil` if they are too many, or can't be listed before `deadline`.
  package func list(_ input: String, before deadline: ContinuousClock.Instant) -> [SharedFile]? {
    var files: [SharedFile] = []
    var bytes: Int = 0
    func hasRoom() -> Bool {
      files.count <= Limits.dataNames && bytes <= Limits.referredBytes && .now < deadline
    }
    func add(_ path: String, _ entry: ConfinedTree.Entry, _ patterns: ArraySlice<String>, _ ancestors: [stat])
    {
      var found = SharedFile(path: path)
      switch entry {
      case .absent: return
      case .file where !patterns.isEmpty, .unusable(_, false) where !patterns.isEmpty: return
      case .file(let status): found = file(path, status)
      case .unusable(let problem, _): found.problem = problem
      case .directory(let status) where ancestors.contains(where: status.isSameFile):
        found.problem = ConfinedTree.circle
      case .directory(let status):
        if let part = patterns.first, !PathPattern.hasWildcard(part) {
          let child = path.isEmpty ? part : "\(path)/\(part)"
          return add(child, tree.entry(at: child), patterns.dropFirst(), [])
        }
        return tree.visit(path, matching: patterns.first.map { PathPattern($0) }, while: hasRoom) {
          child,
          entry,
          _ in
          add(
            child,
            entry,
            patterns.dropFirst(),
            patterns.isEmpty ? ancestors + [status] : []
          )
        }
      }
      if (try? DataName(set: set, path: path)) == nil { found.problem = "has an invalid name" }
      bytes += path.utf8.count
      files.append(found)
    }
    add(input, tree.entry(at: input), [], [])
    if files.isEmpty, PathPattern.hasWildcard(input) {
      add("", tree.entry(at: ""), input.rawPathParts[...], [])
    }
    return hasRoom() ? files.sorted { $0.path < $1.path } : nil
  }

  /// Gives a problem to the files that an account can't open. The kernel decides, so ACLs and file servers count too.
  package func restrict(_ files: [SharedFile], to account: Account) -> [SharedFile] {
    let opened = account.withRights { files.map { $0.problem.isEmpty ? openedFile(at: $0.path) : $0 } }
    return files.enumerated().map { i, file in
      if let permitted = opened?[i] { return permitted }
      var denied = SharedFile(path: file.path)
      denied.size = file.size
      denied.problem = "can't be read by your account there"
      return denied
    }
  }

  /// Describes the file that was opened, because a user may have redirected its path since the listing.
  private func openedFile(at path: String) -> SharedFile? {
    guard let (descriptor, status) = try? openFile(path) else { return nil }
    close(descriptor)
    return file(path, status)
  }

  /// Computes the checksum of a file, unless it is known. `isStopped` is called for each part.
  /// - Throws: `.damaged` if the file changes meanwhile, or `.system`.
  @discardableResult package func hash(_ path: String, isStopped: () -> Bool = { false }) throws(DataError)
    -> SharedFile
  {
    let (descriptor, status) = try openFile(path)
    defer { close(descriptor) }
    var file = file(path, status)
    var sum = RunningChecksum()
    guard file.checksum == nil else { return file }
    let size = try sum.add(all: descriptor, called: path, isStopped: isStopped)
    var later = stat()
    guard fstat(descriptor, &later) == 0, later.dataSetStamp == file.stamp, size == file.size else {
      throw DataError(.damaged, "\(path.quoted) changed while it was read")
    }
    let checksum = try sum.value()
    checksums.withLock { $0.add(checksum, for: status.dataSetStamp) }
    file.checksum = checksum
    return file
  }

  /// Opens a version of a file for another node, which verifies the checksum.
  package func read(_ path: String, _ checksum: DataChecksum) throws(DataError) -> FileReader {
    let (descriptor, status) = try openFile(path)
    let reader = FileReader(descriptor, size: Int64(status.st_size))
    guard file(path, status).checksum == checksum else {
      throw DataError(.damaged, "\(path.quoted) has changed")
    }
    return reader
  }

  private func openFile(_ path: String) throws(DataError) -> (Int32, stat) {
    // Opening a device can have effects.
    guard case .file = tree.entry(at: path) else { throw DataError(.missing, "\(path.quoted) is gone") }
    var status = stat()
    let file = tree.open(path)
    if file >= 0, fstat(file, &status) == 0, status.st_mode & S_IFMT == S_IFREG { return (file, status) }
    defer { if file >= 0 { close(file) } }
    throw DataError(.system, "can't open \(path.quoted): \(String(cString: strerror(errno)))")
  }
}
