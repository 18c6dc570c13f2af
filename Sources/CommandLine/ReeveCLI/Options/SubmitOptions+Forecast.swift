import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import ReeveRuntime

extension SubmitOptions {
  /// Performs `--forecast`, which uploads and submits nothing.
  func printForecast(of job: JobSpec) async throws -> Int32 {
    let others = [
      ("--dry-run", dryRun), ("--wait", wait), ("--quiet", quiet), ("--resume", resuming.resume != nil),
    ]
    for (option, isGiven) in others where isGiven { throw UsageError.conflict("--forecast", option) }
    guard job.count > 0 else { throw UsageError("--forecast needs tasks", hint: "add a command after --") }
    let forecast = try await connection.with { try await $0.forecast(ofNew: job) }
    let lines = forecast.sentences(at: BootClock().now().wall)
    output.report(
      forecast.fields,
      line: lines.isEmpty
        ? "The job has ended already. For a new run, use another --id." : lines.joined(separator: "\n")
    )
    return ExitStatus.done
  }
}
