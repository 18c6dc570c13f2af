import CGlibc
import Glibc
package import ReeveModel

/// Measures the disk space of a directory that a task writes to.
///
/// Other file systems in it are left out. They take none of the node's space, and may not answer.
package enum SandboxUse {
  /// Measures a directory like `du`: a file with several links counts once.
  /// - Parameters:
  ///   - path: the directory.
  ///   - inputs: the inodes of files that belong to the node's store.
  ///   - process: the task's first process. Deleted files count while the task has them open or mapped.
  ///   - countsReaders: whether they also count if the task only reads them.
  /// - Returns: the bytes on disk, and the number of files.
  package static func measure(
    _ path: String,
    except inputs: Set<UInt64> = [],
    of process: Int32? = nil,
    countsReaders: Bool = false
  )
    -> DiskUse
  {
    var usage = DiskUse()
    var countedInodes = Set<UInt64>()
    func add(_ file: cached_status) {
      usage.bytes = usage.bytes.saturatingAdd(Int64(clamping: file.bytes))
      usage.files += 1
    }
    walk(path) { _, _, file in
      let hasOtherNames = file.links > 1 && !file.isDirectory
      if !hasOtherNames || !inputs.contains(file.inode) && countedInodes.insert(file.inode).inserted {
        add(file)
      }
    }
    var root = cached_status()
    guard let process, get_cached_status(AT_FDCWD, path, false, &root) else { return usage }
    for pid in TaskProcesses.all(ofTask: process) {
      // A thread can have its own descriptors. Searching all threads is too slow for the regular measurements.
      let threads = countsReaders ? (try? Files.list("/proc/\(pid)/task")) ?? [] : ["\(pid)"]
      let links = threads.map { "task/\($0)/fd" } + ["map_files"]
      for file in links.flatMap({ deletedFiles(in: "/proc/\(pid)/\($0)", countsReaders) })
      where file.device == root.device {
        if countedInodes.insert(file.inode).inserted { add(file) }
      }
    }
    return usage
  }

  /// Measures files and directories, including themselves. Those on another device are left out.
  package static func measure(all paths: [String], on device: UInt64?, except stored: Set<UInt64> = [])
    -> DiskUse
  {
    paths.reduce(DiskUse()) { sum, path in
      var file = cached_status()
      guard get_cached_status(AT_FDCWD, path, false, &file), file.device == device else { return sum }
      let contents = file.isDirectory ? measure(path, except: stored) : DiskUse()
      return sum + contents + DiskUse(bytes: Int64(clamping: file.bytes), files: 1)
    }
  }

  /// The file system of a path. `nil`: the path doesn't exist.
  package static func device(of path: String) -> UInt64? {
    var file = cached_status()
    return get_cached_status(AT_FDCWD, path, true, &file) ? file.device : nil
  }

  /// The files without a name that a process has open. Only root can follow its mappings.
  private static func deletedFiles(in links: String, _ countsReaders: Bool) -> [cached_status] {
    let directory = open(links, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard directory >= 0 else { return [] }
    var files: [cached_status] = []
    Files.visit(directory) { name in
      var link = cached_status()
      var file = cached_status()
      // The mode of the link shows how the file was opened.
      guard get_cached_status(directory, name, false, &link), countsReaders || link.mode & S_IWUSR != 0,
        get_cached_status(directory, name, true, &file), file.links == 0
      else { return }
      files.append(file)
    }
    return files
  }

  /// Calls `body` for each entry below a directory, in any order. Links are not followed.
  static func visit(_ path: String, _ body: (stat) -> Void) {
    walk(path) { directory, name, _ in
      var fileStatus = stat()
      if fstatat(directory, name, &fileStatus, AT_SYMLINK_NOFOLLOW) == 0 { body(fileStatus) }
    }
  }

  private typealias Visitor = (_ directory: Int32, _ name: UnsafePointer<CChar>, cached_status) -> Void
  private static let flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC

  /// Keeps only one directory open, so that the depth has no limit. Stops if a task moves that directory.
  private static func walk(_ path: String, _ body: Visitor) {
    var current = open(path, flags)
    guard current >= 0 else { return }
    defer { close(current) }
    var levels = [(inode: inode(of: current), unvisited: list(current, body))]
    while true {
      let next: Int32
      if let name = levels[levels.count - 1].unvisited.popLast() {
        next = openat(current, name, flags)
        guard next >= 0 else { continue }
        let below = list(next, body)
        guard !below.isEmpty else {
          close(next)
          continue
        }
        levels.append((inode(of: next), below))
      } else {
        levels.removeLast()
        guard !levels.isEmpty else { return }
        next = openat(current, "..", flags)
      }
      close(current)
      current = next
      guard current >= 0, inode(of: current) == levels.last?.inode else { return }
    }
  }

  /// Calls `body` for each entry of an open directory.
  /// - Returns: the names of its directories, as C strings.
  private static func list(_ directory: Int32, _ body: Visitor) -> [[CChar]] {
    var directories: [[CChar]] = []
    Files.visit(fcntl(directory, F_DUPFD_CLOEXEC, 0)) { name in
      var file = cached_status()
      guard get_cached_status(directory, name, false, &file), !file.is_mount else { return }
      body(directory, name, file)
      if file.isDirectory {
        directories.append(Array(UnsafeBufferPointer(start: name, count: strlen(name) + 1)))
      }
    }
    return directories
  }

  private static func inode(of file: Int32) -> ino_t {
    var fileStatus = stat()
    return fstat(file, &fileStatus) == 0 ? fileStatus.st_ino : 0
  }
}

extension cached_status {
  fileprivate var isDirectory: Bool { mode & S_IFMT == S_IFDIR }
}
