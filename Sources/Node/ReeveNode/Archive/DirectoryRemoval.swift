import Glibc

/// Deletes directories that tasks may have made hard to delete.
enum DirectoryRemoval {
  /// Deeper directories are moved up first, because each level needs an open descriptor.
  private static let depthMax = 200

  /// Deletes a file or a directory.
  /// - Parameters:
  ///   - path: the path.
  ///   - parent: a directory on the same file system, for directories that are moved up.
  static func remove(_ path: String, in parent: String) {
    let parent = open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard parent >= 0 else { return }
    defer { close(parent) }
    var tree = Tree(parent: parent)
    path.withCString { tree.remove($0, in: AT_FDCWD, depth: 0) }
    while let name = tree.deep.popLast() { name.withCString { tree.remove($0, in: parent, depth: 0) } }
  }

  private struct Tree {
    let parent: Int32
    /// The names of directories that were moved up.
    var deep: [String] = []
    private var movedCount = 0

    init(parent: Int32) { self.parent = parent }

    mutating func remove(_ name: UnsafePointer<CChar>, in directory: Int32, depth: Int) {
      guard unlinkat(directory, name, 0) != 0, errno == EISDIR || errno == EPERM else { return }
      // A mount point is busy. Its files aren't the task's, and their server may not answer.
      guard unlinkat(directory, name, AT_REMOVEDIR) != 0, errno != EBUSY else { return }
      if depth == depthMax {
        movedCount += 1
        let target = "deep-\(getpid())-\(movedCount)"
        if renameat(directory, name, parent, target) == 0 { deep.append(target) }
        return
      }
      let flags = O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC
      var file = openat(directory, name, flags)
      if file < 0, errno == EACCES, fchmodat(directory, name, 0o700, 0) == 0 {
        file = openat(directory, name, flags)
      }
      guard file >= 0 else { return }
      // Otherwise its files couldn't be deleted.
      var fileStatus = stat()
      if fstat(file, &fileStatus) == 0, fileStatus.st_mode & S_IRWXU != S_IRWXU { fchmod(file, 0o700) }
      // If the agent ends, the next one continues.
      Files.visit(file, while: { !Task.isCancelled }) { remove($0, in: file, depth: depth + 1) }
      unlinkat(directory, name, AT_REMOVEDIR)
    }
  }
}
