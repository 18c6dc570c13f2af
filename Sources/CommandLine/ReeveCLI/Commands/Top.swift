import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct Top: Command {
  static let configuration = CommandConfiguration(
    commandName: "top",
    abstract: "Watch the use of the cluster and its jobs",
    discussion: """
      Examples:
        reeve top         Update the display until you press Ctrl-C
        reeve top --once  Print it once

      You see the reserved and the measured resources, the jobs that hold most of them, and then the newest other ones.
      """
  )

  @Flag(help: "Print the display once, and exit")
  var once = false

  @Option(help: ArgumentHelp("Largest number of jobs to list", valueName: "n"))
  var limit = 30

  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    guard limit >= 0 else {
      throw Refusal(.invalid, field: "--limit", "invalid number of jobs \(limit)", hint: "use 0 or more")
    }
    return try await connection.with { client in
      guard once else {
        try await Screen().refreshContinuously(client) { try await show($0, client) }
        return ExitStatus.done
      }
      try await show(try await client.overview(), client)
      return ExitStatus.done
    }
  }

  private func show(_ overview: Reeve_Api_V1_Overview, _ client: ClusterClient) async throws {
    let largest = try await client.jobs(.with { $0.orderBy = "size desc" }, limit: limit)
    let unfinished = Reeve_Api_V1_ListJobsRequest.with {
      $0.recent = true
      $0.states = [.pending, .running]
    }
    let numbers = Set(largest.map(\.number))
    let jobs =
      largest + (try await client.jobs(unfinished, limit: limit)).filter { !numbers.contains($0.number) }
    StandardOutput.write(OverviewSheet(overview, nodes: try await client.nodes()).text + "\n")
    let output = ListOutput<JobRow>(.table)
    output.page(JobRow.rows(of: Array(jobs.prefix(limit)), for: client.connection.user, .table))
    output.end()
  }
}
