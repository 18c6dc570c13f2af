import ReeveAPI
import ReeveClient
import ReeveModel
import ReeveOutput

extension ClusterClient {
  /// Finds the sandbox of an attempt. Throws if there is no such attempt.
  ///
  /// Without a choice, it is the latest attempt that has started.
  func sandbox(of task: Reeve_Api_V1_Task, _ choice: AttemptChoice?) async throws -> AttemptSandbox {
    func sandbox(_ attempt: String) -> AttemptSandbox {
      AttemptSandbox(job: task.jobID, task: task.taskID, attempt: attempt)
    }
    if choice == nil, task.hasStartTime { return sandbox(task.attemptID) }
    guard task.hasRun else { throw task.reasonForNoFiles }
    let detailedTask = task.hasDetails ? task : try await self.task(task.taskID, in: task.jobID)
    let attemptView =
      try choice?.view(in: detailedTask) ?? detailedTask.details.attempts.last { $0.hasStartTime }
    guard let attemptView, attemptView.hasStartTime else { throw task.reasonForNoFiles }
    return sandbox(attemptView.attemptID)
  }
}

extension AttemptChoice {
  /// Finds the attempt in the details of a task.
  /// - Throws: `notFound` if it isn't known.
  func view(in task: Reeve_Api_V1_Task) throws(Refusal) -> Reeve_Api_V1_Attempt {
    if let attempt = find(in: task) { return attempt }
    let attempts = task.details.attempts
    let count = Int(task.attemptCount)
    let attemptsText = "\(task.fullName) has had \(Amounts.count(count, "attempt"))"
    let historyNote = attempts.count < count ? ", and the last \(attempts.count) are known" : ""
    throw Refusal(
      .notFound,
      field: "--attempt",
      "attempt not found: \(attemptsText)\(historyNote)",
      hint: "use a lower number; after `reeve retry`, attempts are counted from 1 again"
    )
  }
}

extension Reeve_Api_V1_Task {
  fileprivate var reasonForNoFiles: Refusal {
    guard state.isTerminal else {
      return Refusal(
        .unavailable,
        "\(fullName) hasn't started yet, so it has no files",
        hint: "wait for it with `reeve wait \(jobID)`"
      )
    }
    return Refusal(
      .notFound,
      "\(fullName) never ran, so it has no files",
      hint: "see why with `reeve explain \(fullName.shellWord)`"
    )
  }

  /// The error if the task has written nothing to its sandbox.
  var emptySandbox: Refusal {
    Refusal(
      .notFound,
      "\(fullName) has no files in its sandbox",
      hint: "without --sandbox, a task writes into the directory from which you submitted it, so look there; "
        + "for the sandbox, write to $REEVE_SANDBOX"
    )
  }
}
