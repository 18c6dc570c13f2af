import ArgumentParser
import ReeveClient
import ReeveModel
import ReeveOutput
import Synchronization

struct Ps: Verb {
  static let configuration = CommandConfiguration(
    commandName: "ps",
    abstract: "List jobs, or the tasks of a job",
    discussion: """
      Examples:
        reeve ps                         List current jobs
        reeve ps -a -u ada               List all jobs of a user
        reeve ps nightly --state failed  List the failed tasks of a job

      Without --all, you see jobs that haven't ended, and jobs that ended within the last hour. DONE \
      counts the completed tasks. FAILED leaves out tasks that were skipped because a dependency failed. \
      AGE is the time since the submission, and TIME stops at the job's end.
      """
  )

  @Argument(
    help: Selector.help
  )
  var what: Selector?

  @Option(help: "Only jobs or tasks in this state")
  var state: ShownState?

  @Option(name: [.customShort("u"), .long], help: "Only jobs or tasks of this user")
  var user: String?

  @Option(help: "Only tasks with an attempt on this node")
  var node: String?

  @Flag(name: [.customShort("a"), .long], help: "Also list jobs that ended more than an hour ago")
  var all = false

  @Flag(help: "List queued tasks in the order in which they start")
  var queue = false

  @Option(help: ArgumentHelp("Largest number of jobs or queued tasks to list", valueName: "n"))
  var limit = 1_000

  @Flag(name: .shortAndLong, help: "Update the list until you press Ctrl-C")
  var watch = false

  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  func validate() throws {
    try what?.check()
    guard limit > 0 else { throw UsageError.outOfRange("--limit", limit, use: "1 or more") }
    if queue, node != nil {
      throw UsageError.conflict("--queue", "--node", hint: "leave out --node: queued tasks have no node yet")
    }
    if queue, what != nil {
      throw UsageError.conflict(
        "--queue",
        "a job",
        hint: "list its waiting tasks with `reeve ps JOB --state pending`"
      )
    }
  }

  @concurrent func perform() async throws -> Int32 {
    try await connection.with { client in
      if watch { try await Screen().keep(client) { _ in try await show(client) } }
      try await show(client)
      return ExitStatus.done
    }
  }

  private func show(_ client: ReeveClient) async throws {
    if queue {
      let output = ListOutput<TaskRow>(list.format)
      output.page(try await client.queue(limit: limit).map { TaskRow($0) })
      output.end()
    } else if what != nil || node != nil {
      try await listTasks(client)
    } else {
      try await listJobs(client)
    }
  }

  private func listJobs(_ client: ReeveClient) async throws {
    let jobs = try await client.jobs(
      Query.JobFilter(user: user, state: state?.rawValue, all: all, limit: limit)
    )
    let output = ListOutput<JobRow>(list.format)
    output.page(jobs.map { JobRow($0) })
    output.end()
    if jobs.count == limit {
      StandardError.notice(
        "showing the newest \(Amounts.count(limit, "job"))",
        hint: "see more with a larger --limit"
      )
    }
  }

  private func listTasks(_ client: ReeveClient) async throws {
    let what =
      try await what?.resolve(client, state: state, user: user)
      ?? TaskSelector(job: "", state: state?.rawValue, user: user)
    let labels = LabelsByJob()
    let output = ListOutput<TaskRow>(list.format)
    let pending = Mutex<String?>(nil)
    try await client.tasks(Query.TaskFilter(what: what, node: node, limit: Self.page)) { tasks in
      for job in Set(tasks.map(\.job)) { try await labels.look(up: job, client) }
      let known = labels.known
      output.page(tasks.map { TaskRow($0, labels: known[$0.job] ?? []) })
      pending.withLock { $0 = $0 ?? tasks.first { $0.state.shown == ShownState.pending.rawValue }?.fullName }
    }
    output.end()
    if !watch, list.format == .table, StandardOutput.isTerminal, let name = pending.withLock({ $0 }) {
      StandardOutput.flush()
      StandardError.write("hint: see why a task is pending with `reeve explain \(name.shellWord)`\n")
    }
  }

  /// Tasks per page. A page has some hundred KiB.
  private static let page = 5_000
}

/// The labels of jobs whose tasks are listed. Each job is queried only once.
private final class LabelsByJob: Sendable {
  private let labels = Mutex<[JobID: [TaskTemplate.Variable]]>([:])
  var known: [JobID: [TaskTemplate.Variable]] { labels.withLock { $0 } }

  func look(up job: JobID, _ client: ReeveClient) async throws {
    guard known[job] == nil else { return }
    let found = try await client.job(job).labels
    labels.withLock { $0[job] = found }
  }
}

/// States as users see them.
enum ShownState: String, ExpressibleByArgument, CaseIterable {
  case pending
  case running
  case completed
  case failed
  case cancelled
}
