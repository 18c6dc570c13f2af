import Glibc
import ReeveProcess
import Synchronization

/// A shell line that can run repeatedly, but only once at a time.
///
/// Each run has its own process group. The group is killed when the line exits or its time is over. If it
/// can't be killed, for example because a disk hangs, the next run fails with `stuck`.
package final class ShellCommand: Sendable {
  /// The event from which the timeout counts.
  package enum Clock: Sendable {
    case start
    /// The last output. Use it for long commands that report progress.
    case output
  }

  package enum Outcome: Sendable {
    /// Contains the last 4 KiB of output.
    case ended(ProcessEnd.Exit, output: [UInt8])
    case late
    /// The process group of the previous run can't be killed.
    case stuck(Int32)
    case notStarted(FileError)
  }

  private struct State {
    /// The process group that is running or couldn't be killed.
    var group: pid_t?
    var isClosed = false
  }

  private let line: String
  private let environment: [String: String]
  private let inheritsVariables: Bool
  private let timeout: Duration
  private let clock: Clock
  private let state = Mutex(State())
  /// The last bytes of output are kept, up to this number.
  private static let tailMax = 4 << 10
  /// How long to wait for killed processes to exit.
  private static let stopTimeout = Duration.seconds(1)

  /// - Parameters:
  ///   - line: the argument of `/bin/sh -c`.
  ///   - environment: the variables of the command.
  ///   - inheritsVariables: whether it also gets the variables of this process, which may contain secrets.
  ///     It always gets `PATH`.
  ///   - timeout: the maximum duration, or the maximum time without output.
  ///   - clock: chooses between the two.
  package init(
    _ line: String,
    environment: [String: String],
    inheritsVariables: Bool = false,
    timeout: Duration,
    from clock: Clock = .start
  ) {
    self.line = line
    let path = getenv("PATH").map { ["PATH": String(cString: $0)] } ?? [:]
    self.environment = path.merging(environment) { $1 }
    self.inheritsVariables = inheritsVariables
    self.timeout = timeout
    self.clock = clock
  }

  /// Runs the line and waits for it. Takes slightly longer than the timeout at most.
  package func run() -> Outcome {
    if let stuck = state.withLock({ $0.group }) {
      guard isGone(stuck) else { return .stuck(stuck) }
      state.withLock { $0.group = nil }
    }
    var ends: [Int32] = [-1, -1]
    guard pipe(&ends) == 0, ends.allSatisfy({ fcntl($0, F_SETFD, FD_CLOEXEC) == 0 }),
      // Only this end may be non-blocking, because the other one is the command's own output.
      fcntl(ends[0], F_SETFL, O_NONBLOCK) == 0
    else { return .notStarted(FileError(action: "create a pipe", errno: errno)) }
    defer { Glibc.close(ends[0]) }
    let started = start(writingTo: ends[1])
    Glibc.close(ends[1])
    switch started {
    case .failure(let failure): return .notStarted(failure)
    case .success(let group):
      let isClosed = state.withLock { state in
        state.group = group
        return state.isClosed
      }
      if isClosed { Glibc.kill(-group, SIGKILL) }
      return follow(group, reading: ends[0])
    }
  }

  /// Kills the running command. Later ones are killed right after their start.
  package func close() {
    state.withLock { state in
      state.isClosed = true
      if let group = state.group { Glibc.kill(-group, SIGKILL) }
    }
  }

  private func start(writingTo output: Int32) -> Result<pid_t, FileError> {
    do {
      return .success(
        try ProcessSpawn.start(
          ["/bin/sh", "-c", line],
          variables: environment,
          inheritsVariables: inheritsVariables,
          files: [
            STDIN_FILENO: .path("/dev/null", O_RDONLY), STDOUT_FILENO: .descriptor(output),
            STDERR_FILENO: .descriptor(output),
          ],
          hasOwnGroup: true
        )
      )
    } catch { return .failure(FileError(action: "start /bin/sh", errno: error.errno)) }
  }

  private func follow(_ group: pid_t, reading output: Int32) -> Outcome {
    var deadline = ContinuousClock.now + timeout
    var tail: [UInt8] = []
    while true {
      var wanted = pollfd(fd: output, events: Int16(POLLIN), revents: 0)
      poll(&wanted, 1, 20)
      if read(output, onto: &tail), clock == .output { deadline = ContinuousClock.now + timeout }
      if hasExited(group) { break }
      if ContinuousClock.now >= deadline {
        end(group)
        return .late
      }
      // The output may be closed long before the command exits. `poll` then returns at once.
      if wanted.revents & Int16(POLLHUP) != 0 { usleep(20_000) }
    }
    read(output, onto: &tail)
    return .ended(ProcessEnd.Exit(waitStatus: end(group)), output: tail)
  }

  /// Appends the available output to `tail`.
  /// - Returns: whether there was any.
  @discardableResult private func read(_ file: Int32, onto tail: inout [UInt8]) -> Bool {
    var chunk = [UInt8](repeating: 0, count: Self.tailMax)
    var isNew = false
    while case let count = Glibc.read(file, &chunk, chunk.count), count > 0 {
      isNew = true
      tail += chunk[..<count]
      if tail.count > Self.tailMax { tail.removeFirst(tail.count - Self.tailMax) }
    }
    return isNew
  }

  /// Leaves the exit status for `end`, so that the kernel can't reuse the PID before.
  private func hasExited(_ pid: pid_t) -> Bool {
    var found = siginfo_t()
    return waitid(P_PID, id_t(pid), &found, WEXITED | WNOHANG | WNOWAIT) != 0 || found.si_signo == SIGCHLD
  }

  /// Kills the remaining processes of the group.
  /// - Returns: the exit status of the shell.
  @discardableResult private func end(_ group: pid_t) -> Int32 {
    Glibc.kill(-group, SIGKILL)
    let deadline = ContinuousClock.now + Self.stopTimeout
    var status: Int32 = 0
    while waitpid(group, &status, WNOHANG) == 0 {
      guard ContinuousClock.now < deadline else { return status }
      usleep(1_000)
    }
    state.withLock { $0.group = nil }
    return status
  }

  private func isGone(_ pid: pid_t) -> Bool {
    var status: Int32 = 0
    return waitpid(pid, &status, WNOHANG) != 0
  }
}
