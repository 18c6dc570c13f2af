import Glibc
import ReeveModel

/// Accesses files below a directory that tasks can write to. Links are never followed, so that no path leads
/// out of it.
struct SandboxFiles {
  /// This path must not be a link either. To allow one, append `/.`.
  let root: String

  /// Returns the paths of all regular files that match a pattern, sorted.
  ///
  /// A pattern without `*`, `?` and `[` is a path.
  /// - Throws: `.missing` if a matching name isn't UTF-8, because no job could request it.
  func paths(matching pattern: String) throws(DataError) -> [String] {
    var matchingPaths: [String] = []
    let parts = pattern.rawPathParts.filter { !$0.isEmpty }
    guard let directory = openRoot().asDescriptor else { return [] }
    try collectFiles(parts[...], in: directory, below: "", into: &matchingPaths)
    return matchingPaths.sorted()
  }

  /// Closes `directory`.
  private func collectFiles(
    _ parts: ArraySlice<String>,
    in directory: Int32,
    below path: String,
    into matchingPaths: inout [String]
  ) throws(DataError) {
    defer { close(directory) }
    guard let part = parts.first else { return }
    for name in try names(matching: part, in: directory) {
      let entryPath = path.isEmpty ? name : "\(path)/\(name)"
      if parts.count == 1 {
        var status = stat()
        let isFile =
          fstatat(directory, name, &status, AT_SYMLINK_NOFOLLOW) == 0 && status.st_mode & S_IFMT == S_IFREG
        if isFile { matchingPaths.append(entryPath) }
      } else if let next = openat(directory, name, Self.directoryFlags).asDescriptor {
        try collectFiles(parts.dropFirst(), in: next, below: entryPath, into: &matchingPaths)
      }
    }
  }

  static let directoryFlags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC

  private func openRoot() -> Int32 { Glibc.open(root, Self.directoryFlags) }

  private func names(matching part: String, in directory: Int32) throws(DataError) -> [String] {
    guard PathPattern.hasWildcard(part) else { return [part] }
    guard let copy = dup(directory).asDescriptor else { return [] }
    guard let stream = fdopendir(copy) else {
      close(copy)
      return []
    }
    defer { closedir(stream) }
    rewinddir(stream)
    var names: [String] = []
    while let entry = readdir(stream) {
      let name = withUnsafeBytes(of: &entry.pointee.d_name) { ForeignText($0.prefix { $0 != 0 }) }
      // Like in shells, `*` and `?` don't match a leading dot.
      let isSelected = (name.bytes + [0]).withUnsafeBufferPointer { bytes in
        bytes.withMemoryRebound(to: CChar.self) { fnmatch(part, $0.baseAddress, FNM_PERIOD) == 0 }
      }
      guard isSelected, name.text != ".", name.text != ".." else { continue }
      guard let text = name.text else {
        throw DataError(
          .missing,
          "\(name.quoted) has a name that isn't UTF-8; rename it, or choose other outputs"
        )
      }
      names.append(text)
    }
    return names
  }

  /// Opens a regular file for reading. The caller closes it.
  func open(_ path: String) throws(DataError) -> Int32 {
    let (directory, last) = openParent(of: path)
    guard directory >= 0 else { throw notReached(path) }
    defer { close(directory) }
    // Opening a pipe must not block.
    let file = openat(directory, last, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
    guard file >= 0 else { throw notReached(path) }
    guard FileStamp(file: file) != nil else {
      close(file)
      throw DataError(.missing, "\(path.quoted) isn't a regular file")
    }
    return file
  }

  /// Like `open`, but rejects files of other users, unless they are read-only files of the store.
  ///
  /// A task can move or link a file into its sandbox without the right to read it.
  func openOwn(_ path: String) throws(DataError) -> Int32 {
    let file = try open(path)
    guard geteuid() == 0 else { return file }
    var sandbox = stat()
    var fileStatus = stat()
    if lstat(root, &sandbox) == 0, fstat(file, &fileStatus) == 0 {
      let isStored = fileStatus.st_uid == 0 && fileStatus.st_mode & 0o666 == 0o444
      if sandbox.st_uid == 0 || fileStatus.st_uid == sandbox.st_uid || isStored { return file }
    }
    close(file)
    throw DataError(.missing, "\(path.quoted) belongs to another user; let the task copy it")
  }

  private func notReached(_ path: String) -> DataError {
    switch errno {
    case ELOOP:
      DataError(.missing, "\(path.quoted) is a symbolic link or lies below one, and links aren't followed")
    case ENOENT: DataError(.missing, "\(path.quoted) not found")
    case EMFILE, ENFILE, ENOMEM, EIO:
      DataError(.system, "\(path.quoted) can't be opened: \(String(cString: strerror(errno)))")
    default: DataError(.missing, "\(path.quoted) can't be opened: \(String(cString: strerror(errno)))")
    }
  }

  /// Opens the directory that contains a path.
  /// - Parameters:
  ///   - path: relative to the root.
  ///   - createsMissing: whether to create missing directories.
  /// - Returns: a descriptor that the caller must close, or -1 with `errno`, and the last part of the path.
  func openParent(of path: String, createsMissing: Bool = false) -> (directory: Int32, name: String) {
    var parts = path.rawPathParts.filter { !$0.isEmpty }
    let last = parts.popLast() ?? ""
    var directory = openRoot()
    for part in parts where directory >= 0 {
      if createsMissing { mkdirat(directory, part, 0o755) }
      let next = openat(directory, part, Self.directoryFlags)
      let reason = errno
      close(directory)
      errno = reason
      directory = next
    }
    return (directory, last)
  }

  /// Removes a file if it still has this inode, and then its empty parent directories.
  func remove(_ path: String, inode: UInt64) {
    guard let directory = openRoot().asDescriptor else { return }
    remove(path.rawPathParts.filter { !$0.isEmpty }[...], inode, in: directory)
  }

  /// Closes `directory`.
  private func remove(_ parts: ArraySlice<String>, _ inode: UInt64, in directory: Int32) {
    defer { close(directory) }
    guard let part = parts.first else { return }
    guard parts.count > 1 else {
      var fileStatus = stat()
      let isSelected =
        fstatat(directory, part, &fileStatus, AT_SYMLINK_NOFOLLOW) == 0 && UInt64(fileStatus.st_ino) == inode
      if isSelected { unlinkat(directory, part, 0) }
      return
    }
    guard let next = openat(directory, part, Self.directoryFlags).asDescriptor else { return }
    remove(parts.dropFirst(), inode, in: next)
    unlinkat(directory, part, AT_REMOVEDIR)
  }
}

extension Int32 {
  /// `nil`: the call has failed.
  fileprivate var asDescriptor: Int32? { self < 0 ? nil : self }
}
