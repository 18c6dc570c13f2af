import Glibc

/// A `HelperProgram` that has started. Use it directly only to watch its output or to send signals.
///
/// Input and output only move during `wait` and `finish`.
package final class RunningProgram {
  /// The ID of the process and of its group.
  package let pid: Int32
  /// The standard output so far.
  package private(set) var output: [UInt8] = []
  private var errors: [UInt8] = []
  private var unsent: ArraySlice<UInt8>
  private let program: HelperProgram
  private let stdin: ProgramPipe
  private let stdout: ProgramPipe
  private let stderr: ProgramPipe
  /// The instant from which the time limit counts.
  private var start = ContinuousClock.now
  /// `nil`: the process hasn't been reaped.
  private var result: ProgramResult?

  /// Messages only need the last lines.
  private static let errorBytesMax = 4 << 10
  /// The end of the program is noticed after this time, if a background process keeps its output open.
  private static let pollMillis: Int32 = 20
  /// The longest wait after SIGKILL, because a process that waits for a dead disk can't be killed.
  private static let killTimeout = Duration.seconds(1)

  package init(_ program: HelperProgram) throws(ProcessSpawn.SpawnError) {
    self.program = program
    unsent = program.input[...]
    stdin = try ProgramPipe(isInput: true)
    stdout = try ProgramPipe(isInput: false)
    stderr = try ProgramPipe(isInput: false)
    pid = try ProcessSpawn.start(
      program.arguments,
      variables: program.variables,
      inheritsVariables: program.inheritsVariables,
      files: [
        STDIN_FILENO: .descriptor(stdin.childEnd), STDOUT_FILENO: .descriptor(stdout.childEnd),
        STDERR_FILENO: .descriptor((program.mergesErrors ? stdout : stderr).childEnd),
      ],
      hasOwnSession: true
    )
    // The read end of the input stays open here, so that a write can't raise SIGPIPE.
    stdout.closeChildEnd()
    stderr.closeChildEnd()
  }

  /// Sends a signal to the process group, unless the program has ended.
  package func send(_ signal: Int32) { if result == nil { kill(-pid, signal) } }

  /// Waits until the program has ended or was killed.
  /// - Parameter isStopped: Called every 20 ms. If it returns true, the program is killed.
  /// - Returns: The same result for each call.
  package func finish(isStopped: () -> Bool = { false }) -> ProgramResult {
    wait(until: isStopped) ?? end(.stopped)
  }

  /// Waits for a condition, or for the end of the program. Kills the program if it passes a limit.
  /// - Returns: `nil` if the condition holds and the program still runs.
  package func wait(until condition: () -> Bool) -> ProgramResult? {
    if let result { return result }
    var pause = useconds_t(50)
    while true {
      stdin.send(&unsent)
      // The pipes are read after this check, so that the last output isn't missed.
      let exit = exit
      receive()
      if case .whole(let bytes) = program.outputLimit, output.count > bytes { return end(.printedTooMuch) }
      if let exit { return end(exit) }
      if condition() { return nil }
      switch program.timeLimit {
      case .total(let limit), .silence(let limit): if .now >= start + limit { return end(.timedOut) }
      }
      var events = [stdin.event, stdout.event, stderr.event]
      if events.contains(where: { $0.fd >= 0 }) {
        poll(&events, nfds_t(events.count), Self.pollMillis)
      } else {
        // A program usually exits right after it has closed its output.
        usleep(pause)
        pause = min(2 * pause, useconds_t(Self.pollMillis) * 1_000)
      }
    }
  }

  private func receive() {
    let newOutput = stdout.receive()
    let newErrors = stderr.receive()
    if case .silence = program.timeLimit, !newOutput.isEmpty || !newErrors.isEmpty { start = .now }
    output += newOutput
    if case .tail(let bytes) = program.outputLimit { output.removeFirst(max(0, output.count - bytes)) }
    errors = (errors + newErrors).suffix(Self.errorBytesMax)
  }

  /// Doesn't reap the process, so that the kernel can't reuse its ID before the group is killed.
  /// `nil`: it still runs.
  private var exit: ProgramResult.Ending? {
    var childStatus = siginfo_t()
    guard waitid(P_PID, id_t(pid), &childStatus, WEXITED | WNOHANG | WNOWAIT) == 0 else {
      return .signalled(SIGKILL)
    }
    guard childStatus.si_signo == SIGCHLD else { return nil }
    let status = childStatus._sifields._sigchld.si_status
    return Int(childStatus.si_code) == Int(CLD_EXITED) ? .exited(status) : .signalled(status)
  }

  private func end(_ ending: ProgramResult.Ending) -> ProgramResult {
    if ending != exit || !program.keepsBackgroundProcesses {
      if exit == nil, program.gracePeriod > .zero { signal(SIGTERM, waiting: program.gracePeriod) }
      signal(SIGKILL, waiting: Self.killTimeout)
      if ending == .stopped || ending == .timedOut { receive() }
    }
    let survivor = waitpid(pid, nil, WNOHANG) == 0 ? pid : nil
    let programResult = ProgramResult(ending: ending, output: output, errors: errors, survivor: survivor)
    result = programResult
    return programResult
  }

  private func signal(_ signal: Int32, waiting timeout: Duration) {
    send(signal)
    let deadline = ContinuousClock.now + timeout
    while exit == nil, .now < deadline { usleep(1_000) }
  }
}

/// A pipe to or from a program. The end of this process doesn't block. -1: the end is closed.
private final class ProgramPipe {
  private(set) var childEnd: Int32
  private var ownEnd: Int32
  private let isInput: Bool

  /// The largest capacity that a program without privileges can give a pipe. So one call gets the rest.
  private static let receiveBytesMax = 1 << 20

  init(isInput: Bool) throws(ProcessSpawn.SpawnError) {
    var ends: [Int32] = [-1, -1]
    guard pipe(&ends) == 0 else { throw ProcessSpawn.SpawnError(errno: errno) }
    (ownEnd, childEnd) = isInput ? (ends[1], ends[0]) : (ends[0], ends[1])
    self.isInput = isInput
    for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
    _ = fcntl(ownEnd, F_SETFL, O_NONBLOCK)
  }

  deinit {
    Self.close(&ownEnd)
    Self.close(&childEnd)
  }

  func closeChildEnd() { Self.close(&childEnd) }

  /// `poll` ignores a closed end.
  var event: pollfd { pollfd(fd: ownEnd, events: Int16(isInput ? POLLOUT : POLLIN), revents: 0) }

  /// Writes as many bytes as fit, and closes the pipe after the last one.
  func send(_ bytes: inout ArraySlice<UInt8>) {
    guard ownEnd >= 0 else { return }
    let count = bytes.withUnsafeBytes { write(ownEnd, $0.baseAddress, $0.count) }
    bytes.removeFirst(max(0, count))
    if bytes.isEmpty { Self.close(&ownEnd) }
  }

  /// Returns the available bytes.
  func receive() -> [UInt8] {
    var bytes = [UInt8]()
    var chunk = [UInt8](repeating: 0, count: 16 << 10)
    while ownEnd >= 0, bytes.count < Self.receiveBytesMax {
      let count = read(ownEnd, &chunk, chunk.count)
      if count == 0 { Self.close(&ownEnd) }
      guard count > 0 else { break }
      bytes += chunk[..<count]
    }
    return bytes
  }

  private static func close(_ end: inout Int32) {
    if end >= 0 { Glibc.close(end) }
    end = -1
  }
}
