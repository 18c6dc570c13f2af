import ArgumentParser
import ReeveClient
import ReeveMaster
import ReeveOutput

struct AcceptLoss: Command {
  static let configuration = CommandConfiguration(
    abstract: "Give up the jobs that an incomplete archive lacks",
    discussion: """
      Example:
        reeve store accept-loss --data /var/lib/reeve

      Run the command on the leader's machine if no master has a complete archive. It also gives up \
      damaged results of tasks.
      """
  )

  @Option(help: DataDirectory.help)
  var data: String?

  @Flag(name: .shortAndLong, help: "Don't ask for confirmation")
  var yes = false

  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    if !yes { try Store.confirm("the IDs of lost jobs become free, so these jobs can run again") }
    let count = try StoreLayout(data ?? ClusterAddress.dataDirectory()).acceptArchiveLoss()
    output.report(
      [Field("archives", .integer(count))],
      line: count == 0
        ? "the archive is complete, so nothing was changed" : "the archive now counts as complete"
    )
    return ExitStatus.done
  }
}
