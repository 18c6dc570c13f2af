import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput

struct GetFiles: Command {
  static let configuration = CommandConfiguration(
    commandName: "get",
    abstract: "Copy files from the sandboxes of tasks to this machine",
    discussion: """
      Examples:
        reeve get JOB/TASK              Copy all files to the current directory
        reeve get JOB/TASK results.csv  Copy one file, directory or pattern
        reeve get JOB --to DIR          Copy each task into its own directory

      Files that you already have aren't copied again.
      """
  )

  @Argument(help: Selector.help)
  var selector: Selector

  @Argument(help: SandboxPath.help, transform: SandboxPath.init(parsing:))
  var path: SandboxPath?

  @Option(
    help: ArgumentHelp("Copy to this directory", valueName: "dir"),
    completion: .directory
  )
  var to = "."

  @Flag(help: "Replace files that differ")
  var overwrite = false

  @Option(help: AttemptChoice.help)
  var attempt: AttemptChoice?

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  /// Tasks whose files are copied at the same time. Each one needs two round trips.
  private static let parallelMax = 64
  /// Tasks per page.
  private static let tasksPerPage = 1_000

  func validate() throws {
    try selector.check()
    if to.isEmpty { throw UsageError("--to is empty", hint: "name a directory, such as --to results") }
  }

  @concurrent func perform() async throws -> Int32 {
    try await connection.with { client in
      let fetch = SandboxFetch(
        client,
        path: path?.text,
        attempt: attempt,
        overwrites: overwrite,
        outagePolicy: try connection.outagePolicy
      )
      let selector = try await selector.resolve(client)
      let first: [Reeve_Api_V1_Task]
      do { first = try await client.firstTasks(2, of: selector) } catch var refusal as Refusal {
        if refusal.code == .notFound, ["nodes", "jobs", "pods"].contains(self.selector.text) {
          refusal.hint =
            "`reeve get` copies files; for a list, use `reeve \(self.selector.text == "nodes" ? "nodes" : "ps")`"
        }
        throw refusal
      }
      if first.count == 1 {
        try await fetch.fetch(first[0], into: to)
      } else {
        try await fetchAll(selector, with: fetch, client)
      }
      let result = try fetch.end()
      return report(result)
    }
  }

  private func fetchAll(_ taskSelector: TaskSelector, with fetch: SandboxFetch, _ client: ClusterClient)
    async throws
  {
    let request = Reeve_Api_V1_ListTasksRequest(taskSelector, pageSize: Self.tasksPerPage)
    try await client.readPages(request) { tasks in
      try await withThrowingTaskGroup(of: Void.self) { group in
        for (i, task) in tasks.enumerated() {
          if i >= Self.parallelMax { try await group.next() }
          // A label can select tasks of several jobs.
          let name = taskSelector.job.isEmpty ? task.fullName : task.taskID
          group.addTask { try await fetch.fetch(task, into: "\(to)/\(name)") }
        }
        try await group.waitForAll()
      }
      return true
    }
  }

  private func report(_ result: FetchResult) -> Int32 {
    let fields = [
      Field("files", .integer(result.files)), Field("bytes", .integer(result.bytes)),
      Field("unchanged", .integer(result.unchanged)),
      Field("unreadable", .strings(result.unreadable.map(\.path))),
      Field("emptyTasks", .integer(result.empty.count)),
    ]
    output.report(fields, line: result.sentence)
    if !output.json {
      if let reason = result.empty.reason {
        let tasksText = Amounts.count(result.empty.count, "task")
        StandardError.write("reeve: nothing copied from \(tasksText): \(reason.message)\n")
      }
      for file in result.unreadable.prefix(Self.shownMax) {
        StandardError.write("reeve: can't read \(file.path): \(file.reason)\n")
      }
      let hiddenCount = result.unreadable.count - Self.shownMax
      if hiddenCount > 0 {
        StandardError.write("reeve: can't read \(Amounts.count(hiddenCount, "other file"))\n")
      }
    }
    return result.unreadable.isEmpty ? ExitStatus.done : ExitStatus.someFailed
  }

  private static let shownMax = 10
}
