import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput

struct ConfirmUpgrade: Command {
  static let configuration = CommandConfiguration(
    commandName: "confirm",
    abstract: "Finish an upgrade, and turn on its features",
    discussion: """
      Example:
        reeve masters confirm 0.2

      Until you confirm, you can return to the previous version and lose nothing. The leader saves a \
      backup first. Afterwards, older masters can't start.
      """
  )

  @Argument(help: "Version that all masters, rack schedulers and agents run")
  var version: String

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let (result, mayLackJobs) = try await connection.with { client in
      let result = try await client.confirmUpgrade(to: version)
      guard !result.backupPath.isEmpty else { return (result, false) }
      let list = try? await client.call { try await $0.cluster.listMasters(.init(), options: $0.options) }
      return (result, list?.masters.first?.faults.contains("archive") == true)
    }
    output.report(
      [Field("clusterVersion", .text(result.clusterVersion)), Field("backup", .text(result.backupPath))],
      line: "The cluster has version \(result.clusterVersion)"
        + (result.backupPath.isEmpty ? "" : "; the leader keeps the earlier state in \(result.backupPath)")
    )
    if mayLackJobs {
      StandardError.notice(
        "warning: old jobs may be missing from this backup, because the leader's archive is incomplete",
        hint: "keep your earlier backups"
      )
    }
    return ExitStatus.done
  }
}
