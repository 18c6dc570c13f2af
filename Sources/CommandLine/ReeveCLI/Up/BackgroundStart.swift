import Glibc
import ReeveModel
import ReeveOutput
import ReeveProcess
import ReeveRuntime

/// Runs `reeve up` a second time, in a session of its own.
///
/// Until the cluster is ready, the second process writes to the streams of the first one. Messages and exit codes
/// are therefore the same as in the foreground.
enum BackgroundStart {
  /// The second process writes a byte to this descriptor when the cluster is ready.
  private static let descriptor: Int32 = 3

  /// Starts the second process, and waits until its cluster is ready.
  /// - Returns: The exit status.
  @concurrent static func run() async throws -> Int32 {
    var ends: [Int32] = [-1, -1]
    guard pipe(&ends) == 0 else {
      throw Refusal(.unavailable, "can't create a pipe: \(String(cString: strerror(errno)))")
    }
    let signals = SignalPipe.open(interruptingSignals())
    let pid: pid_t
    do {
      pid = try ProcessSpawn.start(
        ["reeve", "up", "--in-background"] + CommandLine.arguments.dropFirst(2),
        program: "/proc/self/exe",
        files: [STDIN_FILENO: .path("/dev/null", O_RDONLY), descriptor: .descriptor(ends[1])],
        hasOwnSession: true
      )
    } catch { throw Refusal(.unavailable, "can't start the cluster in the background: \(error)") }
    close(ends[1])
    return await onThread { [ready = ends[0]] in wait(for: pid, ready: ready, signals: signals) }
  }

  /// Passes signals on, so that Ctrl-C ends a start that takes too long.
  private static func wait(for pid: pid_t, ready: Int32, signals: Int32) -> Int32 {
    var events = [ready, signals].map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
    var byte = UInt8(0)
    var isInterrupted = false
    while events[0].revents == 0 {
      guard poll(&events, 2, -1) > 0, read(signals, &byte, 1) == 1 else { continue }
      isInterrupted = true
      kill(pid, SIGTERM)
    }
    if !isInterrupted, read(ready, &byte, 1) == 1 { return ExitStatus.done }
    var status: Int32 = 0
    while waitpid(pid, &status, 0) < 0, errno == EINTR {}
    if isInterrupted { return 128 + SIGINT }
    if status & 0x7f == 0, status != 0 { return status >> 8 & 0xff }
    StandardError.notice("the cluster was stopped before it was ready")
    return ExitStatus.unavailable
  }

  /// Lets the first process end. This process releases its streams, so that a reader of them sees their end.
  static func finish(loggingTo path: String) throws(Refusal) {
    let log = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o640)
    guard log >= 0, dup2(log, STDOUT_FILENO) >= 0, dup2(log, STDERR_FILENO) >= 0 else {
      throw Refusal(
        .unavailable,
        "can't open \(path.quoted): \(String(cString: strerror(errno)))",
        hint: "check the path and its permissions"
      )
    }
    close(log)
    var byte: UInt8 = 1
    _ = write(descriptor, &byte, 1)
    close(descriptor)
  }
}
