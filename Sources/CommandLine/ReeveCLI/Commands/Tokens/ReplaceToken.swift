import ArgumentParser
import Glibc
import ReeveClient
import ReeveCore
import ReeveEtcd
import ReeveMaster
import ReeveModel
import ReeveOutput
import ReeveReplication
import ReeveRuntime

struct ReplaceToken: Command {
  static let configuration = CommandConfiguration(
    commandName: "replace",
    abstract: "Replace the cluster's token after a leak",
    discussion: """
      Example:
        reeve token replace --data /var/lib/reeve

      Stop all masters, rack schedulers and agents first. Run the command on one master's machine, with the \
      master's user, --data and --store. If it is interrupted, repeat it there.

      Jobs, results and secrets stay. All logins and invitations end, and joined nodes must join again.
      """
  )

  @Option(help: DataDirectory.help)
  var data: String?

  @OptionGroup var store: StoreOption
  @Flag(help: "Let the tasks of existing jobs still log in as their owners") var trustJobs = false
  @Flag(name: .shortAndLong, help: "Don't ask for confirmation") var yes = false
  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    let path = try wholePath(data ?? ClusterAddress.dataDirectory())
    var status = stat()
    if stat(path, &status) == 0, status.st_uid != geteuid() {
      throw Refusal(
        .denied,
        field: "data",
        "\(path.quoted) belongs to the user \(userName(of: status.st_uid)), which couldn't read the new token",
        hint: "run the command as that user"
      )
    }
    let directory = try DataDirectory(holding: path)
    do {
      let etcd = try store.url.map { EtcdStore($0) }
      let replacement = try await TokenReplacement(in: StoreLayout(path), etcd, trustsJobs: trustJobs)
      let loss =
        replacement.isTokenLost ? "; all secrets are lost, because \(directory.token) is missing" : ""
      if !yes { try Store.confirm("all logins will end, and joined nodes must join again" + loss) }
      report(try await replacement.run { StandardError.write("reeve: \($0)\n") }, in: directory)
    } catch let error as JournalError { throw Refusal(error) }
    return ExitStatus.done
  }

  private func report(_ change: TokenChange, in directory: DataDirectory) {
    output.report(
      [
        Field("file", .text(directory.token)), Field("nodes", .integer(change.nodes.count)),
        Field("secrets", .integer(change.secrets)), Field("unreadable", .integer(change.unreadableSecrets)),
      ],
      line: "replaced \(directory.token), and encrypted \(Amounts.count(change.secrets, "secret")) again"
    )
    let steps: [(isNeeded: Bool, text: String)] = [
      (true, "Copy the files token and ca.pem to each machine that has the old ones."),
      (true, "Restart all rack schedulers and agents. Until then, they obey the old token."),
      (!change.nodes.isEmpty, "Give \(Amounts.count(change.nodes.count, "joined node")) a new invitation."),
      (true, "Cancel jobs that you don't know. They still run, and get the secrets of their owners."),
      (change.secrets > 0, "Then change all secrets at their source. Old backups still reveal them."),
      (change.pausedSchedules > 0, "Check each schedule, and resume it. All of them are paused."),
      (!trustJobs, "Submit jobs again if their tasks call Reeve. Existing tasks get no logins."),
      (
        change.unreadableSecrets > 0,
        "Set \(Amounts.count(change.unreadableSecrets, "unreadable secret")) again."
      ),
      (
        !change.pools.isEmpty,
        "Stop the machines of these pools, and check their settings: " + change.pools.joined(separator: " ")
      ),
      (
        !change.jobsWithGangs.isEmpty,
        "Cancel and retry these jobs, because the old token opens their tasks on several nodes: "
          + change.jobsWithGangs.joined(separator: " ")
      ),
    ]
    StandardError.write("Next steps:\n" + steps.filter(\.isNeeded).map { "  \($0.text)\n" }.joined())
  }
}
