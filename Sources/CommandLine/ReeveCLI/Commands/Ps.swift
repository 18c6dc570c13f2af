import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf
import Synchronization

struct Ps: Command {
  static let configuration = CommandConfiguration(
    commandName: "ps",
    abstract: "List jobs, or the tasks of jobs",
    discussion: """
      Examples:
        reeve ps                         List current jobs
        reeve ps --me                    List only your own
        reeve ps -a -u ada               List all jobs of a user
        reeve ps --since 7d --name tile  Search the jobs of the last week
        reeve ps nightly --state failed  List the failed tasks of a job

      Without --all, you see jobs that haven't ended, and jobs that ended within the last hour. DONE \
      counts the completed tasks. FAILED leaves out tasks that were skipped because a dependency failed. \
      AGE is the time since the submission, and TIME stops at the job's end.
      """
  )

  @Argument(help: Selector.help) var selectors: [Selector] = []

  @Option(help: "Only jobs or tasks in this state")
  var state: ShownState?

  @Option(name: [.customShort("u"), .long], help: "Only jobs or tasks of this user")
  var user: String?

  @Flag(help: "Only your own jobs or tasks") var me = false

  @Option(
    help: ArgumentHelp(
      "Only tasks on this node",
      discussion: "For ended tasks, name a job or add --all."
    )
  )
  var node: String?

  @Flag(name: [.customShort("a"), .long], help: "Also list jobs that ended more than an hour ago")
  var all = false

  @Flag(help: "List queued tasks in the order in which they start")
  var queue = false

  @Option(help: ArgumentHelp("Largest number of jobs or queued tasks to list", valueName: "n"))
  var limit = 1_000

  @Flag(name: .shortAndLong, help: "Update the list until you press Ctrl-C")
  var watch = false

  @OptionGroup(title: "Search") var search: SearchOptions
  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  func validate() throws {
    for selector in selectors { try selector.check() }
    if me, user != nil { throw UsageError.conflict("--me", "--user", hint: "use one of them") }
    // The API takes an empty name for all.
    if user == "" { throw UsageError("--user is empty", hint: "name a user, or leave the option out") }
    guard limit > 0 else { throw UsageError.outOfRange("--limit", limit, use: "1 or more") }
    if queue, let option = search.firstOption {
      throw UsageError.conflict("--queue", option, hint: "list waiting jobs with `reeve ps --state pending`")
    }
    if search.name != nil, !selectors.isEmpty || node != nil {
      throw UsageError.conflict(
        "--name",
        node == nil ? "a job" : "--node",
        hint: "leave out --name: it selects jobs, not tasks"
      )
    }
    if queue, node != nil {
      throw UsageError.conflict("--queue", "--node", hint: "leave out --node: queued tasks have no node yet")
    }
    if queue, !selectors.isEmpty {
      throw UsageError.conflict(
        "--queue",
        "a job",
        hint: "list its waiting tasks with `reeve ps JOB --state pending`"
      )
    }
  }

  @concurrent func perform() async throws -> Int32 {
    if node != nil, selectors.isEmpty, includesEndedTasks {
      StandardError.notice(
        "--node selects no tasks of archived jobs",
        hint: "name old jobs by their ID, as in `reeve ps JOB --node NODE`"
      )
    }
    return try await connection.with { client in
      if watch { try await Screen().refreshContinuously(client) { _ in try await show(client) } }
      try await show(client)
      return ExitStatus.done
    }
  }

  private func show(_ client: ClusterClient) async throws {
    let user = me ? client.connection.user : user
    if queue {
      let output = ListOutput<TaskRow>(list.format)
      let request = Reeve_Api_V1_GetQueueRequest.with {
        $0.limit = Int32(user == nil ? min(limit, Self.queueMax) : Self.queueMax)
        $0.includeSettings = showsSettings
      }
      let tasks = try await client.call { try await $0.cluster.getQueue(request, options: $0.options).tasks }
      let jobs = try await JobCache().jobs(of: tasks, client)
      let shown = tasks.filter { user == nil || jobs[$0.jobID]?.user == user }.prefix(limit)
      var page = rows(of: Array(shown), in: jobs, for: user ?? client.connection.user)
      let targets = list.format == .name ? [] : shown.map { (job: $0.jobID, task: $0.taskID) }
      let forecasts = await client.availableForecasts(of: targets)
      let now = BootClock().now().wall
      for i in page.indices { page[i].setForecast(i < forecasts.count ? forecasts[i] : nil, at: now) }
      output.page(page)
      output.end()
      if let age = forecasts.compactMap({ $0.notableAge(at: now) }).max() {
        StandardError.notice("the forecast is \(Amounts.span(age)) old")
      }
      if let user, tasks.count == Self.queueMax, shown.count < limit {
        StandardError.notice(
          "only the first \(Self.queueMax) tasks of the queue were searched",
          hint: "list all jobs with `reeve ps -u \(user)`"
        )
      }
    } else if !selectors.isEmpty || node != nil {
      try await listTasks(of: user, client)
    } else {
      try await listJobs(of: user, client)
    }
  }

  private func listJobs(of user: String?, _ client: ClusterClient) async throws {
    let filter = Reeve_Api_V1_ListJobsRequest.with {
      $0.user = user ?? ""
      $0.recent = !all
      $0.states = Reeve_Api_V1_JobState.allCases.filter { $0.shown == state?.rawValue }
      search.apply(to: &$0)
    }
    var jobs = try await client.jobs(filter, limit: limit)
    if list.format == .wide {
      // Only a list by size has the resources of jobs.
      var bySize = filter
      bySize.orderBy = "size desc"
      var occupancies: [Int64: Reeve_Api_V1_Occupancy] = [:]
      for job in try await client.jobs(bySize, limit: Self.sizesMax) {
        occupancies[job.number] = job.occupancy
      }
      for i in jobs.indices {
        if let occupancy = occupancies[jobs[i].number] { jobs[i].occupancy = occupancy }
      }
    }
    let output = ListOutput<JobRow>(list.format)
    output.page(JobRow.rows(of: jobs, for: user ?? client.connection.user, list.format))
    output.end()
    if jobs.count == limit {
      StandardError.notice(
        "showing the newest \(Amounts.count(limit, "job"))",
        hint: "see more with a larger --limit"
      )
    }
  }

  /// The rows name the users, unless all jobs belong to `user`.
  private func rows(of tasks: [Reeve_Api_V1_Task], in jobs: [String: Reeve_Api_V1_Job], for user: String)
    -> [TaskRow]
  {
    let showsUser = jobs.values.contains { $0.user != user }
    return tasks.map { task in
      let job = jobs[task.jobID]
      return TaskRow(task, labels: job?.labels ?? [:], user: showsUser ? job?.user ?? "" : "")
    }
  }

  private func listTasks(of user: String?, _ client: ClusterClient) async throws {
    var resolved = try await selectors.resolve(client, state: state, user: user)
    if resolved.isEmpty { resolved = [TaskSelector(job: "", state: state?.rawValue, user: user)] }
    let needsJobs = showsSettings || resolved.count > 1 || resolved[0].job.isEmpty
    let cache = JobCache()
    let output = ListOutput<TaskRow>(list.format)
    let pending = Mutex<String?>(nil)
    // Short lists share a page, so that they have the same columns.
    let unprinted = Mutex<[Reeve_Api_V1_Task]>([])
    let seen = Mutex<Set<String>>([])
    @Sendable func flush() async throws {
      var tasks = unprinted.withLock { exchange(&$0, with: []) }
      if selectors.count > 1 {
        tasks = tasks.filter { task in seen.withLock { $0.insert(task.fullName).inserted } }
      }
      let jobs = needsJobs ? try await cache.jobs(of: tasks, client) : [:]
      output.page(rows(of: tasks, in: jobs, for: user ?? client.connection.user))
      pending.withLock { $0 = $0 ?? tasks.first { $0.state == .pending }?.fullName }
    }
    if let node { try TaskName.validate(node, of: "node", field: "node") }
    // The API finds only the current tasks of a node. The ended ones are picked from the whole list.
    let namesOnNode = includesEndedTasks ? try await currentTaskNames(client) : nil
    for selector in resolved {
      var request = Reeve_Api_V1_ListTasksRequest(selector, pageSize: Self.tasksPerPage)
      if let node, namesOnNode == nil { request.node = node }
      request.includeSettings = showsSettings
      search.apply(to: &request)
      try await client.tasks(request) { page in
        var tasks = state == nil ? page : page.filter { $0.state.shown == state?.rawValue }
        if let namesOnNode {
          tasks = tasks.filter { $0.state.isTerminal ? $0.node == node : namesOnNode.contains($0.fullName) }
        }
        unprinted.withLock { $0 += tasks }
        if unprinted.withLock({ $0.count }) >= Self.tasksPerPage { try await flush() }
      }
      if !watch { await noticeOwner(of: selector, client) }
    }
    try await flush()
    output.end()
    if !watch, list.format == .table, StandardOutput.isTerminal, let name = pending.withLock({ $0 }) {
      StandardOutput.flush()
      StandardError.write("hint: see why a task is pending with `reeve explain \(name.shellWord)`\n")
    }
  }

  /// Whether a list for `--node` also has the tasks that have ended there.
  private var includesEndedTasks: Bool {
    if let state { return state != .pending && state != .running }
    return all || !selectors.isEmpty || search.firstOption != nil
  }

  /// The tasks that run or start on the node, also as one of their several nodes. `nil`: `--node` isn't given.
  private func currentTaskNames(_ client: ClusterClient) async throws -> Set<String>? {
    guard let node else { return nil }
    var request = Reeve_Api_V1_ListTasksRequest(TaskSelector(job: ""), pageSize: Self.tasksPerPage)
    request.node = node
    var names: Set<String> = []
    try await client.readPages(request) { tasks in
      names.formUnion(tasks.map(\.fullName))
      return true
    }
    return names
  }

  /// Says so if a selector without an owner has led to the job of another user.
  private func noticeOwner(of selector: TaskSelector, _ client: ClusterClient) async {
    guard JobID(selector.job).owner == nil else { return }
    for id in selector.possibleJobs where !id.isAbsolute {
      guard let job = try? await client.job(id.text) else { continue }
      if let notice = job.ownerNotice(for: client.connection.user) { StandardError.notice(notice) }
      return
    }
  }

  private var showsSettings: Bool { list.format != .table && list.format != .name }

  /// The limit of `GetQueue`.
  private static let queueMax = 10_000
  /// The limit of `ListJobs` by size.
  private static let sizesMax = 1_000
  /// Tasks per page. A page has some hundred KiB.
  private static let tasksPerPage = 5_000
}

/// The jobs whose tasks are listed. Each job is queried only once.
private final class JobCache: Sendable {
  private let known = Mutex<[String: Reeve_Api_V1_Job]>([:])

  /// Returns the jobs of these tasks and of earlier ones, by ID.
  func jobs(of tasks: [Reeve_Api_V1_Task], _ client: ClusterClient) async throws -> [String: Reeve_Api_V1_Job]
  {
    let missing = Set(tasks.lazy.map(\.jobID)).filter { id in known.withLock { $0[id] == nil } }
    for job in try await client.jobs(withIDs: Array(missing)) { known.withLock { $0[job.jobID] = job } }
    return known.withLock { $0 }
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
