import Foundation

/// A program that this process runs for its result, with limits on its time and its output.
///
/// The program leads its own session, so that it can't type into the terminal of this process. Its process
/// group is killed if it passes a limit.
package struct HelperProgram: Sendable {
  package enum TimeLimit: Sendable {
    case total(Duration)
    /// The time without output. Use it for long programs that report progress.
    case silence(Duration)
  }

  package enum OutputLimit: Sendable {
    /// Keeps all of standard output. The program is killed if it prints more bytes.
    case whole(bytes: Int)
    /// Keeps only the last bytes.
    case tail(bytes: Int)
  }

  /// The path of the program, and its arguments. `PATH` isn't searched: start with `/usr/bin/env` for that.
  package var arguments: [String]
  package var variables: [String: String]
  /// Whether the program also gets the other variables of this process, which may contain secrets.
  package var inheritsVariables: Bool
  package var input: [UInt8]
  package var timeLimit: TimeLimit
  package var outputLimit: OutputLimit
  /// Whether standard error goes to standard output.
  package var mergesErrors = false
  /// Whether the rest of the group continues if the program exits by itself.
  package var keepsBackgroundProcesses = false
  /// The time between SIGTERM and SIGKILL. Zero: the program gets only SIGKILL.
  package var gracePeriod = Duration.zero

  package init(
    _ arguments: [String],
    variables: [String: String] = [:],
    inheritsVariables: Bool = false,
    input: [UInt8] = [],
    timeLimit: TimeLimit,
    outputLimit: OutputLimit = .whole(bytes: 8 << 20)
  ) {
    self.arguments = arguments
    self.variables = variables
    self.inheritsVariables = inheritsVariables
    self.input = input
    self.timeLimit = timeLimit
    self.outputLimit = outputLimit
  }

  /// Runs the program, and blocks until it has ended or was killed.
  /// - Parameters:
  ///   - started: Gets the ID of the process group.
  ///   - isStopped: Called every 20 ms. If it returns true, the program is killed.
  /// - Returns: The end of the program, also if it couldn't start.
  package func run(started: (Int32) -> Void = { _ in }, isStopped: () -> Bool = { false }) -> ProgramResult {
    do {
      let running = try RunningProgram(self)
      started(running.pid)
      return running.finish(isStopped: isStopped)
    } catch {
      return ProgramResult(ending: .notStarted(errno: error.errno))
    }
  }

  /// Runs the program on a thread of its own, because programs that hang would use up the shared threads.
  @concurrent package func result() async -> ProgramResult {
    await withCheckedContinuation { continuation in
      Thread.detachNewThread { continuation.resume(returning: run()) }
    }
  }
}

/// The end and the output of a `HelperProgram`.
package struct ProgramResult: Sendable {
  package enum Ending: Equatable, Sendable {
    case exited(Int32)
    /// A signal has killed the program before it passed a limit.
    case signalled(Int32)
    case timedOut
    case printedTooMuch
    case stopped
    case notStarted(errno: Int32)
  }

  package var ending: Ending
  package var output: [UInt8] = []
  /// The last 4 KiB of standard error.
  package var errors: [UInt8] = []
  /// The ID of the process if it can't be killed, for example because a disk hangs.
  package var survivor: Int32?

  /// The last line of standard error, or else of standard output. `nil`: neither has visible text.
  package var lastLine: String? { Self.lastLine(of: errors) ?? Self.lastLine(of: output) }

  /// Returns the last line with visible text, without control characters.
  package static func lastLine(of bytes: [UInt8]) -> String? {
    for line in String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isNewline).reversed() {
      let printable = line.unicodeScalars.filter { $0.value >= 0x20 && $0.value != 0x7f }
      let text = String(String.UnicodeScalarView(printable)).drop { $0 == " " }
      if !text.isEmpty { return String(text) }
    }
    return nil
  }
}
