import ReeveClient
import ReeveModel
import ReeveOutput

extension ReeveClient {
  /// Finds the sandbox of an attempt. Throws if there is no such attempt.
  ///
  /// Without a choice, it is the latest attempt that has started.
  func sandbox(of task: TaskView, _ choice: AttemptChoice?) async throws -> AttemptSandbox {
    func sandbox(_ attempt: AttemptID) -> AttemptSandbox {
      AttemptSandbox(job: task.job.text, task: task.name, attempt: attempt.description)
    }
    if choice == nil, task.started != .none { return sandbox(task.attempt) }
    guard task.hasRun else { throw task.reasonForNoFiles }
    let what = TaskSelector(job: task.job, task: task.name)
    let details = task.details == nil ? try await self.task(what, details: true) : task
    let found = try choice?.view(in: details) ?? details.details?.attempts.last { $0.started != .none }
    guard let found, found.started != .none else { throw task.reasonForNoFiles }
    return sandbox(found.attempt)
  }
}

extension AttemptChoice {
  /// Finds the attempt in the details of a task.
  /// - Throws: `notFound` if it isn't known.
  func view(in task: TaskView) throws(Refusal) -> AttemptView {
    let attempts = task.details?.attempts ?? []
    if let id = find(in: task), let view = attempts.first(where: { $0.attempt == id }) { return view }
    let all = "\(task.fullName) has had \(Amounts.count(task.attempts, "attempt"))"
    let known = attempts.count < task.attempts ? ", and the last \(attempts.count) are known" : ""
    throw Refusal(
      .notFound,
      field: "--attempt",
      "attempt not found: \(all)\(known)",
      hint: "use a lower number; after `reeve retry`, attempts are counted from 1 again"
    )
  }
}

extension TaskView {
  fileprivate var reasonForNoFiles: Refusal {
    guard state.isTerminal else {
      return Refusal(
        .unavailable,
        "\(fullName) hasn't started yet, so it has no files",
        hint: "wait for it with `reeve wait \(job)`"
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
      hint: "start tasks there with --sandbox, or let them write to $REEVE_SANDBOX"
    )
  }
}
