import Glibc
import ReeveOutput
import Synchronization

/// Buffers standard output, so that a million lines need only a few thousand writes.
package enum StandardOutput {
  private static let buffer = Mutex<[UInt8]>([])
  private static let room = 64 << 10

  package static func write(_ text: String) { write(bytes: text.utf8) }
  package static func line(_ text: String) { write(text + "\n") }

  package static func write(bytes: some Collection<UInt8>) { write { $0.append(contentsOf: bytes) } }

  /// Lets `add` append to the buffer, and writes the buffer out if it is full.
  package static func write(_ add: (inout [UInt8]) -> Void) {
    let isFull = buffer.withLock { buffer in
      add(&buffer)
      return buffer.count >= room
    }
    if isFull { flush() }
  }

  package static func flush() {
    buffer.withLock { buffer in
      guard !buffer.isEmpty else { return }
      if !writeAll(buffer, to: STDOUT_FILENO) { abandon("standard output") }
      buffer.removeAll(keepingCapacity: true)
    }
  }

  /// Writes at once, for a command that must clean up after a failed write.
  /// - Throws: `OutputError` if the text can't be written.
  package static func writeNow(_ text: String) throws(OutputError) {
    flush()
    try TaskOutput.write(Array(text.utf8), isStderr: false)
  }

  /// Writes at once. A closed pipe is ignored, because the command continues without a reader.
  /// - Throws: `OutputError` if the text can't be written for another reason.
  package static func announce(_ text: String) throws(OutputError) {
    do { try writeNow(text) } catch { if error.reason != EPIPE { throw error } }
  }

  /// Closes standard output at the end of the process. Some file systems report a full disk only here.
  package static func close() {
    flush()
    if Glibc.close(STDOUT_FILENO) != 0 { abandon("standard output") }
  }

  package static var isTerminal: Bool { isatty(STDOUT_FILENO) == 1 }
}

/// Output that can't be written, such as to a full disk.
package struct OutputError: Error, CustomStringConvertible {
  package let stream: String
  /// The value of `errno`.
  package let reason: Int32

  package var description: String { "can't write \(stream): \(String(cString: strerror(reason)))" }

  /// The exit status of this process. A pipe without a reader ends programs by a signal.
  package var status: Int32 { reason == EPIPE ? 128 + SIGPIPE : ExitStatus.reeveFailed }

  /// Prints the message, unless a pipe has no reader. Programs then end silently.
  package func report() { if reason != EPIPE { StandardError.write("reeve: \(self)\n") } }
}

/// Output of a task that is passed on at once.
package enum TaskOutput {
  package static func write(_ bytes: [UInt8], isStderr: Bool) throws(OutputError) {
    guard writeAll(bytes, to: isStderr ? STDERR_FILENO : STDOUT_FILENO) else {
      throw OutputError(stream: isStderr ? "standard error" : "standard output", reason: errno)
    }
  }
}

package enum StandardError {
  /// Writes a message of Reeve. Errors are ignored, because the exit code says the same.
  package static func write(_ text: String) { _ = writeAll(Array(text.utf8), to: STDERR_FILENO) }

  /// Writes `reeve: MESSAGE`, and the next step as `hint: HINT` unless that is empty.
  package static func notice(_ message: String, hint: String = "") {
    write("reeve: \(message)\n" + (hint.isEmpty ? "" : "hint: \(hint)\n"))
  }

  /// Writes output of a task. If that fails, the process ends with an error.
  package static func write(output bytes: [UInt8]) {
    if !writeAll(bytes, to: STDERR_FILENO) { abandon("standard error") }
  }

  package static var isTerminal: Bool { isatty(STDERR_FILENO) == 1 }

  /// The width of the terminal in columns, or 80 if it is unknown.
  package static var width: Int {
    var size = winsize()
    guard ioctl(STDERR_FILENO, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0 else { return 80 }
    return Int(size.ws_col)
  }
}

/// Ends the process after a failed write, with `errno` as the reason.
private func abandon(_ stream: String) -> Never {
  let loss = OutputError(stream: stream, reason: errno)
  loss.report()
  _exit(loss.status)
}

/// Writes all bytes. `false`: the write has failed, and `errno` has the reason.
private func writeAll(_ bytes: [UInt8], to descriptor: Int32) -> Bool {
  bytes.withUnsafeBytes { bytes in
    var unwritten = bytes[...]
    while !unwritten.isEmpty {
      let count = Glibc.write(
        descriptor,
        UnsafeRawBufferPointer(rebasing: unwritten).baseAddress,
        unwritten.count
      )
      if count < 0 {
        if errno == EINTR { continue }
        guard errno == EAGAIN else { return false }
        var wait = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
        poll(&wait, 1, -1)
        continue
      }
      unwritten = unwritten.dropFirst(count)
    }
    return true
  }
}
