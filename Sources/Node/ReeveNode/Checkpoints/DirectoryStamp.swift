import Glibc
import ReeveModel

/// A fingerprint of the entries of a directory. It reveals most writes, but not those to mapped files.
package struct DirectoryStamp: Equatable, Sendable {
  /// Number of files, directories and other entries.
  package private(set) var entries = 0
  /// Total size of all files.
  package private(set) var bytes: Int64 = 0
  /// Sum over the entries' inodes, sizes and change times, which doesn't depend on their order.
  private var entryHashSum: UInt64 = 0

  package init(of path: String) {
    SandboxUse.visit(path) { fileStatus in
      entries += 1
      if fileStatus.st_mode & S_IFMT == S_IFREG { bytes = bytes.saturatingAdd(Int64(fileStatus.st_size)) }
      // Uses the change time, because programs can set the other times.
      entryHashSum &+= Self.combinedHash([
        UInt64(fileStatus.st_ino), UInt64(bitPattern: Int64(fileStatus.st_size)),
        UInt64(bitPattern: Int64(fileStatus.st_ctim.tv_sec)),
        UInt64(bitPattern: Int64(fileStatus.st_ctim.tv_nsec)),
      ])
    }
  }

  /// Returns a hash of all words.
  private static func combinedHash(_ words: [UInt64]) -> UInt64 {
    words.reduce(0) { sum, word in
      var hash = SeededRandom(sum ^ word)
      return hash.next()
    }
  }
}
