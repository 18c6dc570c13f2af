import Glibc
import Synchronization

/// The standard input of a node's attempts: files named after them, in `input` in the node's directory.
///
/// A whole input is a regular file, which the supervisor deletes when it has opened it. Otherwise it is a
/// named pipe. This process, the supervisor and its guard keep it open, so that the task still waits for more
/// if one of them is killed.
package final class InputDirectory: Sendable {
  private struct InputPipe {
    /// `nil`: the task hasn't opened the pipe yet.
    var file: Int32?
    var acceptedBytes: UInt64
  }

  private struct State {
    var pipes: [UInt64: InputPipe] = [:]
    /// Whole inputs that the supervisor may not have opened.
    var files: Set<UInt64> = []
  }

  /// The answer to `write`.
  package struct WriteProgress: Equatable, Sendable {
    /// Number of bytes that the attempt has got.
    package var acceptedBytes: UInt64
    /// Whether it takes no more.
    package var isClosed: Bool
  }

  private let directory: String
  private let state = Mutex(State())

  /// The capacity of a pipe. Linux allows it to all users, and otherwise 64 KiB stay.
  private static let pipeBytes: Int32 = 1 << 20
  /// `F_SETPIPE_SZ`. Swift doesn't see it, because it needs `_GNU_SOURCE`.
  private static let setPipeSize: Int32 = 1_031

  /// Deletes the inputs of attempts that don't run any more.
  /// - Parameters:
  ///   - node: the node's directory, which must exist.
  ///   - running: the attempts that the supervisor has reported.
  /// - Throws: if the directory can't be created or read.
  package init(node: String, running: Set<UInt64>) throws(FileError) {
    directory = "\(node)/input"
    try Files.makeDirectory(directory)
    for name in try Files.list(directory) {
      if let attempt = UInt64(name), running.contains(attempt) {
        let acceptedBytes = readAcceptedBytes(by: attempt)
        state.withLock { $0.pipes[attempt] = InputPipe(file: nil, acceptedBytes: acceptedBytes) }
      } else if name.split(separator: ".").first.flatMap({ UInt64($0) }).map({ !running.contains($0) })
        ?? true
      {
        unlink("\(directory)/\(name)")
      }
    }
  }

  deinit { state.withLock { for pipe in $0.pipes.values { if let file = pipe.file { close(file) } } } }

  private func path(_ attempt: UInt64) -> String { "\(directory)/\(attempt)" }

  /// Writes the whole input of an attempt.
  package func create(_ bytes: [UInt8], for attempt: UInt64, owner: Account?) throws(FileError) {
    let path = path(attempt)
    let file = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0o600)
    guard file >= 0 else { throw FileError(action: "create \(path)", errno: errno) }
    defer { close(file) }
    state.withLock { _ = $0.files.insert(attempt) }
    guard Files.write(bytes[...], to: file) else {
      throw FileError(action: "write the standard input to \(path)", errno: errno)
    }
    try changeOwner(path, to: owner)
  }

  /// Creates a pipe for the input of an attempt.
  package func createPipe(for attempt: UInt64, owner: Account?) throws(FileError) {
    let path = path(attempt)
    guard mkfifo(path, 0o600) == 0 else { throw FileError(action: "create \(path)", errno: errno) }
    state.withLock { $0.pipes[attempt] = InputPipe(file: nil, acceptedBytes: 0) }
    try changeOwner(path, to: owner)
  }

  /// Gives an attempt that hasn't started a whole input in place of its pipe.
  ///
  /// - Parameters:
  ///   - attempt: the attempt.
  ///   - file: the input, in the node's directory. It is moved, because copying a large one takes long.
  ///   - owner: the user that must own the file, because the supervisor opens it. `nil`: any user.
  /// - Returns: `false` if the file doesn't exist. The pipe then stays.
  /// - Throws: if it can't be moved, or belongs to another user.
  package func replacePipe(of attempt: UInt64, with file: String, owner: Account? = nil) throws(FileError)
    -> Bool
  {
    guard rename(file, path(attempt)) == 0 else {
      if errno == ENOENT { return false }
      throw FileError(action: "move \(file) to \(path(attempt))", errno: errno)
    }
    state.withLock { state in
      state.pipes[attempt] = nil
      state.files.insert(attempt)
    }
    guard let owner else { return true }
    var fileStatus = stat()
    guard lstat(path(attempt), &fileStatus) == 0, fileStatus.st_mode & S_IFMT == S_IFREG,
      fileStatus.st_uid == owner.user
    else {
      throw FileError(action: "use \(file), which isn't a file of \(owner.name)", errno: EACCES)
    }
    return true
  }

  /// Lets programs open `/dev/stdin`.
  private func changeOwner(_ path: String, to owner: Account?) throws(FileError) {
    if let owner, lchown(path, owner.user, gid_t.max) != 0 {
      throw FileError(action: "change the owner of \(path) to \(owner.name)", errno: errno)
    }
  }

  /// Opens the pipe of an attempt that has started, if it has one.
  package func hold(_ attempt: UInt64) {
    state.withLock { state in
      guard let pipe = state.pipes[attempt], pipe.file == nil else { return }
      state.pipes[attempt]?.file = openPipe(of: attempt)
    }
  }

  /// Writes to a pipe as much as fits now, without what the attempt has got already.
  ///
  /// - Parameters:
  ///   - bytes: the next bytes of the input.
  ///   - offset: the position of the first one.
  ///   - attempt: the attempt.
  /// - Returns: what the attempt has got.
  package func write(_ bytes: [UInt8], at offset: UInt64, to attempt: UInt64) -> WriteProgress {
    state.withLock { state in
      guard var pipe = state.pipes[attempt] else {
        return WriteProgress(acceptedBytes: offset, isClosed: true)
      }
      defer { state.pipes[attempt] = pipe }
      guard offset <= pipe.acceptedBytes, let file = pipe.file ?? openPipe(of: attempt) else {
        return WriteProgress(acceptedBytes: pipe.acceptedBytes, isClosed: false)
      }
      pipe.file = file
      var unwritten = bytes.dropFirst(Int(min(pipe.acceptedBytes - offset, UInt64(bytes.count))))
      while !unwritten.isEmpty {
        let count = unwritten.withUnsafeBytes { Glibc.write(file, $0.baseAddress, $0.count) }
        if count < 0, errno == EINTR { continue }
        // Without a reader, nothing more can be written.
        if count < 0, errno == EPIPE {
          return WriteProgress(acceptedBytes: pipe.acceptedBytes, isClosed: true)
        }
        guard count > 0 else { break }
        unwritten = unwritten.dropFirst(count)
        pipe.acceptedBytes += UInt64(count)
        storeAcceptedBytes(pipe.acceptedBytes, by: attempt)
      }
      return WriteProgress(acceptedBytes: pipe.acceptedBytes, isClosed: false)
    }
  }

  /// - Returns: `nil` if the task hasn't opened the pipe yet, or has closed it.
  private func openPipe(of attempt: UInt64) -> Int32? {
    let file = open(path(attempt), O_WRONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC)
    guard file >= 0 else { return nil }
    _ = fcntl(file, Self.setPipeSize, Self.pipeBytes)
    return file
  }

  /// Deletes the files of an attempt whose input or process has ended.
  ///
  /// After the end of a pipe, call `Supervisor.endInput` first. Otherwise it would stay open if this process
  /// were killed.
  /// - Returns: whether there were any.
  @discardableResult package func remove(_ attempt: UInt64) -> Bool {
    let (pipe, hadFile) = state.withLock {
      ($0.pipes.removeValue(forKey: attempt), $0.files.remove(attempt) != nil)
    }
    guard pipe != nil || hadFile else { return false }
    if let file = pipe?.file { close(file) }
    unlink(path(attempt))
    if pipe != nil { unlink(takenPath(attempt)) }
    return true
  }
}

// The position of a pipe, for the next agent.
extension InputDirectory {
  private func takenPath(_ attempt: UInt64) -> String { "\(path(attempt)).taken" }

  private func storeAcceptedBytes(_ count: UInt64, by attempt: UInt64) {
    let file = open(takenPath(attempt), O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0o600)
    guard file >= 0 else { return }
    withUnsafeBytes(of: count.littleEndian) { _ = pwrite(file, $0.baseAddress, $0.count, 0) }
    close(file)
  }

  private func readAcceptedBytes(by attempt: UInt64) -> UInt64 {
    let file = open(takenPath(attempt), O_RDONLY | O_NOFOLLOW | O_CLOEXEC)
    guard file >= 0 else { return 0 }
    defer { close(file) }
    var count: UInt64 = 0
    withUnsafeMutableBytes(of: &count) { _ = read(file, $0.baseAddress, $0.count) }
    return UInt64(littleEndian: count)
  }
}
