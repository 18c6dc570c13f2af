import ArgumentParser
import ReeveClient
import ReeveEtcd
import ReeveMaster
import ReeveModel
import ReeveOutput
import ReeveReplication

struct SaveStore: Command {
  static let configuration = CommandConfiguration(
    commandName: "save",
    abstract: "Write a backup of a cluster to a file",
    discussion: """
      Example:
        reeve store save reeve.backup --data /var/lib/reeve

      Run the command on a master's machine, with the master's --data and --store. The cluster can be \
      running. The backup contains the cluster's token, so keep it secret.
      """
  )

  @Argument(help: "File to write")
  var file: String

  @Option(help: DataDirectory.help)
  var data: String?

  @OptionGroup var store: StoreOption
  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    do {
      let layout = StoreLayout(data ?? ClusterAddress.dataDirectory())
      let backup = try await Backup.save(layout, store.url.map { EtcdStore($0) }, to: file) {
        StandardError.write("reeve: \($0)\n")
      }
      do { try layout.recordBackup() } catch {
        StandardError.write("reeve: the metrics won't show this backup: \(error)\n")
      }
      output.report(backup.fields, line: "saved \(backup.contents) to \(file)")
    } catch let error as JournalError { throw Refusal(error) }
    return ExitStatus.done
  }
}

extension Backup {
  var contents: String {
    let counts = "\(Amounts.count(jobs, "job")) with \(Amounts.count(tasks, "task"))"
    return hasArchive ? "\(counts) and the archive of older jobs" : counts
  }

  var fields: [Field] {
    [
      Field("position", .integer(Int(clamping: position))), Field("jobs", .integer(jobs)),
      Field("tasks", .integer(tasks)),
    ]
  }
}
