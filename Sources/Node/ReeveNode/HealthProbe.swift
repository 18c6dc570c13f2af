import ReeveProcess

/// A user's health check for a node: a shell line. Exit code 0: the node is healthy.
package struct HealthProbe: Sendable {
  private let command: ShellCommand
  private let timeout: Duration

  /// - Parameters:
  ///   - line: the argument of `/bin/sh -c`.
  ///   - environment: variables in addition to those of this process.
  ///   - timeout: the maximum duration.
  package init(_ line: String, environment: [String: String], timeout: Duration) {
    command = ShellCommand(line, environment: environment, inheritsVariables: true, timeout: timeout)
    self.timeout = timeout
  }

  /// Runs the check and waits for it. Takes slightly longer than the timeout at most.
  /// - Returns: one line that describes the problem. `nil`: the node is healthy.
  package func run() -> String? {
    switch command.run() {
    case .ended(.code(0), output: _): nil
    case .ended(let exit, let output): ProgramResult.lastLine(of: output) ?? Self.words(of: exit)
    case .late: "the health check timed out after \(timeout.inWords)"
    case .stuck(let group): "can't stop the previous health check (process \(group))"
    case .notStarted(let error): "can't start the health check: \(error)"
    }
  }

  /// Kills the running check. Later checks are killed right after their start.
  package func close() { command.close() }

  private static func words(of exit: ProcessEnd.Exit) -> String {
    switch exit {
    case .code(let code): "the health check exited with \(code)"
    case .signal(let signal): "the health check was killed by signal \(signal)"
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
