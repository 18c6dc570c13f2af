/// A part of a node's disk.
package struct DiskUse: Hashable, Sendable {
  package var bytes: Int64
  /// The number of files and directories.
  package var files: Int64

  package init(bytes: Int64 = 0, files: Int64 = 0) {
    self.bytes = bytes
    self.files = files
  }

  package static func + (a: DiskUse, b: DiskUse) -> DiskUse {
    DiskUse(bytes: a.bytes.saturatingAdd(b.bytes), files: a.files.saturatingAdd(b.files))
  }

  /// The larger number of bytes, and the larger number of files.
  package func union(_ other: DiskUse) -> DiskUse {
    DiskUse(bytes: max(bytes, other.bytes), files: max(files, other.files))
  }

  /// The part that a request doesn't cover. Inodes can't be requested.
  package func beyond(_ requestedBytes: Int64) -> DiskUse {
    DiskUse(bytes: max(0, bytes - requestedBytes), files: files)
  }
}
