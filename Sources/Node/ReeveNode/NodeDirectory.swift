import Glibc

/// Checks that the node's directory is writable and has free space, and lets tasks into it.
package struct NodeDirectory: Sendable {
  /// Bytes that an unprivileged process can use.
  package struct FreeSpace: Equatable, Sendable {
    package var available: UInt64
    package var total: UInt64
    /// The number of files that the file system can have. 0: it doesn't count them.
    package var inodes: UInt64
    package var freeInodes: UInt64

    /// Whether no more files can be created, even if bytes are free.
    package var hasNoInodes: Bool { inodes > 0 && freeInodes == 0 }
  }

  private let path: String

  package init(_ path: String) { self.path = path }

  /// Lets all users reach their sandboxes and the node's sockets. They can't list any directory on the way.
  ///
  /// The node's directory is `agent/NAME` in the data directory. Private directories in both are closed first,
  /// because they may have relied on the mode of their parent.
  package func openToTasks() throws(FileError) {
    let parts = path.split(separator: "/")
    let agents = parts.dropLast()
    let data = parts.dropLast(2)
    try Self.allowPassage(through: path, closing: ["finished", "store", "input", "checkpoints", "copies"])
    try Self.allowPassage(through: "/" + agents.joined(separator: "/"), closing: [])
    try Self.allowPassage(
      through: "/" + data.joined(separator: "/"),
      closing: ["master", "masters", "log", "checkpoints"]
    )
  }

  private static func allowPassage(through directory: String, closing names: [String]) throws(FileError) {
    var fileStatus = stat()
    guard stat(directory, &fileStatus) == 0, fileStatus.st_mode & 0o011 != 0o011 else { return }
    for name in names {
      let inner = "\(directory)/\(name)"
      if Files.isUsableDirectory(inner), chmod(inner, 0o700) != 0 {
        throw FileError(action: "change the mode of \(inner)", errno: errno)
      }
    }
    guard chmod(directory, fileStatus.st_mode & 0o7777 | 0o011) == 0 else {
      throw FileError(action: "change the mode of \(directory)", errno: errno)
    }
  }

  /// Writes a block and syncs it. This detects read-only file systems and failing disks.
  package func write() throws(FileError) {
    let name = "\(path)/health"
    let file = open(name, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0o600)
    guard file >= 0 else { throw FileError(action: "open \(name) for writing", errno: errno) }
    defer { close(file) }
    let block = [UInt8](repeating: UInt8(ascii: "\n"), count: 512)
    guard pwrite(file, block, block.count, 0) == block.count else {
      throw FileError(action: "write to \(name)", errno: errno)
    }
    guard fdatasync(file) == 0 else { throw FileError(action: "sync \(name)", errno: errno) }
  }

  package func room() throws(FileError) -> FreeSpace {
    var fileSystemStatus = statvfs()
    guard statvfs(path, &fileSystemStatus) == 0 else {
      throw FileError(action: "get the free space in \(path)", errno: errno)
    }
    let unit = UInt64(fileSystemStatus.f_frsize)
    return FreeSpace(
      available: UInt64(fileSystemStatus.f_bavail) * unit,
      total: UInt64(fileSystemStatus.f_blocks) * unit,
      inodes: UInt64(fileSystemStatus.f_files),
      freeInodes: UInt64(fileSystemStatus.f_favail)
    )
  }
}
