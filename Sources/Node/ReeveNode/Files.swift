import Glibc
import ReeveModel

/// A failed file system call.
package struct FileError: Error, CustomStringConvertible {
  package let action: String
  package let errno: Int32

  package var description: String { "can't \(action): \(String(cString: strerror(errno)))" }
}

/// Calls to the file system.
enum Files {
  /// Creates a directory that only this user can enter, unless it exists already.
  static func makeDirectory(_ path: String) throws(FileError) {
    guard mkdir(path, 0o700) == 0 || errno == EEXIST else {
      throw FileError(action: "create the directory \(path)", errno: errno)
    }
  }

  /// Creates a directory that all users can pass through, but not list. An existing one gets this mode, too.
  static func makePassage(_ path: String) throws(FileError) {
    try makeDirectory(path)
    // Links are not followed, because a task of this user may have put one there.
    fchmodat(AT_FDCWD, path, 0o711, AT_SYMLINK_NOFOLLOW)
  }

  static func makeEmptyFile(_ path: String) throws(FileError) {
    let file = Glibc.open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0o600)
    guard file >= 0 else { throw FileError(action: "create \(path)", errno: errno) }
    close(file)
  }

  /// Writes to a file of the kernel, such as one of a control group.
  static func writeSetting(_ text: String, to path: String) throws(FileError) {
    let file = Glibc.open(path, O_WRONLY | O_CLOEXEC)
    defer { if file >= 0 { close(file) } }
    guard file >= 0, Glibc.write(file, text, text.utf8.count) == text.utf8.count else {
      throw FileError(action: "write \(text) to \(path)", errno: errno)
    }
  }

  /// Returns the size of a regular file. `nil`: there is none, or it is a link.
  static func size(_ path: String) -> UInt64? {
    var fileStatus = stat()
    return lstat(path, &fileStatus) == 0 && fileStatus.st_mode & S_IFMT == S_IFREG
      ? UInt64(fileStatus.st_size) : nil
  }

  /// Returns whether the path is a directory to which its owner has all rights. Links don't count.
  static func isUsableDirectory(_ path: String) -> Bool {
    var fileStatus = stat()
    return lstat(path, &fileStatus) == 0 && fileStatus.st_mode & S_IFMT == S_IFDIR
      && fileStatus.st_mode & S_IRWXU == S_IRWXU
  }

  /// Opens a file in a directory that tasks can write to.
  ///
  /// Links are not followed, because a task may have put one there. Opening a pipe doesn't block.
  /// - Returns: a descriptor, or -1 with `errno`.
  static func open(_ name: String, in directory: String, _ flags: Int32, mode: mode_t = 0) -> Int32 {
    let parent = Glibc.open(directory, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
    guard parent >= 0 else { return -1 }
    let file = openat(parent, name, flags | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, mode)
    let reason = errno
    close(parent)
    errno = reason
    return file
  }

  /// Writes all bytes, at the current position or at `offset`.
  /// - Returns: `false` with `errno` if that fails. Some bytes may have been written.
  static func write(_ bytes: ArraySlice<UInt8>, to file: Int32, at offset: Int64? = nil) -> Bool {
    var unwritten = bytes
    while !unwritten.isEmpty {
      let writtenBytes = Int64(unwritten.startIndex - bytes.startIndex)
      let count = unwritten.withUnsafeBytes { room in
        offset.map { pwrite(file, room.baseAddress, room.count, off_t($0 + writtenBytes)) }
          ?? Glibc.write(file, room.baseAddress, room.count)
      }
      if count < 0 && errno == EINTR { continue }
      guard count > 0 else { return false }
      unwritten = unwritten.dropFirst(count)
    }
    return true
  }

  /// Sets the time of the last write to an open file, unless it is `.none`.
  static func setModified(_ time: WallTime, of file: Int32) {
    guard time != .none else { return }
    let (seconds, micros) = Int(time.microseconds).quotientAndRemainder(dividingBy: 1_000_000)
    let stamp = timespec(tv_sec: seconds, tv_nsec: max(0, micros) * 1_000)
    futimens(file, [stamp, stamp])
  }

  /// Returns whether the file is open elsewhere, in any process. `file` must be open for reading and writing.
  static func isOpenElsewhere(_ file: Int32) -> Bool {
    // `F_SETSIG` and `F_SETLEASE` of GNU's <fcntl.h>. Linux grants a write lease only for files that aren't
    // open elsewhere. If another process opens the file now, the default signal would end this process.
    _ = fcntl(file, 10, SIGURG)
    guard fcntl(file, 1_024, F_WRLCK) == 0 else { return errno == EAGAIN }
    _ = fcntl(file, 1_024, F_UNLCK)
    return false
  }

  /// Gives the owner all rights to a directory that a task has locked.
  /// - Returns: whether it was locked and is usable now.
  static func unlock(_ path: String) -> Bool {
    var fileStatus = stat()
    guard lstat(path, &fileStatus) == 0, fileStatus.st_mode & S_IFMT == S_IFDIR,
      fileStatus.st_mode & S_IRWXU != S_IRWXU
    else { return false }
    // Links are not followed, because a task may have put one there since.
    return fchmodat(AT_FDCWD, path, fileStatus.st_mode & 0o7777 | S_IRWXU, AT_SYMLINK_NOFOLLOW) == 0
  }

  static func list(_ path: String) throws(FileError) -> [String] {
    guard let directory = opendir(path) else { throw FileError(action: "list \(path)", errno: errno) }
    defer { closedir(directory) }
    var names: [String] = []
    while let entry = readdir(directory) {
      let name = withUnsafeBytes(of: &entry.pointee.d_name) {
        String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self)
      }
      if name != "." && name != ".." { names.append(name) }
    }
    return names
  }

  /// Calls `body` with the name of each entry of an open directory, except `.` and `..`. Closes `directory`.
  ///
  /// Names may contain any bytes, so they stay C strings.
  /// - Returns: `false` with `errno` if the directory can't be read to its end.
  @discardableResult static func visit(
    _ directory: Int32,
    while isWanted: () -> Bool = { true },
    _ body: (UnsafePointer<CChar>) -> Void
  ) -> Bool {
    guard let stream = fdopendir(directory) else {
      close(directory)
      return false
    }
    defer { closedir(stream) }
    while isWanted() {
      errno = 0
      guard let entry = readdir(stream) else { return errno == 0 }
      withUnsafePointer(to: &entry.pointee.d_name) { pointer in
        pointer.withMemoryRebound(to: CChar.self, capacity: 256) { name in
          if strcmp(name, ".") != 0, strcmp(name, "..") != 0 { body(name) }
        }
      }
    }
    return true
  }

  /// Reads a small text file of the kernel. `nil`: it can't be read.
  static func text(_ path: String) -> String? {
    let file = Glibc.open(path, O_RDONLY | O_CLOEXEC)
    guard file >= 0 else { return nil }
    defer { close(file) }
    var bytes: [UInt8] = []
    let chunk = 16 << 10
    while true {
      let count = withUnsafeTemporaryAllocation(byteCount: chunk, alignment: 16) { room in
        let count = read(file, room.baseAddress, chunk)
        if count > 0 { bytes.append(contentsOf: room[..<count]) }
        return count
      }
      guard count > 0 else { return count == 0 ? String(decoding: bytes, as: UTF8.self) : nil }
    }
  }
}
