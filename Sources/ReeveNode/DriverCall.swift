import Glibc
import ReeveProcess
import Synchronization

/// One run of a driver's program for any command except `run`.
///
/// The program has its own process group, which is killed at the end.
package final class DriverCall: Sendable {
  /// The limit for the program.
  package enum Patience: Sendable {
    case total(Duration)
    /// The time without output. The program also ends if this process dies, so that the next agent can't run
    /// the same call in parallel.
    case silence(Duration)
  }

  package enum Ending: Equatable, Sendable {
    case exited(Int32)
    case late
    case stopped
    /// A signal has killed the program, or it couldn't be started.
    case broke(String)
  }

  package struct DriverReply: Sendable {
    package var ending: Ending
    /// The end of the standard output.
    package var output: String
    /// The last line of the standard error, or else of the standard output. `nil`: both are empty.
    package var lastLine: String?

    package init(ending: Ending, output: String = "", lastLine: String? = nil) {
      (self.ending, self.output, self.lastLine) = (ending, output, lastLine)
    }
  }

  private let arguments: [String]
  private let environment: [String: String]
  private let patience: Patience
  private let isStopped = Atomic(false)

  /// The bytes kept of each stream. They are enough for a list of 2,000 attempts.
  private static let outputMax = 64 << 10
  /// The most characters of a line for a message.
  private static let lineMax = 500
  /// The time to react to SIGTERM, and then to SIGKILL.
  private static let stopTimeout = Duration.seconds(1)

  /// - Parameters:
  ///   - arguments: the program and its arguments.
  ///   - environment: all variables of the program.
  ///   - account: the user that runs it. `nil`: that of this process.
  ///   - patience: the limit after which it is killed.
  package init(
    _ arguments: [String],
    environment: [String: String],
    as account: Account?,
    _ patience: Patience
  ) {
    let change = account.map { account in
      let groups = account.groups.map(String.init).joined(separator: ",")
      return [
        "setpriv", "--reuid=\(account.user)", "--regid=\(account.groups[0])", "--groups=\(groups)", "--",
      ]
    }
    // Descriptor 3 is a pipe that ends with this process.
    let watch = if case .silence = patience { "( (read x <&3; kill -9 0) & ) >&- 2>&-; " } else { "" }
    self.arguments = ["/bin/sh", "-c", "cd /; \(watch)exec \"$@\" 3<&-", "sh"] + (change ?? []) + arguments
    self.environment = environment
    self.patience = patience
  }

  /// Ends the call soon, even if it hasn't started yet.
  package func stop() { isStopped.store(true, ordering: .relaxed) }

  /// Runs the program and waits for it.
  package func run() -> DriverReply {
    // Each pair is the reading and the writing end: standard output, standard error, descriptor 3.
    var ends: [Int32] = []
    defer { for end in ends where end >= 0 { close(end) } }
    for _ in 0..<3 {
      var pair: [Int32] = [-1, -1]
      guard pipe(&pair) == 0 else {
        return DriverReply(ending: .broke("\(FileError(action: "create a pipe", errno: errno))"))
      }
      for end in pair { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
      ends += pair
    }
    do {
      let group = try ProcessSpawn.start(
        arguments,
        variables: environment,
        inheritsVariables: false,
        files: [
          0: .path("/dev/null", O_RDONLY), 1: .descriptor(ends[1]), 2: .descriptor(ends[3]),
          3: .descriptor(ends[4]),
        ],
        hasOwnGroup: true
      )
      for i in [1, 3] {
        close(ends[i])
        ends[i] = -1
      }
      return follow(group, reading: [ends[0], ends[2]])
    } catch { return DriverReply(ending: .broke("can't start /bin/sh: \(error)")) }
  }

  private func follow(_ group: pid_t, reading files: [Int32]) -> DriverReply {
    var streams = files.map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
    var tails: [[UInt8]] = [[], []]
    var (start, pause) = (ContinuousClock.now, useconds_t(50))
    var interruption: Ending?
    while interruption == nil, !Self.hasExited(group) {
      if streams.contains(where: { $0.fd >= 0 }) {
        if Self.read(&streams, onto: &tails, waiting: 20), case .silence = patience { start = .now }
      } else {
        // The program usually exits right after it has closed its output.
        usleep(pause)
        pause = min(2 * pause, 20_000)
      }
      switch patience {
      case .total(let limit), .silence(let limit): if .now >= start + limit { interruption = .late }
      }
      if isStopped.load(ordering: .relaxed) { interruption = .stopped }
    }
    let exit = Self.end(group, isRunning: interruption != nil)
    // A pipe holds at most as much as is kept, so one read gets the rest.
    _ = Self.read(&streams, onto: &tails, waiting: 0)
    let ending: Ending =
      switch exit {
      case .code(let code): .exited(code)
      case .signal(let signal): .broke("it was killed by signal \(signal)")
      }
    let line = HealthProbe.lastLine(of: tails[1]) ?? HealthProbe.lastLine(of: tails[0])
    return DriverReply(
      ending: interruption ?? ending,
      output: String(decoding: tails[0], as: UTF8.self),
      lastLine: line.map { String(String.UnicodeScalarView($0.unicodeScalars.prefix(Self.lineMax))) }
    )
  }

  /// Appends the available output. A stream that has ended gets the descriptor -1.
  /// - Returns: whether there was any.
  private static func read(_ streams: inout [pollfd], onto tails: inout [[UInt8]], waiting millis: Int32)
    -> Bool
  {
    guard poll(&streams, nfds_t(streams.count), millis) > 0 else { return false }
    var chunk = [UInt8](repeating: 0, count: outputMax)
    var isNew = false
    for i in streams.indices where streams[i].revents != 0 {
      let count = Glibc.read(streams[i].fd, &chunk, chunk.count)
      if count == 0 { streams[i].fd = -1 }
      guard count > 0 else { continue }
      tails[i] = Array((tails[i] + chunk[..<count]).suffix(outputMax))
      isNew = true
    }
    return isNew
  }

  /// Leaves the exit status for `end`, so that the kernel can't reuse the PID before.
  private static func hasExited(_ pid: pid_t) -> Bool {
    var found = siginfo_t()
    return waitid(P_PID, id_t(pid), &found, WEXITED | WNOHANG | WNOWAIT) != 0 || found.si_signo == SIGCHLD
  }

  /// Kills the remaining processes of the group. A program that still runs gets SIGTERM first.
  private static func end(_ group: pid_t, isRunning: Bool) -> ProcessEnd.Exit {
    for signal in isRunning ? [SIGTERM, SIGKILL] : [SIGKILL] {
      kill(-group, signal)
      let deadline = ContinuousClock.now + stopTimeout
      while !hasExited(group), .now < deadline { usleep(1_000) }
    }
    var status: Int32 = 0
    return waitpid(group, &status, WNOHANG) == group ? ProcessEnd.Exit(waitStatus: status) : .signal(SIGKILL)
  }
}
