import Foundation
import ReeveModel
import ReeveProcess

/// One call of a driver by `reeve driver test`. It leads a process group, like a task.
final class DriverProcess {
  struct CallResult {
    /// The exit code, or the negative number of a signal.
    var status: Int32
    var output: String
    var errors: String

    /// - Throws: `BrokenRule` if the status isn't one of `statuses`.
    @discardableResult func expect(status statuses: Int32...) throws(BrokenRule) -> Self {
      guard !statuses.contains(status) else { return self }
      let expectedStatuses = statuses.map(Self.describe).joined(separator: " or ")
      let message = errors.split(separator: "\n").last.map { ": \($0)" } ?? ""
      throw BrokenRule("expected \(expectedStatuses), got \(Self.describe(status))\(message)")
    }

    /// - Throws: `BrokenRule` if the call has failed, or has printed another text.
    func expect(output expected: String) throws(BrokenRule) {
      try expect(status: 0)
      guard output == expected else {
        throw BrokenRule("expected the output \(expected.debugDescription), got \(output.debugDescription)")
      }
    }

    private static func describe(_ status: Int32) -> String {
      status < 0 ? "signal \(-status)" : "exit code \(status)"
    }
  }

  private let process: RunningProgram
  private let limit: TimeSpan
  private let started = ContinuousClock.now
  /// The file `REEVE_DRIVER_ERROR`. `nil`: the call has none.
  private let report: String?

  init(_ words: [String], variables: [String: String], input: String, limit: TimeSpan) throws {
    self.limit = limit
    report = variables["REEVE_DRIVER_ERROR"]
    process = try RunningProgram(
      HelperProgram(
        words,
        variables: variables,
        inheritsVariables: true,
        input: Array(input.utf8),
        timeLimit: .total(.milliseconds(limit.milliseconds)),
        outputLimit: .tail(bytes: 1 << 20)
      )
    )
  }

  /// Sends a signal to the process group, as the supervisor does.
  func send(_ signal: Int32) { process.send(signal) }

  /// Waits until the running process has printed `text`.
  func wait(forOutput text: String) throws(BrokenRule) {
    let isPrinted = { [process] in String(decoding: process.output, as: UTF8.self).contains(text) }
    let result = process.wait(until: isPrinted)
    guard !isPrinted() else { return }
    guard result?.ending != .timedOut else { throw lateness("the output \(text.debugDescription)") }
    try finish().expect(output: text)
  }

  func finish() throws(BrokenRule) -> CallResult {
    let result = process.finish()
    let status: Int32
    switch result.ending {
    case .exited(let code): status = code
    case .signalled(let signal): status = -signal
    case .timedOut, .stopped, .printedTooMuch, .notStarted: throw lateness("the end of the driver")
    }
    let errorReportBytes = report.flatMap(FileManager.default.contents) ?? Data()
    return CallResult(
      status: status,
      output: String(decoding: result.output, as: UTF8.self),
      errors: String(decoding: result.errors + errorReportBytes, as: UTF8.self)
    )
  }

  /// Kills the process group, if the process still runs.
  func stop() { _ = process.finish { true } }

  /// - Throws: `BrokenRule` if the time limit of this call passes first.
  func wait(for event: String, until condition: () -> Bool) throws(BrokenRule) {
    while !condition() {
      guard started.duration(to: .now) < .milliseconds(limit.milliseconds) else { throw lateness(event) }
      usleep(2_000)
    }
  }

  private func lateness(_ event: String) -> BrokenRule { BrokenRule("waited \(limit) for \(event)") }
}
