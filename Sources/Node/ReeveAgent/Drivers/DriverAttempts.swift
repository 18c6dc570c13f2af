import Foundation
import Logging
import ReeveModel
import ReeveNode
import Synchronization

/// The attempts of which drivers may have something left, and the calls that clean up after them.
///
/// Each attempt has a file named `ATTEMPT,DRIVER,ACCOUNT`, in which its driver can report a failure. The file
/// stays until `clean` has succeeded and the master has the result, so that the next agent can do the rest.
final class DriverAttempts: Sendable {
  private struct DriverAttempt {
    var file: String
    var driver: String
    /// The name of the task's account. Empty: that of the agent.
    var user: String
    /// Whether the attempt has ended, and `clean` must be called again.
    var needsCleaning = false
    var isClean = false
    var isAcknowledged = false
    /// The last answer to `size`.
    var scratchBytes: Int64 = 0
    /// The earliest time for the next call of `size`. `nil`: a call runs, or the driver lacks the command.
    var nextSizeAt: ContinuousClock.Instant? = .now
  }

  /// The pause after a call of `size`, as a multiple of its duration. It bounds the load on the engine.
  private static let sizePauseFactor = 10

  private let caller: DriverCaller
  private let rows: Mutex<[AttemptID: DriverAttempt]>
  private let log: Logger

  /// - Parameters:
  ///   - caller: Calls the drivers.
  ///   - state: The attempts that the supervisor knows.
  ///   - log: The agent's log.
  /// - Throws: An error if the files can't be listed.
  init(_ caller: DriverCaller, _ state: SupervisorState, log: Logger) throws(FileError) {
    let running = Set(state.running.map(\.attempt))
    let knownAttempts = running.union(state.ended.map(\.attempt) + state.failed.map(\.attempt))
    var recoveredAttempts: [AttemptID: DriverAttempt] = [:]
    for file in try caller.files.attemptFiles() {
      let parts = file.split(separator: ",", maxSplits: 2, omittingEmptySubsequences: false).map(String.init)
      guard parts.count == 3, let attempt = AttemptID(text: parts[0]) else { continue }
      recoveredAttempts[attempt] = DriverAttempt(
        file: file,
        driver: parts[1],
        user: parts[2],
        needsCleaning: !running.contains(attempt.rawValue),
        isAcknowledged: !knownAttempts.contains(attempt.rawValue)
      )
    }
    self.caller = caller
    self.log = log
    rows = Mutex(recoveredAttempts)
  }

  /// Notes an attempt before its start.
  /// - Returns: The path of the file for the driver's report.
  func begin(_ attempt: AttemptID, with program: DriverProgram, as account: Account?) throws(FileError)
    -> String
  {
    let user = account?.name ?? ""
    let row = DriverAttempt(file: "\(attempt),\(program.name),\(user)", driver: program.name, user: user)
    rows.withLock { $0[attempt] = row }
    return try caller.files.makeAttemptFile(row.file, for: program.runner(for: account))
  }

  /// The line with which the driver has explained a failure. `nil`: none.
  func report(of attempt: AttemptID) -> String? {
    rows.withLock { $0[attempt]?.file }.flatMap(caller.files.report)
  }

  /// The driver's files for an attempt.
  func paths(of attempt: AttemptID) -> [String] {
    rows.withLock { $0[attempt]?.file }.map { caller.files.paths(of: "\(attempt)", withFile: $0) } ?? []
  }

  /// The bytes that a container has written outside its slot, as last measured. Starts the next measurement.
  ///
  /// It doesn't wait for the driver, because an engine that hangs must not delay the limits of other tasks.
  func scratchBytes(of attempt: AttemptID) -> Int64 {
    var attemptToMeasure: DriverAttempt?
    var bytes: Int64 = 0
    updateAttempt(attempt) { row in
      bytes = row.scratchBytes
      guard let next = row.nextSizeAt, next <= .now, !row.isClean, !row.needsCleaning else { return }
      row.nextSizeAt = nil
      attemptToMeasure = row
    }
    if let attemptToMeasure, let program = caller.program(attemptToMeasure.driver), program.mayWriteOutside {
      Thread.detachNewThread { [self] in measureScratch(of: attempt, as: attemptToMeasure.user, with: program)
      }
    }
    return bytes
  }

  private func measureScratch(of attempt: AttemptID, as user: String, with program: DriverProgram) {
    let start = ContinuousClock.now
    var bytes: Int64?
    do {
      let account = try caller.accounts.account(startedAs: user)
      // A layer with millions of files takes longer than other commands may.
      let limit = DriverCall.Timeout.total(.microseconds(caller.timeout.microseconds) * Self.sizePauseFactor)
      let reply = try caller.prepare(program, ["size", caller.name(of: attempt)], for: account, limit).run()
      if reply.isUnsupported { return }
      if reply.hasSucceeded { bytes = reply.output.split(separator: "\n").last.flatMap { Int64($0) } }
    } catch {
      log.debug("container not measured", metadata: ["attempt": "\(attempt)", "reason": "\(error)"])
    }
    updateAttempt(attempt) { row in
      if let bytes, Limits.amounts.contains(bytes) { row.scratchBytes = bytes }
      row.nextSizeAt = .now + start.duration(to: .now) * Self.sizePauseFactor
    }
  }

  /// Whether an attempt has started under this agent, or was running at its start, and wasn't cleaned up.
  func isActive(_ attempt: AttemptID) -> Bool {
    rows.withLock { $0[attempt].map { !$0.needsCleaning && !$0.isClean } ?? false }
  }

  /// Notes that the driver was never started for an attempt.
  func discard(_ attempt: AttemptID) { updateAttempt(attempt) { $0.isClean = true } }

  /// Notes that the master has stored these results.
  func forget(_ attempts: [AttemptID]) {
    guard !rows.withLock({ $0.isEmpty }) else { return }
    for attempt in attempts { updateAttempt(attempt) { $0.isAcknowledged = true } }
  }

  /// Lets the driver remove the remains of an ended attempt, and waits for that.
  /// - Returns: The reason why it failed. `cleanEnded` then repeats it. `nil`: it succeeded.
  func clean(_ attempt: AttemptID) -> String? {
    guard let row = rows.withLock({ $0[attempt] }) else { return nil }
    let problem = clean(attempt, row)
    if let problem, !row.needsCleaning {
      log.warning(
        "driver did not clean up",
        metadata: ["driver": "\(row.driver)", "attempt": "\(attempt)", "reason": "\(problem)"]
      )
    }
    updateAttempt(attempt) {
      $0.needsCleaning = problem != nil
      $0.isClean = problem == nil
    }
    return problem
  }

  private func clean(_ attempt: AttemptID, _ row: DriverAttempt) -> String? {
    guard let program = caller.program(row.driver) else { return "the agent no longer has this driver" }
    guard program.needsCleaning else { return nil }
    do {
      let account = try caller.accounts.account(startedAs: row.user)
      let reply = caller.call(program, "clean", caller.name(of: attempt), for: account)
      return reply.hasSucceeded ? nil : reply.problem(limit: caller.timeout)
    } catch { return "\(error)" }
  }

  /// Cleans up after earlier agents and after failed calls, until a call fails.
  func cleanEnded(of program: DriverProgram) {
    let endedAttempts = rows.withLock {
      $0.filter { $0.value.needsCleaning && $0.value.driver == program.name }.keys
    }
    // The order is random, so that an attempt that always fails doesn't block the others.
    for attempt in endedAttempts.shuffled() where clean(attempt) != nil { return }
  }

  /// Cleans up the attempts that only the driver knows, for example after a power failure.
  /// - Returns: Whether none is left, or the driver can't list them.
  func cleanUnknown(of program: DriverProgram) -> Bool {
    let listReply = caller.call(program, "list", for: nil)
    guard listReply.hasSucceeded else { return listReply.isUnsupported }
    var isClean = true
    // An attempt is noted before its start. So each one that was listed and still runs is known by now.
    let knownNames = Set(rows.withLock { $0.keys }.map(caller.name))
    for name in listReply.output.split(whereSeparator: \.isNewline).map(String.init)
    where !knownNames.contains(name) {
      guard name.first != "-", name.allSatisfy({ $0.isLetter || $0.isNumber || "-.".contains($0) }) else {
        continue
      }
      let reply = caller.call(program, "clean", name, for: nil)
      guard !reply.hasSucceeded else { continue }
      isClean = false
      let problem = reply.problem(limit: caller.timeout)
      log.warning(
        "driver did not clean up",
        metadata: ["driver": "\(program.name)", "attempt": "\(name)", "reason": "\(problem)"]
      )
      if reply.ending == .late { break }
    }
    return isClean
  }

  /// Changes a row, and deletes it if nothing is left to do.
  private func updateAttempt(_ attempt: AttemptID, _ body: (inout DriverAttempt) -> Void) {
    let finishedAttempt: DriverAttempt? = rows.withLock { rows in
      guard var row = rows[attempt] else { return nil }
      body(&row)
      let isDone = row.isClean && row.isAcknowledged
      rows[attempt] = isDone ? nil : row
      return isDone ? row : nil
    }
    if let finishedAttempt { caller.files.removeAttemptFile(finishedAttempt.file, of: "\(attempt)") }
  }
}
