import CGlibc
import Glibc
import ReeveModel

/// A directory that tasks run in, one after the other.
///
/// The path is `slots/K` in the node's directory. A slot contains `work/`, `tmp/`, `stdout` and `stderr`.
package struct Slot: Hashable, Sendable {
  package let number: Int

  package init(number: Int) { self.number = number }

  /// Parses a path from the supervisor. `nil`: not a slot.
  package init?(path: String) {
    let prefix = "slots/"
    guard path.hasPrefix(prefix), let number = Int(path.dropFirst(prefix.count)), number >= 0 else {
      return nil
    }
    self.number = number
  }

  /// Relative to the node's directory.
  package var path: String { "slots/\(number)" }

  /// The task's directory for temporary files. The supervisor creates it.
  package var temporary: String { "\(path)/\(Self.temporaryName)" }
  static let temporaryName = "tmp"

  /// Replaces `work/` with a new directory that this process owns.
  ///
  /// Needed if tasks run as another user, because a running task can write to free slots of that user.
  /// - Throws: if `work/` isn't empty.
  package func renew(in directory: String) throws(FileError) {
    let work = "\(directory)/\(path)/work"
    guard rmdir(work) == 0 || errno == ENOENT else {
      throw FileError(action: "use \(path), which contains files of another task", errno: errno)
    }
    try Files.makeDirectory(work)
  }

  /// Replaces everything in the slot, before a task of another user gets it.
  ///
  /// A process that has escaped from an earlier task may still have the old files open.
  /// - Throws: if `work/` isn't empty.
  func replaceFiles(in directory: String) throws(FileError) {
    try renew(in: directory)
    for name in ["stdout", "stderr"] {
      let file = "\(directory)/\(path)/\(name)"
      guard unlink(file) == 0 else { throw FileError(action: "remove \(file)", errno: errno) }
      try Files.makeEmptyFile(file)
    }
    try Files.makePassage("\(directory)/\(path)")
  }

  /// Frees the space of long output, except its beginning and its end. Readers say that a part is missing.
  package func cutOutput(in directory: String) {
    let keptBytes: Int64 = 64 << 10
    for name in ["stdout", "stderr"] {
      let file = Files.open(name, in: "\(directory)/\(path)", O_WRONLY)
      guard file >= 0 else { continue }
      if let size = FileStamp(file: file)?.size, size > 4 * keptBytes {
        punch_hole(file, keptBytes, size - 2 * keptBytes)
      }
      close(file)
    }
  }

  /// The file with messages to the task, one per line.
  ///
  /// The first message creates the file, because most tasks get none and creating it is expensive. Because
  /// the file lies in `work/`, its slot counts as touched.
  package var messages: String { "\(path)/work/\(Self.messagesName)" }
  static let messagesName = ".messages"
  /// The names of Reeve's other files in `work/` begin with this, such as that of a submitted script.
  private static let ownPrefix = ".reeve-"

  /// Whether a file in `work/` belongs to Reeve, and not to the task.
  static func isOwnFile(_ name: String) -> Bool { name == messagesName || name.hasPrefix(ownPrefix) }

  /// Deletes Reeve's own files from the working directory of an ended attempt. Messages are deleted earlier.
  static func removeOwnFiles(from work: String) {
    let directory = open(work, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
    guard directory >= 0 else { return }
    Files.visit(directory) { name in
      if strncmp(name, ownPrefix, ownPrefix.utf8.count) == 0 { unlinkat(directory, name, 0) }
    }
  }

  /// Appends a line in one write, so that readers never see a part of it.
  /// - Throws: if the file can't be written or the task has replaced it.
  package func appendMessage(_ line: [UInt8], in directory: String) throws(FileError) {
    try Self.append(line + [UInt8(ascii: "\n")], to: Self.messagesName, in: "\(directory)/\(path)/work")
  }

  static func append(_ bytes: [UInt8], to name: String, in directory: String) throws(FileError) {
    // The task may have replaced the file. Links could lead out of the sandbox, and pipes would block the
    // agent.
    let file = Files.open(name, in: directory, O_WRONLY | O_CREAT | O_APPEND, mode: 0o644)
    guard file >= 0 else { throw FileError(action: "open \(directory)/\(name)", errno: errno) }
    defer { close(file) }
    var fileStatus = stat()
    // A hard link could lead to any file.
    guard fstat(file, &fileStatus) == 0, fileStatus.st_mode & S_IFMT == S_IFREG, fileStatus.st_nlink == 1
    else {
      let action = "write to \(directory)/\(name), which isn't a regular file of its own"
      throw FileError(action: action, errno: EINVAL)
    }
    guard write(file, bytes, bytes.count) == bytes.count else {
      throw FileError(action: "write to \(directory)/\(name)", errno: errno)
    }
  }
}

/// Names of directories for tasks and attempts.
enum KeptAttempt {
  /// File names have at most 255 bytes. The difference leaves room for a suffix.
  static let longestName = 200

  /// Encodes a name as one directory name.
  ///
  /// Special characters are percent-encoded. If the result is too long, its end is replaced with a hash of
  /// the name.
  static func directoryName(_ name: String) -> String {
    var result = ""
    for (i, byte) in name.utf8.enumerated() {
      switch byte {
      case UInt8(ascii: "."), UInt8(ascii: "-"):
        result += i == 0 ? percent(byte) : String(UnicodeScalar(byte))
      case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
        UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "_"), UInt8(ascii: "+"), UInt8(ascii: "="),
        UInt8(ascii: "@"), UInt8(ascii: ","):
        result.unicodeScalars.append(UnicodeScalar(byte))
      default: result += percent(byte)
      }
    }
    if result.isEmpty { return "%" }
    guard result.utf8.count > longestName else { return result }
    return "\(result.prefix(longestName - 17))~\(hexadecimal(hash(name), digits: 16))"
  }

  /// Decodes the name of a directory. Names that were too long stay encoded.
  static func name(ofDirectory directory: String) -> String {
    guard directory.utf8.contains(UInt8(ascii: "%")) else { return directory }
    var bytes: [UInt8] = []
    var remainingPath = Substring(directory)
    while let next = remainingPath.utf8.first {
      let isEncoded = next == UInt8(ascii: "%")
      if isEncoded, let byte = UInt8(remainingPath.dropFirst().prefix(2), radix: 16) {
        bytes.append(byte)
        remainingPath = remainingPath.dropFirst(3)
      } else {
        bytes.append(next)
        remainingPath = remainingPath.dropFirst()
      }
    }
    return String(decoding: bytes, as: UTF8.self)
  }

  private static func percent(_ byte: UInt8) -> String { "%" + hexadecimal(UInt64(byte), digits: 2) }

  private static func hexadecimal(_ number: UInt64, digits: Int) -> String {
    let text = String(number, radix: 16, uppercase: true)
    return String(repeating: "0", count: max(0, digits - text.count)) + text
  }

  static func hash(_ name: String) -> UInt64 { StableHash(name).value }
}
