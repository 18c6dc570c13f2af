import ReeveAPI
import ReeveClient
import ReeveModel
import ReeveOutput
import ReeveRuntime
import Synchronization

/// The files that a command has fetched.
struct FetchResult: Sendable {
  var files = 0
  var bytes: Int64 = 0
  /// Files that the user had already.
  var unchanged = 0
  var unreadable: [FetchPlan.OmittedFile] = []
  var empty = EmptyTasks()

  mutating func add(_ other: FetchResult) {
    files += other.files
    bytes += other.bytes
    unchanged += other.unchanged
    unreadable += other.unreadable
  }

  var sentence: String {
    guard files > 0 else {
      let unchangedText = Amounts.count(unchanged, "file")
      return "nothing to copy: "
        + (unchanged == 1 ? "\(unchangedText) is already here" : "\(unchangedText) are already here")
    }
    let unchangedText = unchanged > 0 ? ", \(Amounts.count(unchanged)) already here" : ""
    return "copied \(Amounts.count(files, "file")) (\(Amounts.size(bytes)))\(unchangedText)"
  }
}

/// The tasks from which nothing was copied, grouped by their reason.
struct EmptyTasks: Sendable {
  private(set) var count = 0
  /// The key is the message without the task's name.
  private var groups: [(key: String, first: Refusal, others: Int)] = []

  /// More reasons would make the message hard to read.
  private static let groupsMax = 5

  mutating func add(_ task: Reeve_Api_V1_Task, _ reason: Refusal) {
    count += 1
    let key = reason.message.replacing(task.fullName, with: "")
    if let i = groups.firstIndex(where: { $0.key == key }) {
      groups[i].others += 1
    } else if groups.count < Self.groupsMax {
      groups.append((key, reason, 0))
    }
  }

  /// All reasons, with the hint of the first one. `nil`: all tasks have files.
  var reason: Refusal? {
    guard var reason = groups.first?.first else { return nil }
    let messages = groups.map { group in
      let othersText = group.others > 0 ? " (likewise for \(Amounts.count(group.others, "other task")))" : ""
      return group.first.message + othersText
    }
    reason.message = messages.joined(separator: "; ")
    return reason
  }
}

/// Copies the files of tasks to the user's machine.
final class SandboxFetch: Sendable {
  let client: ClusterClient
  /// `nil`: all files.
  let path: String?
  /// `nil`: the latest attempt.
  let attempt: AttemptChoice?
  let overwrites: Bool
  let outagePolicy: OutagePolicy
  private let state = Mutex(State())
  /// Limits the copies above `smallBytes`, because the master buffers some megabytes for each.
  private let largeCopies = AsyncSemaphore(8)
  private static let smallBytes: Int64 = 1 << 20

  private struct State {
    var result = FetchResult()
    /// The first reason why the files of a task can't be fetched.
    var failure: Refusal?
    var failures = 0
  }

  init(
    _ client: ClusterClient,
    path: String?,
    attempt: AttemptChoice?,
    overwrites: Bool,
    outagePolicy: OutagePolicy
  ) {
    self.client = client
    self.path = path
    self.attempt = attempt
    self.overwrites = overwrites
    self.outagePolicy = outagePolicy
  }

  /// Fetches the files of a task. Other tasks can continue after a failure, unless a file can't be written.
  func fetch(_ task: Reeve_Api_V1_Task, into directory: String) async throws {
    do {
      try await copy(task, into: directory)
    } catch let refusal as Refusal {
      state.withLock { state in
        if refusal.code == .notFound { return state.result.empty.add(task, refusal) }
        state.failure = state.failure ?? refusal
        state.failures += 1
      }
    }
  }

  private func copy(_ task: Reeve_Api_V1_Task, into directory: String) async throws {
    let sandbox = try await client.sandbox(of: task, attempt)
    let listedFiles = try await client.connection.files(in: sandbox, path: path)
    guard !listedFiles.isEmpty else { throw task.emptySandbox }
    let hint = "use --overwrite, or --to for another directory"
    let target = try TargetDirectory(
      directory,
      for: listedFiles,
      of: sandbox,
      overwrites: overwrites,
      conflictHint: hint
    )
    notice(target.plan.omitted.filter { !$0.isFailure }, of: task)
    defer { add(target.result, target.plan, of: task) }
    let pass = target.plan.bytes > Self.smallBytes ? await largeCopies.pass() : nil
    defer { pass?.release() }
    try await client.connection.copy(sandbox, to: target, outagePolicy: outagePolicy)
  }

  private func add(_ copied: TargetDirectory.CopiedFiles, _ plan: FetchPlan, of task: Reeve_Api_V1_Task) {
    var result = FetchResult(files: copied.count, bytes: copied.bytes, unchanged: copied.unchanged)
    result.unreadable = copied.unreadable + plan.omitted.filter(\.isFailure)
    for i in result.unreadable.indices {
      result.unreadable[i].path = "\(task.fullName): \(result.unreadable[i].path)"
    }
    state.withLock { $0.result.add(result) }
  }

  private func notice(_ omitted: [FetchPlan.OmittedFile], of task: Reeve_Api_V1_Task) {
    guard let first = omitted.first else { return }
    let othersText = omitted.count > 1 ? ", and \(Amounts.count(omitted.count - 1, "other file"))" : ""
    StandardError.write(
      "reeve: \(task.fullName): left out \(first.path.quoted), \(first.reason)\(othersText)\n"
    )
  }

  /// - Returns: All files that were fetched.
  /// - Throws: If there was nothing to fetch, or the files of a task can't be fetched.
  func end() throws(Refusal) -> FetchResult {
    let state = state.withLock { $0 }
    if var failure = state.failure {
      if state.failures > 1 {
        failure.message += " (likewise for \(Amounts.count(state.failures - 1, "other task")))"
      }
      if state.result.files > 0 {
        failure.message += "; copied \(Amounts.count(state.result.files, "file")) of other tasks"
      }
      throw failure
    }
    guard state.result.files + state.result.unchanged + state.result.unreadable.count > 0 else {
      throw state.result.empty.reason
        ?? Refusal(
          .notFound,
          "the selected tasks have no files to copy",
          hint: "list the files of a task with `reeve ls JOB/TASK`"
        )
    }
    return state.result
  }
}

extension UnwritableFile: HintedError {
  var hint: String { "fix that and repeat the command, which keeps complete files, or choose another --to" }
}
