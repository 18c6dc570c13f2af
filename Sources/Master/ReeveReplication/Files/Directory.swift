import Glibc

/// Functions for directories.
enum Directory {
  /// Creates the directory and its parents if necessary. They are durable on return, and only their owner can
  /// enter.
  static func make(_ path: String) throws(JournalError) {
    guard mkdir(path, 0o700) != 0 else { return try sync(parent(of: path)) }
    switch errno {
    case EEXIST: return
    case ENOENT where parent(of: path) != path:
      try make(parent(of: path))
      try make(path)
    default: throw .system(errno, "create the directory", path)
    }
  }

  /// Makes the names in the directory durable.
  static func sync(_ path: String) throws(JournalError) {
    try Descriptor(opening: path, flags: O_RDONLY | O_DIRECTORY).sync()
  }

  /// The names in the directory, unsorted.
  static func names(in path: String) throws(JournalError) -> [String] {
    guard let directory = opendir(path) else { throw .system(errno, "list", path) }
    defer { closedir(directory) }
    var names: [String] = []
    // Only `errno` distinguishes an error from the end of the directory.
    errno = 0
    while let entry = readdir(directory) {
      names.append(
        withUnsafeBytes(of: &entry.pointee.d_name) { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) }
      )
    }
    guard errno == 0 else { throw .system(errno, "list", path) }
    return names
  }

  /// Deletes a directory and its files, if it exists. It must not contain directories.
  static func remove(_ path: String) throws(JournalError) {
    guard access(path, F_OK) == 0 else { return }
    for name in try names(in: path) where name != "." && name != ".." {
      guard unlink("\(path)/\(name)") == 0 else { throw .system(errno, "remove", "\(path)/\(name)") }
    }
    guard rmdir(path) == 0 else { throw .system(errno, "remove", path) }
  }

  /// The free bytes of the file system at `path`. `nil`: unknown.
  static func freeBytes(near path: String) -> UInt? {
    var status = statvfs()
    guard statvfs(path, &status) == 0 else { return nil }
    return status.f_bavail * status.f_frsize
  }

  fileprivate static func parent(of path: String) -> String {
    var path = Substring(path)
    while path.count > 1, path.last == "/" { path.removeLast() }
    guard let slash = path.lastIndex(of: "/") else { return "." }
    return slash == path.startIndex ? "/" : String(path[..<slash])
  }
}

/// Renames a file or a directory, and creates its new parent if necessary. That is durable on return.
package func moveDurably(_ path: String, to target: String) throws(JournalError) {
  try Directory.make(Directory.parent(of: target))
  guard rename(path, target) == 0 else { throw .system(errno, "move", path) }
  for path in [target, path] { try Directory.sync(Directory.parent(of: path)) }
}

/// Makes a directory durable, with all files and directories in it.
package func syncFiles(in path: String) throws(JournalError) {
  for name in try Directory.names(in: path) where name != "." && name != ".." {
    let isDirectory = access("\(path)/\(name)/.", F_OK) == 0
    try isDirectory
      ? syncFiles(in: "\(path)/\(name)") : Descriptor(opening: "\(path)/\(name)", flags: O_RDONLY).sync()
  }
  try Directory.sync(path)
}
