import Foundation
import ReeveClient
import ReeveModel
import ReeveOutput
import Synchronization

/// A directory of the user that gets the files of a sandbox.
///
/// A file appears under its name when it is complete.
final class TargetDirectory: Sendable {
  private struct TargetDirectoryState {
    /// The file that is being written. -1: none.
    var file: Int32 = -1
    /// Its name until it is complete.
    var part = ""
    var isNamed = false
    var result = FetchResult()
  }

  /// `O_TMPFILE` without `O_DIRECTORY`. Swift doesn't see it, because it needs `_GNU_SOURCE`.
  private static let unnamed: Int32 = 0o20_000_000

  let path: String
  private let files: [String: TaskFile]
  private let state = Mutex(TargetDirectoryState())

  /// - Parameters:
  ///   - path: The directory. It is created with the first file.
  ///   - files: The files to write.
  init(_ path: String, for files: [TaskFile]) {
    self.path = path
    self.files = Dictionary(files.map { ($0.path, $0) }) { $1 }
  }

  deinit { state.withLock { Self.discard(&$0) } }

  /// The files written so far.
  var result: FetchResult { state.withLock { $0.result } }

  /// The path as users would write it.
  static func path(of name: String, in directory: String) -> String {
    if name.isEmpty { return directory }
    return directory == "." ? name : directory + (directory.hasSuffix("/") ? "" : "/") + name
  }

  private func path(of name: String) -> String { Self.path(of: name, in: path) }

  // MARK: Existing files

  /// Describes what the user has at the place of a file. `nil`: nothing.
  static func find(_ file: TaskFile, in directory: String) -> FetchPlan.LocalFile? {
    let path = Self.path(of: file.path, in: directory)
    var found = stat()
    // The user may have replaced a directory with a link to another disk.
    guard (file.kind == .directory ? stat(path, &found) : lstat(path, &found)) == 0 else { return nil }
    let modified = Int64(found.st_mtim.tv_sec) * 1_000_000 + Int64(found.st_mtim.tv_nsec) / 1_000
    switch found.st_mode & S_IFMT {
    case S_IFREG:
      return .init(kind: .file, size: Int64(found.st_size), modified: WallTime(microseconds: modified))
    case S_IFDIR: return .init(kind: .directory)
    case S_IFLNK:
      let target = try? FileManager.default.destinationOfSymbolicLink(atPath: path)
      return .init(kind: .link, target: target ?? "")
    default: return .init(kind: .other)
    }
  }

  /// Throws if the file system has less than `bytes` free.
  func checkSpace(for bytes: Int64) throws {
    try makeDirectory("")
    var found = statvfs()
    guard statvfs(path, &found) == 0 else { return }
    let free = Int64(clamping: UInt64(found.f_bavail) * UInt64(found.f_frsize))
    guard bytes > free else { return }
    throw UnwritableFile(
      path: path,
      reason: "the files have \(Amounts.size(bytes)), and only \(Amounts.size(free)) are free"
    )
  }

  // MARK: Writing

  func makeDirectory(_ name: String) throws(UnwritableFile) {
    try Self.create(path(of: name))
  }

  /// Creates a directory and its missing parents.
  private static func create(_ path: String) throws(UnwritableFile) {
    if mkdir(path, 0o777) == 0 || errno == EEXIST { return }
    guard errno == ENOENT, let slash = path.lastIndex(of: "/"), slash != path.startIndex else {
      throw UnwritableFile(path: path, errno: errno)
    }
    try create(String(path[..<slash]))
    guard mkdir(path, 0o777) == 0 || errno == EEXIST else { throw UnwritableFile(path: path, errno: errno) }
  }

  func makeLink(_ link: TaskFile) throws(UnwritableFile) {
    try makeDirectory(Self.parent(of: link.path))
    let name = path(of: link.path)
    unlink(name)
    guard symlink(link.target, name) == 0 else { throw UnwritableFile(path: name, errno: errno) }
    state.withLock { $0.result.files += 1 }
  }

  /// Writes the next part of a file.
  func write(_ part: FilePart) throws {
    try state.withLock { state in
      guard part.problem.isEmpty else {
        Self.discard(&state)
        return state.result.unreadable.append(.init(path: part.path, reason: part.problem, isFailure: true))
      }
      if part.offset == 0 { try begin(part.path, &state) }
      try write(part, &state)
      if part.isLast { try finish(part, &state) }
    }
  }

  private func begin(_ name: String, _ state: inout TargetDirectoryState) throws(UnwritableFile) {
    Self.discard(&state)
    let parent = Self.parent(of: name)
    try makeDirectory(parent)
    let part = Self.path(of: ".reeve-part-\(getpid())", in: path(of: parent))
    let mode: mode_t = files[name]?.isExecutable == true ? 0o777 : 0o666
    // An unnamed file disappears if this process is interrupted. Not all file systems have such files.
    state.file = open(path(of: parent), O_WRONLY | O_DIRECTORY | Self.unnamed | O_CLOEXEC, mode)
    state.isNamed = state.file < 0
    if state.isNamed {
      state.file = open(part, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, mode)
    }
    guard state.file >= 0 else { throw UnwritableFile(path: path(of: name), errno: errno) }
    state.part = part
  }

  private func write(_ part: FilePart, _ state: inout TargetDirectoryState) throws(UnwritableFile) {
    var written = 0
    while written < part.bytes.count {
      let count = part.bytes.withUnsafeBytes { bytes in
        pwrite(
          state.file,
          bytes.baseAddress?.advanced(by: written),
          bytes.count - written,
          off_t(part.offset) + written
        )
      }
      if count < 0 && errno == EINTR { continue }
      guard count > 0 else { throw UnwritableFile(path: path(of: part.path), errno: errno) }
      written += count
    }
  }

  private func finish(_ part: FilePart, _ state: inout TargetDirectoryState) throws(UnwritableFile) {
    let name = path(of: part.path)
    // The next fetch skips files with the same time and size.
    let modified = files[part.path]?.modified.microseconds ?? 0
    let (seconds, micros) = modified.quotientAndRemainder(dividingBy: 1_000_000)
    let isBefore = micros < 0
    let time = timespec(
      tv_sec: Int(isBefore ? seconds - 1 : seconds),
      tv_nsec: Int(isBefore ? micros + 1_000_000 : micros) * 1_000
    )
    _ = futimens(state.file, [time, time])
    if !state.isNamed {
      let unnamed = "/proc/self/fd/\(state.file)"
      guard linkat(AT_FDCWD, unnamed, AT_FDCWD, state.part, AT_SYMLINK_FOLLOW) == 0 else {
        throw UnwritableFile(path: name, errno: errno)
      }
    }
    let file = state.file
    state.file = -1
    // Some file systems report a full disk only here.
    guard close(file) == 0, rename(state.part, name) == 0 else {
      let reason = errno
      unlink(state.part)
      throw UnwritableFile(path: name, errno: reason)
    }
    state.result.files += 1
    state.result.bytes += part.offset + Int64(part.bytes.count)
  }

  private static func discard(_ state: inout TargetDirectoryState) {
    guard state.file >= 0 else { return }
    close(state.file)
    if state.isNamed { unlink(state.part) }
    state.file = -1
  }

  private static func parent(of name: String) -> String {
    name.lastIndex(of: "/").map { String(name[..<$0]) } ?? ""
  }
}

/// A file that can't be written, for example because the disk is full.
struct UnwritableFile: HintedError {
  let path: String
  let reason: String

  init(path: String, reason: String) { (self.path, self.reason) = (path, reason) }
  init(path: String, errno: Int32) { self.init(path: path, reason: String(cString: strerror(errno))) }

  var message: String { "can't write \(path.quoted): \(reason)" }
  var hint: String { "fix that and repeat the command, which keeps complete files, or choose another --to" }
}
