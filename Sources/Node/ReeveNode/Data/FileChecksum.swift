import Crypto
import Glibc
import ReeveModel

/// Computes a SHA-256 checksum step by step.
struct RunningChecksum {
  private var hash = SHA256()

  mutating func add(_ bytes: UnsafeRawBufferPointer) { hash.update(bufferPointer: bytes) }

  /// - Throws: if the length of the checksum is wrong, which would be a bug.
  func value() throws(DataError) -> DataChecksum {
    guard let checksum = DataChecksum(bytes: Array(hash.finalize())) else {
      throw DataError(.system, "a SHA-256 must have \(DataChecksum.byteCount) bytes")
    }
    return checksum
  }

  /// Adds the whole content of an open file.
  /// - Returns: the number of bytes.
  /// - Throws: if the file can't be read, or as soon as `isStopped` returns `true`.
  mutating func add(all file: Int32, called path: String, isStopped: () -> Bool = { false }) throws(DataError)
    -> Int64
  {
    var offset: Int64 = 0
    var failure: Int32?
    withUnsafeTemporaryAllocation(byteCount: Self.chunk, alignment: 4_096) { room in
      while true {
        let count = pread(file, room.baseAddress, Self.chunk, off_t(offset))
        if count < 0 && errno == EINTR { continue }
        if count < 0 { failure = errno }
        if count > 0, isStopped() { failure = ECANCELED }
        guard count > 0, failure == nil else { return }
        hash.update(bufferPointer: UnsafeRawBufferPointer(rebasing: room[..<count]))
        offset += Int64(count)
      }
    }
    if let failure { throw DataError(.system, "can't read \(path): \(String(cString: strerror(failure)))") }
    return offset
  }

  private static let chunk = 256 << 10
}

/// A file's inode, size and modification time, which change when the file is written to.
struct FileStamp: Hashable, Sendable {
  var inode: UInt64
  var size: Int64
  var modifiedNanos: Int64

  init(inode: UInt64, size: Int64, modifiedNanos: Int64) {
    self.inode = inode
    self.size = size
    self.modifiedNanos = modifiedNanos
  }

  init(_ fileStatus: stat) {
    inode = UInt64(fileStatus.st_ino)
    size = Int64(fileStatus.st_size)
    // Tasks can set any time. From the year 2262 on, the nanoseconds don't fit.
    modifiedNanos = Int64(fileStatus.st_mtim.tv_sec).saturatingMultiply(1_000_000_000).saturatingAdd(
      Int64(fileStatus.st_mtim.tv_nsec)
    )
  }

  /// - Returns: `nil` if the path isn't a regular file. Links are not followed.
  init?(path: String) {
    var fileStatus = stat()
    guard lstat(path, &fileStatus) == 0, fileStatus.st_mode & S_IFMT == S_IFREG else { return nil }
    self.init(fileStatus)
  }

  init?(file: Int32) {
    var fileStatus = stat()
    guard fstat(file, &fileStatus) == 0, fileStatus.st_mode & S_IFMT == S_IFREG else { return nil }
    self.init(fileStatus)
  }
}

extension WallTime {
  /// Converts a time of a file. Some file systems store times that are too large, which tasks can set.
  init(_ time: timespec) {
    let seconds = Int64(time.tv_sec).saturatingMultiply(1_000_000)
    self.init(microseconds: seconds.saturatingAdd(Int64(time.tv_nsec) / 1_000))
  }
}
