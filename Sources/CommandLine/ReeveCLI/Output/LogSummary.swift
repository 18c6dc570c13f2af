import ReeveAPI
import ReeveClient
import ReeveModel
import ReeveOutput
import Synchronization

/// Collects the reasons why output isn't shown.
final class LogSummary: Sendable {
  private struct State {
    var shownCount = 0
    /// Lines that matched a pattern.
    var matches = 0
    /// Why the first task without output has none.
    var skipped: Refusal?
    /// The first reason for missing output, and the number of tasks that have one.
    var missing: (reason: Refusal, count: Int)?
    var isLimitKnown = false
    /// The first task whose output a power cut may have destroyed, and the number of such tasks.
    var powerCut: (task: Reeve_Api_V1_Task, count: Int)?
  }

  private let state = Mutex(State())

  func add(_ end: LogsEnd, matches: Int) {
    state.withLock { state in
      state.shownCount += 1
      state.matches += matches
      guard let reason = end.missing else { return }
      state.missing = (state.missing?.reason ?? reason, (state.missing?.count ?? 0) + 1)
    }
  }

  /// - Parameters:
  ///   - task: a task without output.
  ///   - reason: why it has none. `nil`: it never ran.
  func skip(_ task: Reeve_Api_V1_Task, because reason: Refusal? = nil) {
    state.withLock { $0.skipped = $0.skipped ?? reason ?? task.reasonForNoOutput }
  }

  func notePowerCut(of task: Reeve_Api_V1_Task) {
    state.withLock { $0.powerCut = ($0.powerCut?.task ?? task, ($0.powerCut?.count ?? 0) + 1) }
  }

  /// Tells the user once that the output of some tasks comes later.
  func noticeLimit(_ limit: Int) {
    let isKnown = state.withLock { state in
      defer { state.isLimitKnown = true }
      return state.isLimitKnown
    }
    guard !isKnown else { return }
    StandardError.write("reeve: following \(limit) tasks at a time. Others are shown when these have ended\n")
  }

  /// - Returns: Whether a line matched the pattern.
  /// - Throws: If no task had output to show, or some of it is missing.
  func end(_ expectedEnd: String, of selector: TaskSelector) throws(Refusal) -> Bool {
    let state = state.withLock { $0 }
    if let (task, count) = state.powerCut {
      let othersText = count > 1 ? " (likewise for \(Amounts.count(count - 1, "other task")))" : ""
      StandardError.write(
        "reeve: \(task.fullName): output may be lost, because node \(task.node.quoted) had a power cut or a "
          + "crash soon after the task ended\(othersText)\n"
      )
    }
    if let (first, count) = state.missing {
      var reason = first
      if count > 1 { reason.message += " (likewise for \(Amounts.count(count - 1, "other task")))" }
      throw reason
    }
    guard state.shownCount == 0 else { return state.matches > 0 }
    if let reason = state.skipped { throw reason }
    throw Refusal(
      .notFound,
      "no \(expectedEnd) of \(selector.description.quoted) has output",
      hint: "see the states of the tasks with `reeve ps JOB`"
    )
  }
}

extension Reeve_Api_V1_Task {
  /// Whether a power cut may have destroyed output. Files of `--stdout` and `--stderr` are never synced.
  var mayLackOutput: Bool {
    let isSynced = state == .completed && !details.outputs.isEmpty
    return powerCut && !(isSynced && details.stdoutPath.isEmpty && details.stderrPath.isEmpty)
  }

  /// The error if the last attempt ended without its inputs. Agents give such an attempt no run time.
  var missingInputReason: Refusal? {
    guard failure == .dataMissing || failure == .dataUnavailable, hasStartTime, startTime.wall == endTime.wall
    else { return nil }
    return Refusal(
      .notFound,
      "\(fullName) has no output, because it couldn't start without its inputs",
      hint: "see the reason with `reeve show \(fullName.shellWord)`"
    )
  }

  fileprivate var reasonForNoOutput: Refusal {
    guard state.isTerminal else {
      return Refusal(
        .unavailable,
        "\(fullName) hasn't started yet",
        hint: "wait for its output with `reeve logs -f \(fullName.shellWord)`"
      )
    }
    return Refusal(
      .notFound,
      "\(fullName) never ran, so it has no output",
      hint: "see why with `reeve explain \(fullName.shellWord)`"
    )
  }
}
