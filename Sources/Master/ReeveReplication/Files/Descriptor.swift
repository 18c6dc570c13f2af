import Glibc

/// An open file or directory. It is closed with its owner. Errors name the path and the operation.
struct Descriptor: ~Copyable {
  let number: Int32
  let path: String

  /// Opens or creates a file.
  ///
  /// Child processes don't inherit it, because they would keep its lock. Only its owner can read a new file,
  /// because the journal contains commands and environments.
  init(opening path: String, flags: Int32) throws(JournalError) {
    let number = open(path, flags | O_CLOEXEC, 0o600)
    guard number >= 0 else { throw .system(errno, "open", path) }
    self.number = number
    self.path = path
  }

  deinit { close(number) }

  /// The file's length in bytes.
  func size() throws(JournalError) -> Int { try status().st_size }

  /// Whether the file has no name any more. Its content is lost when it is closed.
  func isDeleted() throws(JournalError) -> Bool { try status().st_nlink == 0 }

  /// Whether its path still leads to this file.
  var isInPlace: Bool {
    var named = stat()
    guard stat(path, &named) == 0, let own = try? status() else { return false }
    return named.st_dev == own.st_dev && named.st_ino == own.st_ino
  }

  /// Lets the next read come from the disk, because the kernel's cache would hide damage there.
  static func dropCache(of path: String) {
    guard let file = try? Descriptor(opening: path, flags: O_RDONLY) else { return }
    posix_fadvise(file.number, 0, 0, POSIX_FADV_DONTNEED)
  }

  private func status() throws(JournalError) -> stat {
    var status = stat()
    guard fstat(number, &status) == 0 else { throw .system(errno, "examine", path) }
    return status
  }

  /// Reads the whole file.
  func contents() throws -> [UInt8] { try read(try size(), at: 0) }

  /// Reads up to `bytesMax` bytes from `offset` on. The result is shorter at the end of the file.
  func read(_ bytesMax: Int, at offset: Int) throws -> [UInt8] {
    try [UInt8](unsafeUninitializedCapacity: bytesMax) { target, count in
      while count < bytesMax {
        let read = pread(number, target.baseAddress.map { $0 + count }, bytesMax - count, offset + count)
        if read < 0 && errno == EINTR { continue }
        guard read >= 0 else { throw JournalError.system(errno, "read", path) }
        guard read > 0 else { return }
        count += read
      }
    }
  }

  /// Writes all of `bytes` at `offset`; not durable until synced.
  func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws(JournalError) {
    var writtenBytes = 0
    while writtenBytes < bytes.count {
      let written = pwrite(
        number,
        bytes.baseAddress.map { $0 + writtenBytes },
        bytes.count - writtenBytes,
        offset + writtenBytes
      )
      if written < 0 && errno == EINTR { continue }
      guard written > 0 else { throw .system(written < 0 ? errno : ENOSPC, "write", path) }
      writtenBytes += written
    }
  }

  /// Writes all of `bytes` at `offset`; not durable until synced.
  func write(_ bytes: ArraySlice<UInt8>, at offset: Int) throws(JournalError) {
    let result = bytes.withUnsafeBytes { pointer in
      Result { () throws(JournalError) in try write(pointer, at: offset) }
    }
    try result.get()
  }

  /// Makes the file exactly `size` bytes long.
  func truncate(to size: Int) throws(JournalError) {
    guard ftruncate(number, size) == 0 else { throw .system(errno, "set the length of", path) }
  }

  /// Makes the file's bytes durable, and the metadata that is needed to read them.
  func syncData() throws(JournalError) {
    guard fdatasync(number) == 0 else { throw .system(errno, "sync", path) }
  }

  /// Makes bytes and metadata durable. For a directory, these are the names in it.
  func sync() throws(JournalError) {
    guard fsync(number) == 0 else { throw .system(errno, "sync", path) }
  }
}

extension JournalError {
  /// The message for a failed system call.
  static func system(_ number: Int32, _ verb: String, _ path: String) -> JournalError {
    let reason = String(cString: strerror(number))
    switch number {
    case ENOSPC:
      return JournalError(
        .diskFull,
        "can't \(verb) \(path): the file system is full (\(freeMebibytes(near: path)) MiB free)",
        hint: "free some space, and start again"
      )
    case EDQUOT:
      return JournalError(
        .diskFull,
        "can't \(verb) \(path): the user's disk quota is used up",
        hint: "raise the quota, and start again"
      )
    case EFBIG:
      return JournalError(
        .diskFull,
        "can't \(verb) \(path): the file size limit of this process is reached",
        hint: "raise it with `ulimit -f`, and start again"
      )
    case EACCES, EPERM, EROFS:
      return JournalError(
        .unwritable,
        "can't \(verb) \(path): \(reason)",
        hint: "give the master's user write access"
      )
    default:
      var error = JournalError(.inputOutput, "can't \(verb) \(path): \(reason)")
      error.isExhaustion = [EMFILE, ENFILE, ENOMEM].contains(number)
      return error
    }
  }

  private static func freeMebibytes(near path: String) -> UInt {
    (Directory.freeBytes(near: path) ?? 0) >> 20
  }
}
