import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import ReeveRuntime

struct ListResults: Command {
  static let configuration = CommandConfiguration(
    commandName: "results",
    abstract: "List the parameters and results of a job's tasks",
    discussion: """
      Examples:
        reeve results last --sort loss       List the lowest loss first
        reeve results last --sort -accuracy  List the highest accuracy first
        reeve results sweep -o csv           Print a file for a spreadsheet

      A task sets its results with `reeve task output KEY=VALUE`. They appear when it has ended.
      """
  )

  @Argument(help: Selector.help)
  var selector: Selector

  @Option(
    parsing: .unconditionalSingleValue,
    help: ArgumentHelp(
      "Sort by these comma-separated columns",
      discussion: "Write -NAME for the largest value first. Tasks without a value come last.",
      valueName: "columns"
    )
  )
  var sort: [String] = []

  @Option(help: ArgumentHelp("List only the first rows (default: all)", valueName: "n"))
  var limit: Int?

  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  func validate() throws {
    try selector.check()
    if let limit, limit < 1 { throw UsageError.outOfRange("--limit", limit, use: "1 or more") }
  }

  @concurrent func perform() async throws -> Int32 {
    try await connection.with { client in
      let table = try await read(client)
      let keys = sort.flatMap { $0.split(separator: ",", omittingEmptySubsequences: false) }.map {
        String($0)
      }
      let rows = try table.rows(sortedBy: keys).prefix(limit ?? .max)
      let output = ListOutput<ResultRow>(list.format, optionalColumns: table.titles)
      output.page(Array(rows))
      output.end()
      if !table.hasResults, list.format == .table {
        StandardError.notice(
          "no ended task has set a result",
          hint: "let each task run `reeve task output KEY=VALUE`"
        )
      }
      return ExitStatus.done
    }
  }

  private func read(_ client: ClusterClient) async throws -> ResultTable {
    var request = Reeve_Api_V1_ListTasksRequest(try await selector.resolve(client), pageSize: .max)
    request.includeDetails = true
    var table = ResultTable()
    var missingCount = sort.isEmpty ? limit ?? .max : .max
    try await client.readPages(request) { tasks in
      let now = BootClock().now().wall
      for task in tasks {
        if let refusal = task.resultsRefusal { throw refusal }
        try table.add(task, now: now)
      }
      missingCount -= tasks.count
      return missingCount > 0
    }
    return table
  }
}
