import CGlibc
import Glibc
import Synchronization

/// Writes files and directories to the disk. Callers that wait for the same one share a sync (group commit).
///
/// Different files don't wait for each other, so that a huge output delays only its own task.
package final class GroupSync: Sendable {
  private struct Inode: Hashable {
    var device: UInt64
    var number: UInt64
  }

  private final class Waiters: Sendable {
    let requests = Atomic<Int>(0)
    /// The number of requests before the start of the last complete sync. Locked during a sync.
    let covered = Mutex(0)
  }

  package static let shared = GroupSync()

  private let rows = Mutex<[Inode: (waiters: Waiters, count: Int)]>([:])
  private let flush: @Sendable (Int32) -> Int32

  /// With more paths than this, a sync of their whole file system takes less time.
  private static let pathsMax = 256

  /// - Parameter flush: Syncs a descriptor, like `fsync`.
  package init(flush: @escaping @Sendable (Int32) -> Int32 = { fsync($0) }) { self.flush = flush }

  /// Blocks until all earlier changes to these paths are durable. They must be on one file system.
  package func sync(_ paths: [String]) throws(FileError) {
    let isWhole = paths.count > Self.pathsMax
    for path in isWhole ? [paths[0]] : paths {
      // A task may have put a link or a pipe there.
      let file = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
      guard file >= 0 else { throw FileError(action: "open \(path)", errno: errno) }
      defer { close(file) }
      let error = isWhole ? (syncfs(file) == 0 ? 0 : errno) : sync(file)
      // Some file systems can't sync directories.
      guard error == 0 || error == EINVAL else { throw FileError(action: "sync \(path)", errno: error) }
    }
  }

  /// Makes the names of a directory and of its parents durable, as far as this user may open them.
  package func syncParents(of directory: String) {
    var parts = directory.split(separator: "/")
    while parts.popLast() != nil {
      try? sync([(directory.hasPrefix("/") ? "/" : "") + (parts + ["."]).joined(separator: "/")])
    }
  }

  /// - Returns: The error number. 0: the file is durable.
  private func sync(_ file: Int32) -> Int32 {
    var fileStatus = stat()
    guard fstat(file, &fileStatus) == 0 else { return errno }
    let inode = Inode(device: UInt64(fileStatus.st_dev), number: UInt64(fileStatus.st_ino))
    let waiters = rows.withLock { rows in
      let row = rows[inode] ?? (Waiters(), 0)
      rows[inode] = (row.waiters, row.count + 1)
      return row.waiters
    }
    defer {
      rows.withLock { rows in
        rows[inode]?.count -= 1
        if rows[inode]?.count == 0 { rows[inode] = nil }
      }
    }
    let request = waiters.requests.add(1, ordering: .sequentiallyConsistent).newValue
    return waiters.covered.withLock { covered in
      guard covered < request else { return 0 }
      let requests = waiters.requests.load(ordering: .sequentiallyConsistent)
      guard flush(file) == 0 else { return errno }
      covered = requests
      return 0
    }
  }
}
