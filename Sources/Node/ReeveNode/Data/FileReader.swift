import Glibc
package import ReeveModel

/// Reads an open file and closes it at the end.
package struct FileReader: ~Copyable, Sendable {
  package let size: Int64
  private let file: Int32

  package var isExecutable: Bool { status.st_mode & S_IXUSR != 0 }

  /// The time of the last write.
  package var modified: WallTime { WallTime(status.st_mtim) }

  var stamp: FileStamp? { FileStamp(file: file) }

  /// Calls `body` with a path that leads to this file, even if it is deleted meanwhile.
  package func withPath(_ body: (String) async throws -> Void) async rethrows {
    try await body("/proc/self/fd/\(file)")
  }

  private var status: stat {
    var fileStatus = stat()
    _ = fstat(file, &fileStatus)
    return fileStatus
  }

  /// Takes ownership of an open file.
  init(_ file: Int32, size: Int64) {
    self.file = file
    self.size = size
  }

  deinit { close(file) }

  /// Reads up to `count` bytes from `offset` on. The result is shorter only at the end of the file.
  package func read(from offset: Int64, atMost count: Int) throws(DataError) -> [UInt8] {
    var failure: Int32?
    let bytes = [UInt8](unsafeUninitializedCapacity: count) { room, filled in
      while filled < count {
        let readCount = pread(
          file,
          room.baseAddress?.advanced(by: filled),
          count - filled,
          off_t(offset) + filled
        )
        if readCount < 0 && errno == EINTR { continue }
        if readCount < 0 { failure = errno }
        if readCount <= 0 { break }
        filled += readCount
      }
    }
    if let failure { throw DataError(.system, "can't be read: \(String(cString: strerror(failure)))") }
    return bytes
  }
}
