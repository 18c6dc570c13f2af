import Glibc

/// Measures the disk space of a directory that a task writes to.
package enum SandboxUse {
  /// Deeper directories are ignored, because each level needs an open descriptor.
  private static let depthMax = 500

  /// Returns the bytes on disk. Files with several hard links don't count, because inputs link to the node's
  /// store.
  package static func bytes(in path: String) -> Int64 {
    var sum: Int64 = 0
    visit(path) { found in
      if found.st_mode & S_IFMT == S_IFDIR || found.st_nlink == 1 { sum += Int64(found.st_blocks) * 512 }
    }
    return sum
  }

  /// Calls `body` for each entry below a directory, in any order. Links are not followed.
  static func visit(_ path: String, _ body: (stat) -> Void) {
    let directory = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
    if directory >= 0 { visit(directory, depth: 0, body) }
  }

  /// Closes `directory`.
  private static func visit(_ directory: Int32, depth: Int, _ body: (stat) -> Void) {
    Files.visit(directory) { name in
      var found = stat()
      guard fstatat(directory, name, &found, AT_SYMLINK_NOFOLLOW) == 0 else { return }
      body(found)
      guard found.st_mode & S_IFMT == S_IFDIR, depth < depthMax else { return }
      let next = openat(directory, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
      if next >= 0 { visit(next, depth: depth + 1, body) }
    }
  }
}
