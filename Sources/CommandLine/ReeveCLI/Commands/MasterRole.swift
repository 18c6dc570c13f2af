import ArgumentParser
import ReeveClient
import ReeveGateway
import ReeveMaster
import ReeveRuntime
import ReeveModel
import ReeveOutput
import ReeveReplication

struct MasterRole: Command {
  static let configuration = CommandConfiguration(
    commandName: "master",
    abstract: "Run a master",
    discussion: """
      Example:
        reeve master --address 10.0.0.1:7070

      Most clusters use `reeve server`, which also runs a rack scheduler.

      If several masters have the same data directory, one is the leader and the others are standbys. If \
      the leader dies or hangs for three seconds, a standby takes over. With --store, masters can run on \
      several machines.
      """
  )

  @Option(help: DataDirectory.help)
  var data: String?

  @Option(
    help: ArgumentHelp("Nodes per rack, for nodes that don't name a rack", valueName: "n")
  )
  var rackSize = Limits.defaultRackSize

  func validate() throws {
    guard Limits.rackSize.contains(rackSize) else {
      throw UsageError.outOfRange("--rack-size", rackSize, use: "1 to 10000, such as 40")
    }
  }

  @OptionGroup var store: StoreOption
  @OptionGroup var snapshots: SnapshotOptions
  @OptionGroup var losses: NodeLossOptions
  @OptionGroup var offers: OfferOptions
  @OptionGroup var retention: RetentionOptions
  @OptionGroup var storage: StorageOption
  @OptionGroup var web: WebOptions
  @OptionGroup var metrics: MetricsOption
  @OptionGroup var local: LocalAccessOption
  @OptionGroup var listening: ListenOption
  @OptionGroup var role: RoleOptions

  @concurrent func perform() async throws -> Int32 {
    role.begin()
    do {
      var options = try options
      options.isSupervised = role.parentDeathPipe.exitWithParent
      try await runMaster(options)
    } catch let error as JournalError {
      throw Refusal(error)
    }
    return ExitStatus.done
  }

  private var options: MasterOptions {
    get throws {
      MasterOptions(
        address: listening.address,
        data: data ?? ClusterAddress.dataDirectory(),
        localAccess: local.level,
        http: web.http,
        metrics: metrics.metrics,
        web: try web.settings(),
        store: try store.url,
        snapshotBytes: snapshots.every,
        rackSize: rackSize,
        nodeTimeout: losses.nodeTimeout,
        answerTimeMax: offers.maxAnswerTime,
        nodeLosses: losses.nodeLosses,
        keepFinished: retention.time,
        keepHistory: retention.historyTime,
        keepBackups: retention.keepBackups ?? MasterOptions.defaultKeepBackups,
        archiveAfter: retention.archiveAfter,
        storage: storage.url
      )
    }
  }
}

/// Checks a name in the `validate` of a command.
func check(_ name: String, of noun: String, as option: String) throws {
  try TaskName.validate(name, of: noun, field: option)
}
