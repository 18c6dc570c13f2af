import Glibc
package import ReeveModel

/// Reads the standard output and error of running and ended attempts, and adds Reeve's last line.
package struct OutputLog: Sendable {
  package enum Stream: String, Sendable, CaseIterable {
    case stdout, stderr
  }

  /// The location of an attempt's files.
  package enum Location: Hashable, Sendable {
    /// The attempt is running, or its end hasn't been processed.
    case slot(Slot)
    /// The files were moved to the archive. `task` is the name `JOB/TASK`.
    case kept(task: String, attempt: AttemptID)
  }

  /// A range of bytes from a stream.
  package struct Piece: Equatable, Sendable {
    /// Position in the stream. This is higher than requested if the requested bytes were discarded.
    package var offset: UInt64
    package var bytes: [UInt8]

    package init(offset: UInt64, bytes: [UInt8]) {
      self.offset = offset
      self.bytes = bytes
    }
  }

  package static let tailBytes = Limits.storedTail

  private let directory: String
  private let archive: AttemptArchive

  /// - Parameters:
  ///   - directory: the node's directory.
  ///   - archive: the archive in this directory.
  package init(directory: String, archive: AttemptArchive) {
    self.directory = directory
    self.archive = archive
  }

  /// Finds a stream. `nil`: an ended attempt has written nothing to it, or its output was removed.
  private func source(of stream: Stream, at location: Location) -> AttemptArchive.StoredStream? {
    switch location {
    case .slot(let slot): .file(directory: "\(directory)/\(slot.path)", name: stream.rawValue)
    case .kept(let task, let attempt): archive.source(of: stream, task: task, attempt: attempt)
    }
  }

  /// Returns the current size of a stream in bytes. 0: nothing was written.
  package func size(of stream: Stream, at location: Location) -> UInt64 {
    switch source(of: stream, at: location) {
    case .file(let directory, let name): Files.size("\(directory)/\(name)") ?? 0
    case .pack(_, let extent): UInt64(extent.count)
    case nil: 0
    }
  }

  /// Reads up to `count` bytes from `offset` on. The result is empty only at the current end.
  package func read(
    _ stream: Stream,
    at location: Location,
    from offset: UInt64,
    atMost count: Int
  ) throws(FileError) -> Piece {
    switch source(of: stream, at: location) {
    case .file(let directory, let name):
      return try Self.read(name, in: directory, from: offset, atMost: count)
    case .pack(let path, let extent):
      let start = min(offset, UInt64(extent.count))
      let file = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC)
      guard file >= 0 else { throw FileError(action: "open \(path)", errno: errno) }
      defer { close(file) }
      let bytes = try Self.readAll(
        file,
        path,
        from: extent.offset + start,
        count: min(count, extent.count - Int(start))
      )
      return Piece(offset: offset, bytes: bytes)
    case nil: return Piece(offset: offset, bytes: [])
    }
  }

  private static func read(
    _ name: String,
    in directory: String,
    from offset: UInt64,
    atMost count: Int
  ) throws(FileError) -> Piece {
    let path = "\(directory)/\(name)"
    let file = Files.open(name, in: directory, O_RDONLY)
    guard file >= 0 else {
      // The task may have removed the file, or replaced its sandbox with a link.
      if [ENOENT, ENOTDIR, ELOOP].contains(errno) { return Piece(offset: offset, bytes: []) }
      throw FileError(action: "open \(path)", errno: errno)
    }
    defer { close(file) }
    var fileStatus = stat()
    guard fstat(file, &fileStatus) == 0, fileStatus.st_mode & S_IFMT == S_IFREG else {
      throw FileError(action: "read \(path), which isn't a regular file", errno: EINVAL)
    }
    return try piece(of: file, path, fileStatus, from: offset, atMost: count)
  }

  /// A file to which a task writes its output, anywhere on the node.
  package struct ChosenFile: Sendable {
    /// The task may have put anything there.
    package var path: String
    /// The directory at which a relative path starts.
    package var sandbox: String
    /// The user that runs the task. `nil`: the user of this process.
    package var account: Account?

    package init(_ path: String, in sandbox: String = "/", of account: Account?) {
      self.path = path
      self.sandbox = sandbox
      self.account = account
    }

    /// Opens the file with the rights of the task, and calls `body` with it.
    /// - Returns: `nil` if there is no such file.
    fileprivate func with<R>(
      mode: Int32 = O_RDONLY,
      _ body: (Int32, stat) throws(FileError) -> R
    ) throws(FileError) -> R? {
      // The user can't reach the sandbox of an ended task, so this process opens it.
      let directory = open(sandbox, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
      defer { if directory >= 0 { close(directory) } }
      let flags = mode | O_NONBLOCK | O_NOCTTY | O_CLOEXEC
      let file =
        directory < 0 ? -1 : account?.open(path, in: directory, flags) ?? openat(directory, path, flags)
      guard file >= 0 else {
        if [ENOENT, ENOTDIR].contains(errno) { return nil }
        throw FileError(action: "open \(path)", errno: errno)
      }
      defer { close(file) }
      var fileStatus = stat()
      // Paths below /proc/self lead to the files of this process, even with the rights of another user.
      guard fstat(file, &fileStatus) == 0,
        account == nil || fileStatus.st_uid == account?.user || fileStatus.st_mode & S_IFMT != S_IFREG
      else { throw FileError(action: "read \(path), which belongs to another user", errno: EACCES) }
      return try body(file, fileStatus)
    }
  }

  /// Reads up to `count` bytes from `offset` on.
  /// - Returns: `nil` if there is no such file.
  /// - Throws: if the task's user can't read the file, or doesn't own it.
  package static func read(
    _ chosenFile: ChosenFile,
    from offset: UInt64,
    atMost count: Int
  ) throws(FileError) -> Piece? {
    try chosenFile.with { (file, fileStatus) throws(FileError) in
      // Devices such as /dev/null keep nothing.
      guard fileStatus.st_mode & S_IFMT == S_IFREG else { return Piece(offset: offset, bytes: []) }
      return try piece(of: file, chosenFile.path, fileStatus, from: offset, atMost: count)
    }
  }

  /// Returns the size of a file to which a task writes its output. 0: it can't be read.
  package static func size(of chosenFile: ChosenFile) -> UInt64 {
    (try? chosenFile.with { _, fileStatus in
      fileStatus.st_mode & S_IFMT == S_IFREG ? UInt64(fileStatus.st_size) : 0
    }) ?? 0
  }

  /// Appends to a file to which a task has written its output. Missing files, pipes and devices get nothing.
  /// - Throws: if the task's user can't write the file, or doesn't own it.
  package static func append(_ bytes: [UInt8], to chosenFile: ChosenFile) throws(FileError) {
    try chosenFile.with(mode: O_WRONLY | O_APPEND) { (file, fileStatus) throws(FileError) in
      if fileStatus.st_mode & S_IFMT == S_IFREG, !Files.write(bytes[...], to: file) {
        throw FileError(action: "write to \(chosenFile.path)", errno: errno)
      }
    }
  }

  /// Appends to a stream of an attempt whose processes are gone.
  /// - Throws: if the file can't be written or the task has replaced it.
  package func append(_ bytes: [UInt8], to stream: Stream, in slot: Slot) throws(FileError) {
    try Slot.append(bytes, to: stream.rawValue, in: "\(directory)/\(slot.path)")
  }

  private static func piece(
    of file: Int32,
    _ path: String,
    _ fileStatus: stat,
    from offset: UInt64,
    atMost count: Int
  ) throws(FileError) -> Piece {
    let emptyPiece = Piece(offset: offset, bytes: [])
    guard offset < UInt64(fileStatus.st_size), count > 0 else { return emptyPiece }
    let keptRange = keptRange(of: file, fileStatus, from: offset)
    guard !keptRange.isEmpty else { return emptyPiece }
    let bytes = try readAll(file, path, from: keptRange.lowerBound, count: min(count, keptRange.count))
    return Piece(offset: keptRange.lowerBound, bytes: bytes)
  }

  /// Returns the range from `offset` to the next hole. The supervisor cuts holes into long output.
  private static func keptRange(of file: Int32, _ fileStatus: stat, from offset: UInt64) -> Range<UInt64> {
    let size = UInt64(fileStatus.st_size)
    guard fileStatus.st_blocks * 512 < fileStatus.st_size else { return offset..<size }
    // `SEEK_DATA` (3) and `SEEK_HOLE` (4) of GNU's <unistd.h>.
    let begin = lseek(file, off_t(offset), 3)
    // `ENXIO`: no data follows. Other errors: the file system doesn't support holes.
    guard begin >= 0 else { return errno == ENXIO ? size..<size : offset..<size }
    let end = lseek(file, begin, 4)
    return UInt64(begin)..<(end > begin ? UInt64(end) : size)
  }

  /// Reads the last 4 KiB.
  package func tail(_ stream: Stream, at location: Location) throws(FileError) -> [UInt8] {
    let size = size(of: stream, at: location)
    let length = min(size, UInt64(Self.tailBytes))
    return try read(stream, at: location, from: size - length, atMost: Int(length)).bytes
  }

  private static func readAll(
    _ file: Int32,
    _ path: String,
    from offset: UInt64,
    count: Int
  ) throws(FileError) -> [UInt8] {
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
    if let failure { throw FileError(action: "read \(path)", errno: failure) }
    return bytes
  }

  /// Returns the attempt's working directory. It doesn't exist if an ended attempt has left no files in it.
  package func workDirectory(at location: Location) -> String {
    switch location {
    case .slot(let slot): "\(directory)/\(slot.path)/work"
    case .kept(let task, let attempt):
      archive.workDirectory(task: task, attempt: attempt) ?? "\(directory)/finished/none"
    }
  }

  /// Returns the directory of a running attempt that contains the working directory and the output.
  package func directory(at location: Location) -> String {
    if case .slot(let slot) = location { "\(directory)/\(slot.path)" } else { workDirectory(at: location) }
  }
}
