import ReeveProcess

/// A user's health check for a node: a shell line. Exit code 0: the node is healthy.
package struct HealthProbe: Sendable {
  private let command: ShellCommand

  /// - Parameters:
  ///   - line: the argument of `/bin/sh -c`.
  ///   - environment: variables in addition to those of this process.
  ///   - timeout: the maximum duration.
  package init(_ line: String, environment: [String: String], timeout: Duration) {
    command = ShellCommand(line, environment: environment, inheritsVariables: true, timeout: timeout)
  }

  /// Runs the check and waits for it. Takes slightly longer than the timeout at most.
  /// - Returns: one line that describes the problem. `nil`: the node is healthy.
  package func run() -> String? { command.check("health check") }

  /// Kills the running check. Later checks are killed right after their start.
  package func close() { command.close() }
}

extension ShellCommand {
  /// Runs a program that judges the node, and describes its failure in one line. `nil`: it has exited with 0.
  package func check(_ name: String, started: (Int32) -> Void = { _ in }) -> String? {
    switch run(started: started) {
    case .ended(.code(0), output: _): nil
    case .ended(.code(let code), let output):
      ProgramResult.lastLine(of: output) ?? "the \(name) exited with \(code)"
    case .ended(.signal(let signal), let output):
      ProgramResult.lastLine(of: output) ?? "the \(name) was killed by signal \(signal)"
    case .late(let output):
      "the \(name) timed out after \(timeout.inWords)"
        + (ProgramResult.lastLine(of: output).map { ": \($0)" } ?? "")
    case .stuck(let group): "can't stop the previous \(name) (process \(group))"
    case .notStarted(let error): "can't start the \(name): \(error)"
    }
  }
}

extension Duration {
  fileprivate var inWords: String {
    let (seconds, attoseconds) = components
    let millis = attoseconds / 1_000_000_000_000_000
    return millis == 0 ? "\(seconds) s" : "\(seconds * 1_000 + millis) ms"
  }
}
