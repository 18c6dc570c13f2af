/// The groups in which the help shows the options of a command.
struct OptionLayout {
  /// The title of each group, and its long options without dashes. Other options are shown under "Options".
  private var titles: [(title: String, names: String)] = []
  /// The options that `-h` shows. `nil`: all.
  private var common: String?
  /// The shared options that the command rejects.
  private var hidden: Set<String> = []

  static func of(_ path: CommandPath) -> OptionLayout {
    switch path.names.dropFirst().first {
    case "submit", "run": tasks
    case "schedules" where path.names.last == "set": schedules
    case "up", "server", "master", "rack", "agent": processes
    case "simulate": simulations
    default: OptionLayout()
    }
  }

  private static let tasks = OptionLayout(
    titles: [
      ("Job", "file param name id label role comment wait dry-run forecast resume rerun keep open job"),
      ("Resources", "cpus memory gpus time memory-max disk resource exclusive"),
      ("Several nodes", "nodes per-node same-rack"),
      ("Arrays", "array grid each-line from-json from-csv max-failures"),
      ("Environment", "directory sandbox env env-all secret stdin no-stdin pty"),
      ("Container", "image driver mount network pull"),
      ("Where it runs", "constraint prefer apart apart-by placement allow-pending"),
      ("Dependencies and order", "after priority begin deadline hold"),
      ("Failures", "retries retry-delay retry-on on-node-loss grace warn"),
      ("Messages", "notify notify-channel notify-to"),
      ("Data", "upload input output checkpoint checkpoint-every checkpoint-warn"),
      ("Printed text", "stdout stderr append-output quiet json"),
      ("Connection", "cluster connect-timeout"),
    ],
    common:
      "file name id wait cpus memory gpus time resource array grid each-line directory env image after retries "
      + "upload quiet"
  )

  private static let schedules = OptionLayout(
    titles: [("Schedule", "cron zone overlap catch-up")] + tasks.titles,
    common: "cron zone overlap catch-up file param cpus memory gpus time env secret upload dry-run",
    hidden: ["id", "wait", "quiet", "resume", "rerun", "keep", "open", "job", "begin"]
  )

  private static let processes = OptionLayout(
    titles: [
      ("Cluster", "nodes racks masters name join rack address data stop-tasks"),
      ("Resources of nodes", "cpus memory disk resource attribute"),
      (
        "Tasks",
        "limits user-processes run-as allow-root private-tmp no-gpu-isolation keep-output keep-finished"
      ),
      ("Around each task", "prolog epilog hook-timeout"),
      ("Data", "storage share cache same-disk checkpoints allow-input"),
      ("Containers", "driver fetch-timeout keep-images image-cache"),
      ("Network and access", "master token-file advertise local-access http http-name http-cert http-key"),
      ("Monitoring", "log-format metrics health-check health-interval health-timeout min-free-disk"),
      ("Failures", "store node-timeout node-losses max-answer-time interruptions shutdown-grace ends-at"),
      ("Advanced", "rack-size snapshot-every locality locality-wait supervisor"),
      ("Advanced: virtual nodes", "virtual run-time fail mtbf repair seed"),
    ],
    common: "nodes name join address data stop-tasks cpus memory resource attribute master token-file http"
  )

  private static let simulations = OptionLayout(
    titles: [
      ("Cluster", "nodes racks seed"),
      ("Random clusters with faults", "seeds jobs pools gangs power-cuts bit-flips trace"),
      ("All workloads", "policy criteria svg json"),
      ("Job logs", "cores memory max-jobs users starts"),
      ("Workflows", "unknown-times"),
      ("Pod lists", "inventory whole-gpus gpu-models"),
      ("Blocks and shares", "blocks replicas prefer run-time shares forecast"),
    ]
  )

  func groups(of options: [ParserParameter]) -> [CommandPage.ItemGroup] {
    var ungroupedOptions = options.filter { !hidden.contains($0.longName ?? "") }
    let common = common.map { Set($0.split(separator: " ").map(String.init)) }
    func item(_ option: ParserParameter) -> CommandPage.Item {
      var item = option.item
      item.isCommon = common?.contains(option.longName ?? "") ?? true
      return item
    }
    var groups: [CommandPage.ItemGroup] = []
    for (title, names) in titles {
      let items = names.split(separator: " ").compactMap { name in
        ungroupedOptions.firstIndex { $0.longName == String(name) }.map {
          item(ungroupedOptions.remove(at: $0))
        }
      }
      groups.append(CommandPage.ItemGroup(title: title, items: items))
    }
    return (groups + [CommandPage.ItemGroup(title: "Options", items: ungroupedOptions.map(item))]).filter {
      !$0.items.isEmpty
    }
  }
}
