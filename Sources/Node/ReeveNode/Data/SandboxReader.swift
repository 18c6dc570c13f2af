import Glibc
package import ReeveModel

/// Lists and opens the files of a sandbox, during and after the run of its task.
package final class SandboxReader: Sendable {
  /// The opened sandbox. It stays the same if the directory is moved at the end of the task.
  private let directory: Int32
  private let files: SandboxFiles
  /// `nil`: the sandbox has no uploaded files.
  private let upload: UploadMark?

  /// - Returns: `nil` if there is no sandbox, because the task has left no files.
  /// - Throws: `.system` if it can't be opened.
  package init?(_ path: String) throws(DataError) {
    let opened = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
    let reason = errno
    directory = opened
    // The last part is `.`, because links aren't followed there.
    files = SandboxFiles(root: "/proc/self/fd/\(opened)/.")
    upload = UploadMark(of: path)
    if opened < 0 {
      if [ENOENT, ENOTDIR, ELOOP].contains(reason) { return nil }
      throw DataError(.system, "can't open the sandbox: \(String(cString: strerror(reason)))")
    }
  }

  deinit { if directory >= 0 { close(directory) } }

  /// Opens a regular file. Links are not followed.
  package func read(_ path: String) throws(DataError) -> FileReader {
    try Self.check(path)
    let file = try files.openOwn(path)
    guard !DamageMark.isSet(on: file) else {
      close(file)
      throw DataError(.damaged, "a task has changed it while using it as an input")
    }
    return FileReader(file, size: FileStamp(file: file)?.size ?? 0)
  }

  /// Lists files, directories with their content, and the files that match a pattern.
  ///
  /// Unchanged files of an upload are left out, unless a path names them.
  /// - Parameter paths: empty: everything.
  /// - Returns: the files, which are read page by page.
  /// - Throws: `.missing` if nothing is there.
  package func list(_ paths: [String]) throws(DataError) -> SandboxListing {
    guard !paths.isEmpty else { return SandboxListing(self, try entries(in: "")) }
    var sandboxEntries: [SandboxEntry] = []
    for path in paths {
      try Self.check(path)
      let matches = try files.paths(matching: path)
      let matchingEntries = (matches.isEmpty ? [path] : matches).compactMap { entry(at: $0) }
      guard !matchingEntries.isEmpty else { throw DataError(.missing, "\(path.quoted) not found") }
      sandboxEntries += matchingEntries
    }
    return SandboxListing(self, sandboxEntries)
  }

  private static func check(_ path: String) throws(DataError) {
    guard TaskFile(path: path, kind: .file).isPathValid else {
      throw DataError(
        .missing,
        "invalid sandbox path \(path.quoted); use a relative path, such as \"results/a.csv\""
      )
    }
  }

  /// - Returns: `nil` if nothing is there.
  private func entry(at path: String) -> SandboxEntry? {
    let (parent, name) = files.openParent(of: path)
    guard parent >= 0 else { return nil }
    defer { close(parent) }
    return entry(name, in: parent, path: path, nil)
  }

  /// Lists a directory, sorted by name.
  fileprivate func entries(in path: String) throws(DataError) -> [SandboxEntry] {
    let (directory, _) = files.openParent(of: path.isEmpty ? "." : "\(path)/.")
    guard directory >= 0, let stream = fdopendir(directory) else {
      let reason = String(cString: strerror(errno))
      if directory >= 0 { close(directory) }
      throw DataError(.system, reason)
    }
    defer { closedir(stream) }
    let upload = upload?.isInPlace(directory, at: path) == true ? upload : nil
    var sandboxEntries: [SandboxEntry] = []
    while let next = readdir(stream) {
      let name = withUnsafeBytes(of: &next.pointee.d_name) { ForeignText($0.prefix { $0 != 0 }) }
      guard let text = name.text else {
        // No message can contain such a name.
        let displayPath = (path.isEmpty ? "" : "\(path)/") + name.quoted.dropFirst().dropLast()
        let file = TaskFile(path: displayPath, kind: .other, problem: "its name isn't UTF-8")
        sandboxEntries.append(SandboxEntry(file: file, isUploaded: false))
        continue
      }
      if text == "." || text == ".." || path.isEmpty && Slot.isOwnFile(text) { continue }
      let fullPath = path.isEmpty ? text : "\(path)/\(text)"
      if let entry = entry(text, in: directory, path: fullPath, upload) { sandboxEntries.append(entry) }
    }
    return sandboxEntries.sorted { $0.file.path < $1.file.path }
  }

  /// - Returns: `nil` if the file was deleted meanwhile.
  private func entry(_ name: String, in directory: Int32, path: String, _ upload: UploadMark?)
    -> SandboxEntry?
  {
    var fileStatus = stat()
    guard fstatat(directory, name, &fileStatus, AT_SYMLINK_NOFOLLOW) == 0 else { return nil }
    var file = TaskFile(path: path, kind: .other, modified: WallTime(fileStatus.st_mtim))
    switch fileStatus.st_mode & S_IFMT {
    case S_IFREG:
      file.kind = .file
      file.size = Int64(fileStatus.st_size)
      file.isExecutable = fileStatus.st_mode & S_IXUSR != 0
    case S_IFDIR: file.kind = .directory
    case S_IFLNK:
      file.kind = .link
      let target = ForeignText(Self.target(of: name, in: directory))
      file.target = target.text ?? ""
      if target.text == nil { file.problem = "its target isn't UTF-8" }
    default: break
    }
    return SandboxEntry(file: file, isUploaded: upload?.isUnchanged(fileStatus) ?? false)
  }

  private static func target(of name: String, in directory: Int32) -> [UInt8] {
    [UInt8](unsafeUninitializedCapacity: Int(PATH_MAX)) { room, count in
      count = room.withMemoryRebound(to: CChar.self) { room in
        room.baseAddress.map { max(0, readlinkat(directory, name, $0, room.count)) } ?? 0
      }
    }
  }
}

private struct SandboxEntry {
  var file: TaskFile
  /// Whether the file belongs to an upload, and the task hasn't changed it.
  var isUploaded: Bool
}

/// Goes through files in the order of their paths. Each directory comes before its content.
package struct SandboxListing: Sendable {
  private let sandbox: SandboxReader
  /// The next file is the last one.
  private var pending: [SandboxEntry]

  fileprivate init(_ sandbox: SandboxReader, _ files: [SandboxEntry]) {
    self.sandbox = sandbox
    pending = files.reversed()
  }

  package var isEmpty: Bool { pending.isEmpty }

  /// Returns the next files. Only the last page can be empty.
  package mutating func next(atMost count: Int) -> [TaskFile] {
    var page: [TaskFile] = []
    while page.count < count, let entry = pending.popLast() {
      var file = entry.file
      if file.kind == .directory {
        do throws(DataError) { pending += try sandbox.entries(in: file.path).reversed() } catch {
          file.problem = "\(error)"
        }
      }
      if !entry.isUploaded || !file.problem.isEmpty { page.append(file) }
    }
    return page
  }
}
