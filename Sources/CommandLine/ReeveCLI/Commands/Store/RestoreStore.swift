import ArgumentParser
import ReeveClient
import ReeveEtcd
import ReeveMaster
import ReeveModel
import ReeveOutput
import ReeveReplication
import ReeveRuntime

struct RestoreStore: Command {
  static let configuration = CommandConfiguration(
    commandName: "restore",
    abstract: "Restore a backup, or move a cluster between files and etcd",
    discussion: """
      Examples:
        reeve store restore reeve.backup
        reeve store restore reeve.backup --store etcd://db:2379

      Stop all masters first. Agents and their tasks can keep running. The journal goes to the data \
      directory, or with --store to etcd. The old files are moved to DIR/replaced.

      All changes after the backup are lost. New jobs skip at least a million numbers, so that none gets \
      the number of a lost job. Tokens of users and invitations end if they may have been revoked since.
      """
  )

  @Argument(help: "File from `reeve store save`")
  var file: String

  @Option(help: DataDirectory.help)
  var data: String?

  @OptionGroup var store: StoreOption
  @Flag(name: .shortAndLong, help: "Don't ask for confirmation") var yes = false
  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    do {
      let path = try wholePath(file)
      let directory = try DataDirectory(holding: data ?? ClusterAddress.dataDirectory()).path
      let etcd = try store.url.map { EtcdStore($0) }
      let restore = try await StoreRestore(of: path, into: StoreLayout(directory), etcd)
      let contents = restore.backup.contents
      Store.reportEnd(ofLogins: restore.endedLogins.count)
      if restore.losesChanges, !yes {
        let time = Timestamp.text(restore.lastChange)
        try Store.confirm("the cluster will return to \(time) (\(contents)), and lose all later changes")
      }
      try await onThread { Result { try restore.run() } }.get()
      if restore.hasRetiredToken {
        StandardError.write(
          "reeve: the backup has an old token\nhint: run `reeve token replace` before you start a master\n"
        )
      }
      output.report(
        restore.backup.fields,
        line: "restored \(contents) to \(etcd == nil ? directory : "etcd")"
      )
    } catch let error as JournalError { throw Refusal(error) }
    return ExitStatus.done
  }
}
