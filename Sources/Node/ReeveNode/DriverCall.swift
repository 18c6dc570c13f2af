import Glibc
import ReeveProcess
import Synchronization

/// One run of a driver's program for any command except `run`.
///
/// It runs below `reeve-driver --call`, which leaves none of its processes, even if this process is killed.
package final class DriverCall: Sendable {
  /// The limit for the program.
  package enum Timeout: Sendable {
    case total(Duration)
    /// The time without output.
    case silence(Duration)
  }

  package enum Ending: Equatable, Sendable {
    case exited(Int32)
    case late
    case stopped
    /// A signal has killed the program, or it couldn't be started.
    case broke(String)
  }

  package struct Reply: Sendable {
    package var ending: Ending
    /// The end of the standard output.
    package var output: String
    /// The last line of the standard error, or else of the standard output. `nil`: both are empty.
    package var lastLine: String?

    package init(ending: Ending, output: String = "", lastLine: String? = nil) {
      self.ending = ending
      self.output = output
      self.lastLine = lastLine
    }
  }

  private let program: HelperProgram
  private let isStopped = Atomic(false)

  /// Enough for a list of 2,000 attempts.
  private static let outputBytesMax = 64 << 10
  /// The most characters of a line for a message.
  private static let lineMax = 500
  /// `reeve-driver --call` kills the program a second after SIGTERM, and needs more time under load.
  static let gracePeriod = Duration.seconds(10)

  /// - Parameters:
  ///   - arguments: the program and its arguments.
  ///   - wrapper: the path of `reeve-driver`.
  ///   - environment: all variables of the program.
  ///   - asTaskUser: whether it runs with the IDs in `environment`, and not with those of this process.
  ///   - timeout: the limit after which it is killed.
  package init(
    _ arguments: [String],
    below wrapper: String,
    environment: [String: String],
    asTaskUser: Bool,
    _ timeout: Timeout
  ) {
    let limit: HelperProgram.TimeLimit =
      switch timeout {
      case .total(let time): .total(time)
      case .silence(let time): .silence(time)
      }
    var program = HelperProgram(
      [wrapper, "--call", "\(getpid())", asTaskUser ? "user" : "agent"] + arguments,
      variables: environment,
      timeLimit: limit,
      outputLimit: .tail(bytes: Self.outputBytesMax)
    )
    program.gracePeriod = Self.gracePeriod
    self.program = program
  }

  /// Ends the call soon, even if it hasn't started yet.
  package func stop() { isStopped.store(true, ordering: .relaxed) }

  /// Runs the program and waits for it.
  package func run() -> Reply {
    let result = program.run(isStopped: { isStopped.load(ordering: .relaxed) })
    let ending: Ending =
      switch result.ending {
      case .exited(let code): .exited(code)
      case .signalled(let signal): .broke("it was killed by signal \(signal)")
      case .timedOut: .late
      case .stopped, .printedTooMuch: .stopped
      case .notStarted(let errno):
        .broke("\(FileError(action: "start \(program.arguments[0])", errno: errno))")
      }
    return Reply(
      ending: ending,
      output: String(decoding: result.output, as: UTF8.self),
      lastLine: result.lastLine.map {
        String(String.UnicodeScalarView($0.unicodeScalars.prefix(Self.lineMax)))
      }
    )
  }
}
