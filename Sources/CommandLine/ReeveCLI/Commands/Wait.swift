import ArgumentParser
import Glibc
import ReeveAPI
package import ReeveClient
import ReeveCommandClient
package import ReeveModel
import ReeveOutput

struct Wait: Command {
  static let configuration = CommandConfiguration(
    commandName: "wait",
    abstract: "Wait until jobs or tasks have ended",
    discussion: """
      Examples:
        reeve wait last              Wait for your newest job
        reeve wait a b --timeout 1h  Wait for two jobs, at most one hour
        reeve wait nightly.3         Wait for one task of an array

      For one task, the exit code is that of the task. Otherwise it is 0 if all tasks \
      completed, and 1 if not. You see the first failed tasks with their last line of errors. If the \
      master is away, the command waits for it.
      """
  )

  @Argument(help: Selector.help) var selectors: [Selector]

  @Option(help: ArgumentHelp("Stop waiting after this time, with exit code 124", valueName: "time"))
  var timeout: String?

  @Flag(name: .shortAndLong, help: "Show neither progress nor failed tasks")
  var quiet = false

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  func validate() throws {
    for selector in selectors.unpacked { try selector.check() }
  }

  @concurrent func perform() async throws -> Int32 {
    let limit = try timeout.map { text throws(Refusal) in try Quantity.duration(text, field: "--timeout") }
    let wait = SelectionWait(
      quiet: quiet,
      printsJSON: output.json,
      timeout: limit.map { .microseconds($0.microseconds) }
    )
    return try await connection.with { client in
      try await wait.perform(for: selectors.resolve(client), client)
    }
  }
}

/// Waits for jobs and shows their progress.
package struct JobWait: Sendable {
  var jobs: [JobID]
  var quiet: Bool
  var timeout: Duration?
  var onEnd: @Sendable ([Reeve_Api_V1_Job]) -> Void = { _ in }

  package init(jobs: [JobID], quiet: Bool) {
    self.jobs = jobs
    self.quiet = quiet
  }

  /// - Returns: the exit status.
  @concurrent package func perform(_ client: ClusterClient, after updates: JobUpdates? = nil) async throws
    -> Int32
  {
    let names = jobs.map(\.text).joined(separator: " ")
    let continues = jobs.count == 1 ? "the job continues" : "the jobs continue"
    Interruption.explain(
      continues,
      hint: "wait again with `reeve wait \(names)`"
    )
    let display = ProgressDisplay(jobs: jobs.count, quiet: quiet, caller: client.connection.user)
    let endedJobs = try await withThrowingTaskGroup(of: [Reeve_Api_V1_Job]?.self) { group in
      group.addTask {
        try await client.watch(
          jobs,
          after: updates,
          outagePolicy: .announced(display.printMessage),
          onProgress: display.recordProgress
        )
      }
      if !quiet {
        group.addTask {
          try await display.followForecasts(client)
          return nil
        }
      }
      if let timeout {
        group.addTask {
          try await Task.sleep(for: timeout)
          return nil
        }
      }
      defer { group.cancelAll() }
      return try await group.next() ?? nil
    }
    display.end()
    guard let endedJobs else {
      StandardError.notice("timed out, but \(continues)", hint: "wait again with `reeve wait \(names)`")
      return ExitStatus.timedOut
    }
    onEnd(endedJobs)
    if !quiet {
      for job in endedJobs {
        for text in job.dataWarnings { StandardError.notice("job \(job.jobID): \(text)") }
      }
      for job in endedJobs where !job.repeatsText.isEmpty {
        StandardError.notice("job \(job.jobID) needed repeats: \(job.repeatsText)")
      }
      await nameFailures(in: endedJobs, client)
    }
    return ExitStatus.of(endedJobs)
  }

  /// Prints which tasks have failed and why.
  private func nameFailures(in endedJobs: [Reeve_Api_V1_Job], _ client: ClusterClient) async {
    for job in endedJobs {
      guard let failure = job.frameworkFailure else { continue }
      StandardError.notice(
        "the framework of job \(job.jobID) \(failure)",
        hint: "see the output of the program that started it"
      )
    }
    guard let failed = endedJobs.first(where: { $0.taskCounts.failed > 0 }) else { return }
    do {
      for line in try await FailureReport.of(endedJobs, client).lines { StandardError.write(line + "\n") }
    } catch {
      // The exit code is already known, even if the master has gone away.
      StandardError.write("hint: list all failed tasks with `reeve ps \(failed.jobID) --state failed`\n")
    }
  }
}

extension Reeve_Api_V1_Job {
  /// Explains a failed job without a failed task, which only its framework can cause.
  var frameworkFailure: String? {
    guard state == .failed, taskCounts.failed == 0 else { return nil }
    let detail = progress.failed > 0 ? " in \(progress.failed) of \(progress.total) \(progress.unit)" : ""
    return "has reported a failure\(detail)"
  }
}
