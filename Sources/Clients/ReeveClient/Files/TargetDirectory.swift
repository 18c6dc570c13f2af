import Foundation
import ReeveAPI
package import ReeveModel
import Synchronization

/// A directory of the user that gets the files of a sandbox.
///
/// A file appears under its name when it is complete.
package final class TargetDirectory: Sendable {
  /// The files and links that were written, and the files that their node couldn't read.
  package struct CopiedFiles: Sendable {
    package var count = 0
    package var bytes: Int64 = 0
    /// Files that the user had already.
    package var unchanged = 0
    package var unreadable: [FetchPlan.OmittedFile] = []
  }

  private struct State {
    /// The file that is being written. -1: none.
    var file: Int32 = -1
    /// Its name until it is complete.
    var part = ""
    var isNamed = false
    /// The index of the current file in the plan.
    var index = 0
    var partCount = 0
    var result = CopiedFiles()
  }

  /// `O_TMPFILE` without `O_DIRECTORY`. Swift doesn't see it, because it needs `_GNU_SOURCE`.
  private static let unnamed: Int32 = 0o20_000_000
  /// The extended attribute that names the source of a copy. The client for Python uses it, too.
  private static let originAttribute = "user.reeve.origin"
  private static let extendedAttributes = FileAttributeKey(rawValue: "NSFileExtendedAttributes")

  package let plan: FetchPlan
  private let path: String
  private let origin: String
  private let overwrites: Bool
  private let conflictHint: String
  private let state = Mutex(State())

  /// - Parameters:
  ///   - path: The directory. It is created with the first file.
  ///   - files: The files of the sandbox.
  ///   - sandbox: The sandbox, with its attempt.
  ///   - overwrites: Whether to replace files that differ.
  ///   - conflictHint: The next step for a user who has such files.
  /// - Throws: `conflict` if a file is in the way.
  package init(
    _ path: String,
    for files: [TaskFile],
    of sandbox: AttemptSandbox,
    overwrites: Bool,
    conflictHint: String
  ) throws(Refusal) {
    let origin = "\(sandbox.job)/\(sandbox.task) (attempt \(sandbox.attempt))"
    self.path = path
    self.origin = origin
    self.overwrites = overwrites
    self.conflictHint = conflictHint
    plan = FetchPlan(files, overwrites: overwrites) { file in
      var localFile = Self.find(file, in: path)
      localFile?.isFromSandbox = Self.origin(of: Self.path(of: file.path, in: path)) == origin
      return localFile
    }
    state.withLock { $0.result.unchanged = plan.unchanged }
    if let first = plan.conflicts.first { throw conflict(at: first, others: plan.conflicts.count - 1) }
  }

  deinit { state.withLock { Self.discard(&$0) } }

  /// The files written so far.
  package var result: CopiedFiles { state.withLock { $0.result } }
  /// The regular files that are still to be read, in their order.
  var missingFiles: ArraySlice<TaskFile> { plan.files.dropFirst(state.withLock { $0.index }) }
  var partCount: Int { state.withLock { $0.partCount } }

  /// The path as users would write it.
  private static func path(of name: String, in directory: String) -> String {
    if name.isEmpty { return directory }
    return directory == "." ? name : directory + (directory.hasSuffix("/") ? "" : "/") + name
  }

  private func path(of name: String) -> String { Self.path(of: name, in: path) }

  // MARK: Existing files

  private func conflict(at name: String, others: Int = 0) -> Refusal {
    let othersText = others > 0 ? " and \(Amounts.count(others, "other file"))" : ""
    var message = "\(path(of: name).quoted)\(othersText) would be replaced"
    if let earlier = Self.origin(of: path(of: name)), earlier != origin {
      message += ": your copy is from \(earlier), and the new one from \(origin)"
    }
    return Refusal(.conflict, message, hint: conflictHint)
  }

  /// The attempt from which a file was copied. `nil`: unknown.
  private static func origin(of path: String) -> String? {
    let attributes = try? FileManager.default.attributesOfItem(atPath: path)
    let values = attributes?[extendedAttributes] as? [String: Data]
    return values?[originAttribute].map { String(decoding: $0, as: UTF8.self) }
  }

  /// Not all file systems can record the origin. The next fetch then compares the content.
  private func recordOrigin(of path: String) {
    let values = [Self.originAttribute: Data(origin.utf8)]
    try? FileManager.default.setAttributes([Self.extendedAttributes: values], ofItemAtPath: path)
  }

  /// Describes what the user has at the place of a file. `nil`: nothing.
  private static func find(_ file: TaskFile, in directory: String) -> FetchPlan.LocalFile? {
    let path = Self.path(of: file.path, in: directory)
    var fileStatus = stat()
    // The user may have replaced a directory with a link to another disk.
    guard (file.kind == .directory ? stat(path, &fileStatus) : lstat(path, &fileStatus)) == 0 else {
      return nil
    }
    let modified = Int64(fileStatus.st_mtim.tv_sec) * 1_000_000 + Int64(fileStatus.st_mtim.tv_nsec) / 1_000
    switch fileStatus.st_mode & S_IFMT {
    case S_IFREG:
      return .init(kind: .file, size: Int64(fileStatus.st_size), modified: WallTime(microseconds: modified))
    case S_IFDIR: return .init(kind: .directory)
    case S_IFLNK:
      let target = try? FileManager.default.destinationOfSymbolicLink(atPath: path)
      return .init(kind: .link, target: target ?? "")
    default: return .init(kind: .other)
    }
  }

  /// Throws if the file system has less than `bytes` free.
  private func checkSpace(for bytes: Int64) throws {
    try makeDirectory("")
    var fileSystemStatus = statvfs()
    guard statvfs(path, &fileSystemStatus) == 0 else { return }
    let free = Int64(clamping: UInt64(fileSystemStatus.f_bavail) * UInt64(fileSystemStatus.f_frsize))
    if bytes > free {
      throw UnwritableFile(
        path: path,
        reason: "the files have \(Amounts.size(bytes)), and only \(Amounts.size(free)) are free"
      )
    }
  }

  // MARK: Writing

  /// Creates the directories and links of the plan, if the disk has space for its files.
  func prepare() throws {
    if plan.newBytes > 0 { try checkSpace(for: plan.newBytes) }
    for name in plan.directories { try makeDirectory(name) }
    for link in plan.links { try makeLink(link) }
  }

  private func makeDirectory(_ name: String) throws(UnwritableFile) {
    try Self.create(path(of: name))
  }

  /// Creates a directory and its missing parents.
  private static func create(_ path: String) throws(UnwritableFile) {
    if mkdir(path, 0o777) == 0 || errno == EEXIST { return }
    guard errno == ENOENT, !parent(of: path).isEmpty else {
      throw UnwritableFile(path: path, errno: errno)
    }
    try create(parent(of: path))
    guard mkdir(path, 0o777) == 0 || errno == EEXIST else { throw UnwritableFile(path: path, errno: errno) }
  }

  private func makeLink(_ link: TaskFile) throws(UnwritableFile) {
    try makeDirectory(Self.parent(of: link.path))
    let name = path(of: link.path)
    // An earlier copy may have left a link above this one. From there, `..` could leave the directory.
    var above = link.path
    for step in link.target.rawPathParts where step == ".." {
      above = Self.parent(of: above)
      if Self.find(TaskFile(path: above, kind: .link), in: path)?.kind == .link {
        throw UnwritableFile(path: name, reason: "its target leads out of the link \(path(of: above).quoted)")
      }
    }
    unlink(name)
    guard symlink(link.target, name) == 0 else { throw UnwritableFile(path: name, errno: errno) }
    state.withLock { $0.result.count += 1 }
  }

  /// Writes a part of the first missing file. A file begins again at 0 if the connection was lost.
  func write(_ part: Reeve_Api_V1_ReadFilesResponse) throws {
    try state.withLock { state in
      guard state.index < plan.files.count, case let file = plan.files[state.index], file.path == part.path
      else {
        throw UnwritableFile(path: path(of: part.path), reason: "it wasn't requested")
      }
      state.partCount += 1
      if part.problem.isEmpty {
        if part.offset == 0 { try begin(file, &state) }
        try write(part, &state)
        if part.last { try finish(file, size: part.offset + Int64(part.data.count), &state) }
      } else {
        Self.discard(&state)
        state.result.unreadable.append(.init(path: file.path, reason: part.problem, isFailure: true))
      }
      if part.last { state.index += 1 }
    }
  }

  private func begin(_ file: TaskFile, _ state: inout State) throws(UnwritableFile) {
    Self.discard(&state)
    let parent = Self.parent(of: file.path)
    try makeDirectory(parent)
    let part = Self.path(of: ".reeve-part-\(UInt64.random(in: 0 ... .max))", in: path(of: parent))
    let mode: mode_t = file.isExecutable ? 0o777 : 0o666
    // An unnamed file disappears if this process is interrupted. Not all file systems have such files.
    state.file = open(path(of: parent), O_WRONLY | O_DIRECTORY | Self.unnamed | O_CLOEXEC, mode)
    state.isNamed = state.file < 0
    if state.isNamed {
      state.file = open(part, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, mode)
    }
    guard state.file >= 0 else { throw UnwritableFile(path: path(of: file.path), errno: errno) }
    state.part = part
  }

  private func write(_ part: Reeve_Api_V1_ReadFilesResponse, _ state: inout State)
    throws(UnwritableFile)
  {
    var written = 0
    while written < part.data.count {
      let count = part.data.withUnsafeBytes { bytes in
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

  private func finish(_ source: TaskFile, size: Int64, _ state: inout State) throws {
    let name = path(of: source.path)
    // The next fetch skips files with the same origin, time and size.
    let modified = source.modified.microseconds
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
    defer { unlink(state.part) }
    // Some file systems report a full disk only here.
    guard close(file) == 0 else { throw UnwritableFile(path: name, errno: errno) }
    if plan.comparedPaths.contains(source.path) {
      if FileManager.default.contentsEqual(atPath: state.part, andPath: name) {
        recordOrigin(of: name)
        state.result.unchanged += 1
        return
      }
      guard overwrites else { throw conflict(at: source.path) }
    }
    recordOrigin(of: state.part)
    guard rename(state.part, name) == 0 else { throw UnwritableFile(path: name, errno: errno) }
    state.result.count += 1
    state.result.bytes += size
  }

  private static func discard(_ state: inout State) {
    guard state.file >= 0 else { return }
    close(state.file)
    if state.isNamed { unlink(state.part) }
    state.file = -1
  }

  private static func parent(of name: String) -> String {
    name.rawPathParts.dropLast().joined(separator: "/")
  }
}

/// A file that can't be written, for example because the disk is full.
package struct UnwritableFile: Error {
  let path: String
  let reason: String

  init(path: String, reason: String) {
    self.path = path
    self.reason = reason
  }
  init(path: String, errno: Int32) { self.init(path: path, reason: String(cString: strerror(errno))) }

  package var message: String { "can't write \(path.quoted): \(reason)" }
}
