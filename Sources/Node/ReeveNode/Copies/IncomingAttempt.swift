import Glibc
package import ReeveModel

/// The output or the sandbox of an attempt, while it arrives from another node.
///
/// The other node chooses all names, so no link is followed.
package struct IncomingAttempt: Sendable {
  package let attempt: ArchivedAttempt
  let isSandbox: Bool
  /// The sandbox, or the place of long streams.
  let directory: String
  /// The streams that fit into a pack.
  private(set) var shortStreams: [OutputLog.Stream: [UInt8]] = [:]
  /// The files and directories that were made, relative to `directory`.
  private(set) var paths: Set<String> = []
  private let account: Account?

  /// - Parameters:
  ///   - attempt: The attempt.
  ///   - isSandbox: Whether its files arrive. Otherwise its streams do.
  ///   - directory: An unused path on the file system of the archive. The caller deletes what remains there.
  ///   - account: The owner of the files of a sandbox. `nil`: the agent's user.
  package init(_ attempt: ArchivedAttempt, isSandbox: Bool, in directory: String, of account: Account?) {
    self.attempt = attempt
    self.isSandbox = isSandbox
    self.directory = directory
    self.account = account
  }

  /// Creates a file, a directory or a link, or adds bytes to a file. The path of a stream is its name.
  /// - Throws: `.damaged` for an invalid path or range, `.system` if the disk refuses.
  package mutating func write(_ bytes: [UInt8], at offset: Int64, to file: TaskFile) throws(DataError) {
    let stream = file.kind == .file ? OutputLog.Stream(rawValue: file.path) : nil
    guard isSandbox ? file.isPathValid : stream != nil, offset >= 0, offset <= file.size - Int64(bytes.count)
    else { throw DataError(.damaged, "the sender has sent an invalid part of \(file.path.quoted)") }
    if !isSandbox, let stream, bytes.count == file.size, bytes.count <= OutputPack.streamBytes {
      return shortStreams[stream] = bytes
    }
    try makeDirectory()
    let (parent, name) = SandboxFiles(root: directory).openParent(of: file.path)
    defer { if parent >= 0 { close(parent) } }
    let isWritten =
      switch file.kind {
      case .file: parent >= 0 && Self.write(bytes, at: offset, to: file, named: name, in: parent)
      case .directory: mkdirat(parent, name, 0o700) == 0
      case .link: symlinkat(file.target, parent, name) == 0
      case .other: false
      }
    guard isWritten, giveToAccount(name, in: parent) else { throw Self.failure(at: file.path) }
    if file.kind != .link { paths.insert(file.path) }
  }

  /// Adds a published file to the sandbox, so that the node has its bytes only once.
  /// - Throws: `.missing` if the store lacks it, `.system` if the disk refuses.
  package mutating func link(_ name: DataName, from store: DataStore) throws(DataError) {
    try makeDirectory()
    _ = try store.link([name], into: directory)
  }

  private mutating func makeDirectory() throws(DataError) {
    guard paths.insert(".").inserted else { return }
    guard mkdir(directory, 0o700) == 0, giveToAccount(directory, in: AT_FDCWD) else {
      throw Self.failure(at: directory)
    }
  }

  private func giveToAccount(_ name: String, in parent: Int32) -> Bool {
    guard isSandbox, let account else { return true }
    return fchownat(parent, name, account.user, gid_t.max, AT_SYMLINK_NOFOLLOW) == 0
  }

  private static func write(
    _ bytes: [UInt8],
    at offset: Int64,
    to file: TaskFile,
    named name: String,
    in parent: Int32
  ) -> Bool {
    let mode: mode_t = file.isExecutable ? 0o700 : 0o600
    let descriptor = openat(parent, name, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, mode)
    guard descriptor >= 0 else { return false }
    defer { close(descriptor) }
    var status = stat()
    // A second link belongs to the store, whose files never change.
    guard fstat(descriptor, &status) == 0, status.st_nlink == 1 else { return false }
    // The size comes first, because a stream may end with discarded output.
    guard ftruncate(descriptor, off_t(file.size)) == 0, Files.write(bytes[...], to: descriptor, at: offset)
    else { return false }
    Files.setModified(file.modified, of: descriptor)
    return true
  }

  private static func failure(at path: String) -> DataError {
    DataError(.system, "can't write \(path.quoted): \(String(cString: strerror(errno)))")
  }
}
