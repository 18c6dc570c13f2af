import ArgumentParser
import Glibc
import ReeveAgent
import ReeveClient
import ReeveEtcd
import ReeveMaster
import ReeveModel
import ReeveOutput
import ReeveReplication

struct ResetStore: Command {
  static let configuration = CommandConfiguration(
    commandName: "reset",
    abstract: "Make a new cluster if the journal of the old one is lost",
    discussion: """
      Examples:
        reeve store reset         Replace the cluster
        reeve store reset --keep  Continue with the jobs that are left

      A master doesn't start if a part of its journal is missing. If you can, restore the latest files. \
      Otherwise stop the cluster, and run this command on its data directory.

      The command stops the tasks on this machine, and moves all files to DIR/replaced. The next start \
      makes a new cluster, and the nodes in this directory join it. On other machines, run the command \
      with the data directory of the agent.

      With --keep, the cluster continues with the jobs that are left. All later changes are lost, \
      and all tokens of users and all invitations end.
      """
  )

  @Option(help: DataDirectory.help)
  var data: String?

  @OptionGroup var store: StoreOption

  @Flag(help: "Continue with the part of the journal that is left") var keep = false
  @Flag(name: .shortAndLong, help: "Don't ask for confirmation") var yes = false

  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    do { return try await reset() } catch let error as JournalError { throw Refusal(error) }
  }

  @concurrent private func reset() async throws -> Int32 {
    let path = data ?? ClusterAddress.dataDirectory()
    guard access(path, F_OK) == 0 else {
      throw Refusal(
        .notFound,
        field: "data",
        "directory \(path.quoted) not found",
        hint: "name the data directory with --data"
      )
    }
    let directory = try DataDirectory(holding: path)
    let reset = try await StoreReset(of: directory.path, store.url.map { EtcdStore($0) })
    try confirm(reset.loss)
    if keep {
      let position = try await reset.keepRemainingState()
      output.report(
        [Field("kept", .flag(true)), Field("position", .integer(Int(clamping: position)))],
        line: "the cluster continues from position \(position) of its journal"
      )
      return ExitStatus.done
    }
    let endedCount = try reset.nodes.reduce(0) { try $0 + endNode(in: $1) }
    let backupPath = try await reset.replace()
    output.report(
      [Field("kept", .flag(false)), Field("ended", .integer(endedCount)), Field("files", .text(backupPath))],
      line:
        "the next start makes a new cluster: stopped \(Amounts.count(endedCount, "task")), old files are in \(backupPath)"
    )
    return ExitStatus.done
  }

  /// Asks for confirmation on the terminal, unless `--yes` is given.
  private func confirm(_ loss: StoreReset.Loss) throws {
    guard !yes else { return }
    let cluster = loss.cluster.map { "cluster \($0)" } ?? "the nodes"
    let jobs = loss.jobs.map { "\(Amounts.count($0, "job")) with \(Amounts.count(loss.tasks ?? 0, "task"))" }
    let consequence =
      keep
      ? "\(cluster) will continue with \(jobs ?? "the readable jobs"), and lose all later changes"
      : "\(cluster) will be replaced, and lose \(jobs ?? "all jobs")"
    try Store.confirm(consequence)
  }
}
