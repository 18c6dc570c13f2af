import Glibc
package import ReeveModel

/// The file of `reeve store save`: a line with the version of its format, and then frames, each after its length.
///
/// The last byte of a payload is its `Kind`. The summary comes last, and shows that the file is complete.
/// Only one task may add to it at a time.
package final class BackupFile: @unchecked Sendable {
  package enum Kind: UInt8, Sendable {
    /// A group of journal entries with results of tasks.
    case results
    case snapshotPart
    case summary
    /// A piece of the archive's file.
    case archive
  }

  private let path: String
  private let file: Descriptor
  private let codec = FrameCodec(cluster: 0)
  private var offset = BackupFile.firstLineBytes
  private var count: UInt64 = 0

  private static let name = "reeve-backup "
  private static let firstLineBytes = 24

  private static func firstLine(_ version: ReleaseVersion) -> [UInt8] {
    let text = name + version.seriesName
    return Array((text + String(repeating: " ", count: firstLineBytes - 1 - text.count) + "\n").utf8)
  }

  /// Starts a backup that only its owner can read. An older file at `path` remains until `finish`.
  package init(creating path: String) throws {
    var status = stat()
    guard lstat(path, &status) != 0 || status.st_mode & S_IFMT == S_IFREG else {
      throw JournalError(
        .unwritable,
        "\(path) isn't a regular file",
        hint: "name a file, such as reeve.backup"
      )
    }
    let file = try Descriptor(opening: "\(path).\(getpid()).new", flags: O_WRONLY | O_CREAT | O_EXCL)
    self.path = path
    self.file = file
  }

  deinit { unlink(file.path) }

  package func add(_ kind: Kind, _ payload: [UInt8]) throws {
    count += 1
    let frame = try codec.encode(payload + [kind.rawValue], position: count)
    let bytes = withUnsafeBytes(of: UInt32(frame.count).bigEndian) { [UInt8]($0) } + frame
    try file.write(bytes[...], at: offset)
    offset += bytes.count
  }

  /// Completes the backup. It is durable on return.
  package func finish(summary: [UInt8]) throws {
    try file.write(Self.firstLine(.current)[...], at: 0)
    try add(.summary, summary)
    try file.sync()
    try moveDurably(file.path, to: path)
  }

  /// The version that has saved the backup.
  /// - Throws: `JournalError` if the file isn't a backup.
  package static func version(of path: String) throws -> ReleaseVersion {
    let line = try Descriptor(opening: path, flags: O_RDONLY).read(firstLineBytes, at: 0)
    let word = line.dropFirst(name.count).prefix { $0 != UInt8(ascii: " ") }
    guard let version = ReleaseVersion(String(decoding: word, as: UTF8.self)), line == firstLine(version)
    else {
      throw JournalError(.damaged, "\(path) isn't a backup", hint: "name a file from `reeve store save`")
    }
    return version
  }

  /// Passes the payloads of one kind to `body`, and verifies all others.
  /// - Returns: The summary.
  /// - Throws: `JournalError` if the file is damaged or has an unusable version, or the error of `body`.
  @discardableResult
  package static func read(_ kind: Kind, in path: String, _ body: ([UInt8]) throws -> Void)
    throws -> [UInt8]
  {
    let file = try Descriptor(opening: path, flags: O_RDONLY)
    try version(of: path).checkReadable("the backup \(path)")
    var offset = firstLineBytes
    var count = UInt64(1)
    let size = try file.size()
    let codec = FrameCodec(cluster: 0)
    while true {
      let length = try file.read(4, at: offset).reduce(0) { $0 << 8 | Int($1) }
      let frame = try file.read(min(length, size), at: offset + 4)
      guard frame.count == length, var payload = codec.decode(frame, position: count),
        let tag = payload.popLast()
      else {
        throw JournalError(
          .damaged,
          "the backup \(path) is damaged or incomplete at byte \(offset)",
          hint: "use another copy"
        )
      }
      if tag == Kind.summary.rawValue { return payload }
      if tag == kind.rawValue { try body(payload) }
      offset = offset + 4 + length
      count = count + 1
    }
  }
}
