import ArgumentParser
import ReeveClient
import ReeveEtcd
import ReeveMaster
import ReeveModel
import ReeveOutput
import ReeveReplication

struct CheckStore: Command {
  static let configuration = CommandConfiguration(
    commandName: "check",
    abstract: "Check the journal and the snapshots of a cluster",
    discussion: """
      Examples:
        reeve store check --data /var/lib/reeve   Check the files of a master
        reeve store check --store etcd://db:2379  Check the journal in etcd

      The command changes nothing, and the cluster can be running. The exit code is 1 if a master can \
      start despite damage, such as to one of two snapshots. It is 3 if no master can start.
      """
  )

  @Option(help: DataDirectory.help)
  var data: String?

  @OptionGroup var store: StoreOption

  func validate() throws {
    guard data == nil || store.store == nil else {
      throw UsageError.conflict("--data", "--store")
    }
  }

  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    let check: StoreCheck
    do {
      if data == nil, let url = try store.url {
        check = try await StoreCheck.run(on: EtcdStore(url))
      } else {
        check = try StoreCheck.run(on: data ?? ClusterAddress.dataDirectory())
      }
    } catch let error as JournalError {
      throw Refusal(error)
    }
    for warning in check.warnings { StandardError.write("reeve: \(warning)\n") }
    let count = Amounts.count(check.snapshots.count, "snapshot")
    let scope = check.hasArchive ? " outside the archive" : ""
    output.report(
      [
        Field("cluster", .text("\(check.cluster)")),
        Field("position", .integer(Int(clamping: check.position))),
        Field("snapshots", .strings(check.snapshots.map(String.init))),
        Field("jobs", .integer(check.jobs)),
        Field("tasks", .integer(check.tasks)),
        Field("warnings", .strings(check.warnings)),
      ],
      line:
        "\(Amounts.count(check.jobs, "job")) with \(Amounts.count(check.tasks, "task"))\(scope), \(count), "
        + "journal up to position \(check.position)\(check.warnings.isEmpty ? ": no damage found" : "")"
    )
    return check.warnings.isEmpty ? ExitStatus.done : ExitStatus.someFailed
  }
}
