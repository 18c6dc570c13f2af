import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import SwiftProtobuf

/// Selects tasks by a text that a user writes.
///
/// The forms are `JOB`, `JOB.17` or `JOB.1-100` for an array, `JOB/TASK`, `JOB/ARRAY.3,5-7` and
/// `@label=value`. `last` stands for the caller's newest job.
struct Selector: ExpressibleByArgument, Sendable {
  private let job: String
  let task: String?
  private let label: TaskTemplate.Variable?
  let text: String

  static let help = ArgumentHelp(
    "JOB, JOB/TASK, JOB.1-100 (of an array) or @label=value",
    discussion: "`last` is your newest job.",
    valueName: "tasks"
  )

  static let taskHelp = ArgumentHelp(
    "JOB/TASK, JOB.17 (of an array), or a job with one task",
    discussion: "`last` is your newest job.",
    valueName: "task"
  )

  /// Accepts any text. `check` finds the errors.
  init(argument: String) {
    text = argument
    guard !argument.hasPrefix("@") else {
      let parts = argument.dropFirst().split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      job = ""
      task = nil
      label = TaskTemplate.Variable(name: String(parts[0]), value: parts.count > 1 ? String(parts[1]) : "")
      return
    }
    let parts = argument.split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
    job = parts.first.map(String.init) ?? ""
    task = parts.count > 1 ? String(parts[1]) : nil
    label = nil
  }

  /// Throws if the text can't name a job, a task or a label. This needs no master.
  func check() throws {
    if let label {
      guard label.name.isEmpty || !text.contains("=") else { return }
      throw UsageError("invalid label \(text.quoted)", hint: "write @NAME=VALUE, such as @team=imaging")
    }
    do throws(Refusal) {
      // Array indices may contain commas, which aren't allowed in job names.
      let name = JobID(job)
      if job != "last", TaskSelector.indexed(job) == nil { try name.validateReference() }
      if let task { try TaskName.validate(task, of: "task", field: "") }
    } catch { throw UsageError(error.message, hint: error.hint) }
  }

  var isWholeJob: Bool { label == nil && task == nil && TaskSelector.indexed(job) == nil }

  /// Tells the user that this command finds by a label only the tasks in the master's memory.
  func noticeSkippedArchive() {
    guard label != nil else { return }
    StandardError.notice(
      "\(text) selects no tasks of archived jobs",
      hint: "name old jobs by their ID; `reeve ps --all --json` lists them with their labels"
    )
  }

  /// Throws unless this selector names one whole job.
  func checkWholeJob(_ commandName: String) throws {
    try check()
    if label != nil { throw noJob }
    if task != nil {
      throw UsageError(
        "\(commandName) takes whole jobs, not the task \(text.quoted)",
        hint: "name only the job: \(job)"
      )
    }
  }

  private var noJob: UsageError {
    UsageError("expected a job, not the label \(text.quoted)", hint: "name a job by its ID, such as nightly")
  }

  static var defaultCompletionKind: CompletionKind { .jobs }

  /// - Throws: `notFound` if the caller has no job for `last`; `UsageError` if the selector doesn't name a
  ///   job.
  func jobID(_ client: ClusterClient) async throws -> JobID {
    guard label == nil else { throw noJob }
    return JobID(try await jobText(client))
  }

  func resolve(
    _ client: ClusterClient,
    state: ShownState? = nil,
    user: String? = nil
  ) async throws -> TaskSelector {
    TaskSelector(
      job: try await jobText(client),
      task: task,
      state: state?.rawValue,
      label: label,
      user: user
    )
  }

  /// Whether the text stands for the caller's newest job, as `last` and `last.17` do. `last.week` is a job ID.
  static func isLast(_ job: String) -> Bool { job == "last" || TaskSelector.indexed(job)?.name == "last" }

  private func jobText(_ client: ClusterClient) async throws -> String {
    guard Self.isLast(job) else { return job }
    let filter = Reeve_Api_V1_ListJobsRequest.with { $0.user = client.connection.user }
    guard let newest = try await client.jobs(filter, limit: 1).first else {
      throw Refusal(
        .notFound,
        "job \"last\" not found: you haven't submitted a job yet",
        hint: "list the jobs of all users with `reeve ps --all`"
      )
    }
    return newest.jobID + job.dropFirst("last".count)
  }
}

extension Reeve_Api_V1_Job {
  /// Says that an ID without an owner has led to this job of another user. `nil`: it hasn't.
  func ownerNotice(for caller: String) -> String? {
    guard user != caller, !user.isEmpty, !JobID(jobID).isAbsolute else { return nil }
    return "you have no job \(jobID.quoted), so this is \(user)@\(jobID)"
  }
}

extension [Selector] {
  /// Resolves all selectors, with packed ones unpacked.
  func resolve(
    _ client: ClusterClient,
    state: ShownState? = nil,
    user: String? = nil
  ) async throws -> [TaskSelector] {
    var resolvedSelectors: [TaskSelector] = []
    for selector in unpacked {
      resolvedSelectors.append(try await selector.resolve(client, state: state, user: user))
    }
    return resolvedSelectors
  }
}
