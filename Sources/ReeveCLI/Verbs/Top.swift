import ArgumentParser
import ReeveClient
import ReeveModel
import ReeveOutput

struct Top: Verb {
  static let configuration = CommandConfiguration(
    commandName: "top",
    abstract: "Watch the use of the cluster and its jobs",
    discussion: "You see the use of the cluster, and the jobs that haven't ended, the newest first."
  )

  @Flag(help: "Don't update it")
  var once = false

  @Option(help: "Number of jobs")
  var limit = 30

  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    try await connection.with { client in
      guard once else {
        try await Screen().keep(client) { try await show($0, client) }
        return ExitStatus.done
      }
      try await show(try await client.overview(), client)
      return ExitStatus.done
    }
  }

  private func show(_ overview: ClusterOverview, _ client: ReeveClient) async throws {
    let jobs = try await client.jobs(Query.JobFilter(limit: 1_000))
    StandardOutput.write(OverviewSheet(overview).text)
    let output = ListOutput<JobRow>(.table)
    output.page(jobs.filter { $0.counts.unfinished > 0 }.prefix(limit).map { JobRow($0) })
    output.end()
  }
}
