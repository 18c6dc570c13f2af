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
    case late(output: [UInt8])
    /// The process group of the previous run can't be killed.
    case stuck(Int32)
    case notStarted(FileError)
  }

  private struct State {
    /// The process group that is running or couldn't be killed.
    var group: pid_t?
    var isClosed = false
  }

  let timeout: Duration
  private let program: HelperProgram
  private let state = Mutex(State())

  /// - Parameters:
  ///   - line: the argument of `/bin/sh -c`.
  ///   - environment: the variables of the command.
  ///   - inheritsVariables: whether it also gets the variables of this process, which may contain secrets.
  ///     It always gets `PATH`.
  ///   - timeout: the maximum duration, or the maximum time without output.
  ///   - clock: chooses between the two.
  ///   - gracePeriod: the time between SIGTERM and SIGKILL after the timeout.
  package init(
    _ line: String,
    environment: [String: String],
    inheritsVariables: Bool = false,
    timeout: Duration,
    from clock: Clock = .start,
    gracePeriod: Duration = .zero
  ) {
    let path = getenv("PATH").map { ["PATH": String(cString: $0)] } ?? [:]
    var program = HelperProgram(
      ["/bin/sh", "-c", line],
      variables: path.merging(environment) { $1 },
      inheritsVariables: inheritsVariables,
      timeLimit: clock == .start ? .total(timeout) : .silence(timeout),
      outputLimit: .tail(bytes: 4 << 10)
    )
    program.mergesErrors = true
    program.gracePeriod = gracePeriod
    self.program = program
    self.timeout = timeout
  }

  /// Runs the line and waits for it. Takes slightly longer than the timeout at most.
  /// `started` gets the ID of the process group.
  package func run(started: (Int32) -> Void = { _ in }) -> Outcome {
    if let stuck = state.withLock({ $0.group }), waitpid(stuck, nil, WNOHANG) == 0 { return .stuck(stuck) }
    let result = program.run(started: { group in
      started(group)
      state.withLock { state in
        state.group = group
        if state.isClosed { kill(-group, SIGKILL) }
      }
    })
    state.withLock { $0.group = result.survivor }
    return switch result.ending {
    case .exited(let code): .ended(.code(code), output: result.output)
    case .signalled(let signal): .ended(.signal(signal), output: result.output)
    case .timedOut, .stopped, .printedTooMuch: .late(output: result.output)
    case .notStarted(let errno): .notStarted(FileError(action: "start /bin/sh", errno: errno))
    }
  }

  /// Kills the running command. Later ones are killed right after their start.
  package func close() {
    state.withLock { state in
      state.isClosed = true
      if let group = state.group { kill(-group, SIGKILL) }
    }
  }
}
