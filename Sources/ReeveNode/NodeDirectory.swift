import Glibc

/// Checks that the node's directory is writable and has free space.
package struct NodeDirectory: Sendable {
  /// Bytes that an unprivileged process can use.
  package struct FreeSpace: Equatable, Sendable {
    package var available: UInt64
    package var total: UInt64
    /// Whether no more files can be created, even if bytes are free.
    package var hasNoInodes: Bool
    /// Whether fewer than 5 % of all inodes are left.
    package var hasFewInodes: Bool
  }

  private let path: String

  package init(_ path: String) { self.path = path }

  /// Writes a block and syncs it. This detects read-only file systems and failing disks.
  package func write() throws(FileError) {
    let name = "\(path)/health"
    let file = open(name, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0o600)
    guard file >= 0 else { throw FileError(action: "open \(name) to write", errno: errno) }
    defer { close(file) }
    let block = [UInt8](repeating: UInt8(ascii: "\n"), count: 512)
    guard pwrite(file, block, block.count, 0) == block.count else {
      throw FileError(action: "write to \(name)", errno: errno)
    }
    guard fdatasync(file) == 0 else { throw FileError(action: "sync \(name)", errno: errno) }
  }

  package func room() throws(FileError) -> FreeSpace {
    var found = statvfs()
    guard statvfs(path, &found) == 0 else {
      throw FileError(action: "ask for the room in \(path)", errno: errno)
    }
    let unit = UInt64(found.f_frsize)
    return FreeSpace(
      available: UInt64(found.f_bavail) * unit,
      total: UInt64(found.f_blocks) * unit,
      // Some file systems don't count inodes.
      hasNoInodes: found.f_files > 0 && found.f_favail == 0,
      hasFewInodes: found.f_files > 0 && found.f_favail < found.f_files / 20
    )
  }
}
