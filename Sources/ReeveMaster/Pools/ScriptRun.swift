import Glibc
import ReeveProcess

/// One run of a provider's script, with limits on its time and its output.
///
/// The script leads its own process group, which is killed if it passes a limit. If the script exits by itself,
/// its background processes continue, because they may be the machines.
struct ScriptRun: Sendable {
  enum ScriptEnd: Sendable {
    /// `status` is the exit code, or 128 plus the number of a signal. `errors` is the end of standard error.
    case exited(status: Int32, output: [UInt8], errors: [UInt8])
    case timedOut(errors: [UInt8])
    case printedTooMuch
    case notStarted(reason: String)
  }

  /// The path of the script, and its arguments.
  let arguments: [String]
  /// The whole environment.
  let variables: [String: String]
  let input: [UInt8]
  let timeout: Duration

  /// Enough for a list of 50,000 machines.
  static let outputBytesMax = 8 << 20
  /// Only the last line is shown.
  private static let errorBytesMax = 4 << 10
  /// The end of the script is noticed after this time, if a background process keeps its output open.
  private static let pollMillis: Int32 = 20

  /// Runs the script, and blocks until it has ended or was killed.
  func run() -> ScriptEnd {
    guard let stdin = ScriptPipe(ownEnd: 1), let stdout = ScriptPipe(ownEnd: 0),
      let stderr = ScriptPipe(ownEnd: 0)
    else { return .notStarted(reason: String(cString: strerror(errno))) }
    let pid: pid_t
    do {
      pid = try ProcessSpawn.start(
        arguments,
        variables: variables,
        inheritsVariables: false,
        files: [
          STDIN_FILENO: .descriptor(stdin.childEnd), STDOUT_FILENO: .descriptor(stdout.childEnd),
          STDERR_FILENO: .descriptor(stderr.childEnd),
        ],
        hasOwnGroup: true
      )
    } catch { return .notStarted(reason: error.description) }
    // The read end of the input stays open here, so that a write can't raise SIGPIPE.
    stdout.closeChildEnd()
    stderr.closeChildEnd()
    return follow(pid, stdin, stdout, stderr)
  }

  private func follow(_ pid: pid_t, _ stdin: ScriptPipe, _ stdout: ScriptPipe, _ stderr: ScriptPipe)
    -> ScriptEnd
  {
    let deadline = ContinuousClock.now + timeout
    var (unsent, output, errors) = (input[...], [UInt8](), [UInt8]())
    while true {
      stdin.send(&unsent)
      var status: Int32 = 0
      // The pipes are read after this check, so that the last output isn't missed.
      let hasExited = waitpid(pid, &status, WNOHANG) != 0
      stdout.receive(onto: &output, atMost: Self.outputBytesMax)
      stderr.receive(onto: &errors, atMost: Self.outputBytesMax)
      errors = errors.suffix(Self.errorBytesMax)
      let isTooLong = output.count > Self.outputBytesMax
      if hasExited, !isTooLong {
        let signal = status & 0x7f
        return .exited(
          status: signal == 0 ? status >> 8 & 0xff : 128 + signal,
          output: output,
          errors: errors
        )
      }
      if isTooLong || ContinuousClock.now >= deadline {
        if !hasExited { Self.end(group: pid) }
        return isTooLong ? .printedTooMuch : .timedOut(errors: errors)
      }
      var events = [stdin.event(POLLOUT), stdout.event(POLLIN), stderr.event(POLLIN)]
      poll(&events, nfds_t(events.count), Self.pollMillis)
    }
  }

  /// Gives up after a second, because a process that waits for a dead disk can't be killed.
  private static func end(group: pid_t) {
    kill(-group, SIGKILL)
    let deadline = ContinuousClock.now + .seconds(1)
    while waitpid(group, nil, WNOHANG) == 0, ContinuousClock.now < deadline { usleep(1_000) }
  }
}

/// A pipe to or from a script. The end of this process doesn't block. -1: the end is closed.
private final class ScriptPipe {
  private(set) var childEnd: Int32
  private var ownEnd: Int32

  /// `ownEnd` is 0 if this process reads, and 1 if it writes.
  init?(ownEnd index: Int) {
    var ends: [Int32] = [-1, -1]
    guard pipe(&ends) == 0 else { return nil }
    (ownEnd, childEnd) = (ends[index], ends[1 - index])
    for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
    _ = fcntl(ownEnd, F_SETFL, O_NONBLOCK)
  }

  deinit {
    Self.close(&ownEnd)
    Self.close(&childEnd)
  }

  func closeChildEnd() { Self.close(&childEnd) }

  /// `poll` ignores a closed end.
  func event(_ kind: Int32) -> pollfd { pollfd(fd: ownEnd, events: Int16(kind), revents: 0) }

  /// Writes as many bytes as fit, and closes the pipe after the last one.
  func send(_ bytes: inout ArraySlice<UInt8>) {
    guard ownEnd >= 0 else { return }
    let count = bytes.withUnsafeBytes { write(ownEnd, $0.baseAddress, $0.count) }
    bytes.removeFirst(max(0, count))
    if bytes.isEmpty { Self.close(&ownEnd) }
  }

  /// Appends the available bytes, until there are more than `limit`.
  func receive(onto bytes: inout [UInt8], atMost limit: Int) {
    var chunk = [UInt8](repeating: 0, count: 16 << 10)
    while ownEnd >= 0, bytes.count <= limit {
      let count = read(ownEnd, &chunk, chunk.count)
      if count == 0 { Self.close(&ownEnd) }
      guard count > 0 else { return }
      bytes += chunk[..<count]
    }
  }

  private static func close(_ end: inout Int32) {
    if end >= 0 { Glibc.close(end) }
    end = -1
  }
}
