import Glibc
import ReeveModel

/// Standard input of this process, or a file in its place.
package enum StandardInput {
  /// The beginning of an input.
  package struct InputHead: Sendable {
    package var bytes: [UInt8]
    /// Whether nothing follows.
    package var isWhole: Bool

    package init(bytes: [UInt8] = [], isWhole: Bool = true) {
      self.bytes = bytes
      self.isWhole = isWhole
    }
  }

  private static let headBytes = 64 << 10
  private static let chunkBytes = 256 << 10

  /// Reads what is there already. A short input then travels with its job.
  package static func head() throws(UsageError) -> InputHead {
    var bytes: [UInt8] = []
    guard isatty(STDIN_FILENO) == 0 else { return InputHead(isWhole: false) }
    while bytes.count < headBytes {
      var state = pollfd(fd: STDIN_FILENO, events: Int16(POLLIN), revents: 0)
      guard poll(&state, 1, 0) > 0 else { return InputHead(bytes: bytes, isWhole: false) }
      // A closed descriptor has no input.
      if state.revents & Int16(POLLNVAL) != 0 { break }
      guard let chunk = try chunk(of: STDIN_FILENO, named: "-"), !chunk.isEmpty else {
        return InputHead(bytes: bytes)
      }
      bytes += chunk
    }
    return InputHead(bytes: bytes, isWhole: bytes.isEmpty)
  }

  /// Waits for the next bytes. Empty: the input has ended.
  package static func next() async throws(UsageError) -> [UInt8] {
    let result = await onOwnThread { () -> Result<[UInt8], UsageError> in
      // A terminal stops a process in the background that reads from it.
      while isatty(STDIN_FILENO) == 1, tcgetpgrp(STDIN_FILENO) != getpgrp() { sleep(1) }
      return Result { () throws(UsageError) in try chunk(of: STDIN_FILENO, named: "-") ?? [] }
    }
    return try result.get()
  }

  /// Reads a whole file. `-`: standard input.
  /// - Throws: `Refusal` if it is too large for a job.
  package static func read(_ path: String) throws -> [UInt8] {
    let file = path == "-" ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC)
    guard file >= 0 else { throw unreadable(path) }
    defer { if path != "-" { close(file) } }
    var bytes: [UInt8] = []
    var isAnnounced = false
    while true {
      var state = pollfd(fd: file, events: Int16(POLLIN), revents: 0)
      if !isAnnounced, poll(&state, 1, isatty(file) == 1 ? 0 : 5_000) == 0 {
        isAnnounced = true
        StandardError.notice(
          "waiting for the end of \(name(of: path))",
          hint: isatty(file) == 1 ? "press Ctrl-D after the last line" : ""
        )
      }
      guard let chunk = try chunk(of: file, named: path), !chunk.isEmpty else { return bytes }
      bytes += chunk
      guard bytes.count <= Limits.inputBytes else {
        throw Refusal(
          .tooLarge,
          field: "--stdin",
          "\(name(of: path)) has more than \(Quantity.text(bytes: Int64(Limits.inputBytes)))",
          hint: "put the data where the nodes can read it, and submit sh -c 'COMMAND < FILE'"
        )
      }
    }
  }

  /// Reads the next bytes. `nil`: the descriptor isn't open for reading.
  private static func chunk(of file: Int32, named path: String) throws(UsageError) -> [UInt8]? {
    var bytes = [UInt8](repeating: 0, count: chunkBytes)
    while true {
      let count = Glibc.read(file, &bytes, bytes.count)
      if count >= 0 { return Array(bytes[..<count]) }
      switch errno {
      case EINTR: continue
      case EAGAIN:
        var state = pollfd(fd: file, events: Int16(POLLIN), revents: 0)
        poll(&state, 1, -1)
      case EBADF: return nil
      // The terminal is gone.
      case EIO where isatty(file) == 1 || path == "-": return []
      default: throw unreadable(path)
      }
    }
  }

  private static func unreadable(_ path: String) -> UsageError { .unreadable(name(of: path)) }

  private static func name(of path: String) -> String { path == "-" ? "standard input" : path.quoted }
}
