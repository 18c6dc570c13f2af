import ArgumentParser
import CGlibc
import Glibc
import Logging
import ReeveClient
import ReeveEtcd
import ReeveGateway
import ReeveMaster
import ReeveRuntime
import ReeveModel
import ReeveOutput
import ReeveReplication
import ReeveRack

/// The address of a master or a rack scheduler.
struct ListenOption: ParsableArguments {
  @Option(
    help: ArgumentHelp("Address to listen on (default: 127.0.0.1, any free port)", valueName: "host:port"),
    transform: { try Address(parsing: $0) }
  )
  var address = RoleOptions.defaultAddress
}

/// Options of all roles.
struct RoleOptions: ParsableArguments {
  static let defaultAddress = Address(host: "127.0.0.1", port: 0)

  @OptionGroup var log: LogOption
  @OptionGroup var parentDeathPipe: ParentDeathPipeOption

  func begin() {
    // Limits the number of heaps. Otherwise each thread gets one, and a third of all memory is freed but
    // can't be reused by other threads.
    mallopt(M_ARENA_MAX, 2)
    log.begin()
    parentDeathPipe.follow()
  }
}

/// The option to end with the parent process. Programs that start clusters use it, because they may die
/// early.
struct ParentDeathPipeOption: ParsableArguments {
  @Flag(help: ArgumentHelp("Exit with the parent process", visibility: .hidden))
  var exitWithParent = false

  func follow() { if exitWithParent { ParentDeathPipe.follow() } }
}

/// The option for a public address that differs from the one on which a role listens.
struct AdvertiseOption: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Address that other machines use (default: --address)",
      discussion: "Set it if a proxy or NAT changes the address.",
      valueName: "host:port"
    ),
    transform: { try Address(parsing: $0) }
  )
  var advertise: Address?
}

/// The option to serve metrics, for roles without an HTTP API.
struct MetricsOption: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Address for Prometheus, which reads /metrics (default: none)",
      valueName: "host:port"
    ),
    transform: { try Address(parsing: $0) }
  )
  var metrics: Address?

  /// Serves metrics while `body` runs.
  @concurrent func serve(
    while body: @escaping @Sendable @concurrent () async throws -> Void
  ) async throws {
    guard let metrics else { return try await body() }
    try await withThrowingTaskGroup(of: Void.self) { group in
      group.addTask { try await serveMetrics(at: metrics, log: Logger(label: "reeve.metrics")) }
      group.addTask { try await body() }
      defer { group.cancelAll() }
      try await group.next()
    }
  }
}

/// Options for snapshots of the master's state.
struct SnapshotOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Growth of the journal between two snapshots (default: 16MiB)",
      discussion: "The journal always grows by at least half of a snapshot.",
      valueName: "size"
    ),
    transform: { try Quantity.bytes($0, field: "") }
  )
  var snapshotEvery = Int64(MasterOptions.defaultSnapshotBytes)

  /// The growth of the journal between two snapshots, in bytes.
  var every: Int { Int(snapshotEvery) }
}

/// Options for finding the masters.
struct MasterLocator: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Addresses of the masters, comma-separated [env: REEVE_ADDRESS]",
      discussion: "The default comes from the data directory.",
      valueName: "host:port"
    )
  )
  var master: String?

  @Option(
    help: ArgumentHelp(
      "File with the cluster's token [env: REEVE_TOKEN_FILE]",
      discussion: "The default is `token` in the data directory.",
      valueName: "file"
    )
  )
  var tokenFile: String?

  func find() throws -> (MasterEndpoints, Token) {
    let addresses = try master.map { try [Address](parsing: $0, field: "--master") }
    let path = tokenFile ?? ClusterAddress.tokenFile()
    return (
      MasterEndpoints(try addresses ?? ClusterAddress.findMasters().addresses), try Token.readTrusted(path)
    )
  }
}

/// The option for a store that masters on several machines share.
struct StoreOption: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Keep the journal in this etcd cluster [env: REEVE_STORE]",
      discussion: "Write etcd://HOST:PORT,HOST:PORT. Masters on several machines need it.",
      valueName: "url"
    ),
    transform: { text in
      _ = try EtcdURL(parsing: text)
      return text
    }
  )
  var store: String?

  /// Child processes get the store in this variable, because its address may contain a password. Other users
  /// could read it in the arguments.
  static let variable = "REEVE_STORE"

  var url: EtcdURL? {
    get throws { try (store ?? ClusterAddress.variable(Self.variable)).map { try EtcdURL(parsing: $0) } }
  }

  /// Passes the store on to child processes.
  func pass() { if let store { setenv(Self.variable, store, 1) } }
}

extension Refusal {
  /// Converts an error of the journal or of its store.
  init(_ error: JournalError) {
    self.init(
      [.inputOutput, .unreachable].contains(error.code) ? .unavailable : .conflict,
      error.message,
      hint: error.hint
    )
  }
}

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
  @OptionGroup var retention: RetentionOptions
  @OptionGroup var storage: StorageOption
  @OptionGroup var web: WebOptions
  @OptionGroup var local: LocalAccessOption
  @OptionGroup var listening: ListenOption
  @OptionGroup var role: RoleOptions

  @concurrent func perform() async throws -> Int32 {
    role.begin()
    do {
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
        web: try web.settings(),
        store: try store.url,
        snapshotBytes: snapshots.every,
        rackSize: rackSize,
        nodeTimeout: losses.nodeTimeout,
        nodeLosses: losses.nodeLosses,
        keepFinished: retention.time,
        storage: storage.url
      )
    }
  }
}

/// Checks a name in the `validate` of a command.
func check(_ name: String, of noun: String, as option: String) throws {
  try TaskName.validate(name, of: noun, field: option)
}

struct RackRole: Command {
  static let configuration = CommandConfiguration(
    commandName: "rack",
    abstract: "Run a rack scheduler",
    discussion: """
      Example:
        reeve rack --master 10.0.0.1:7070 --address 10.0.0.2:7071 --token-file token

      The master assigns each rack to a running rack scheduler. If a rack scheduler is away for three \
      seconds, another one takes over its racks. Running tasks continue.
      """
  )

  @Option(
    help: ArgumentHelp(
      "Reserve this rack for this process (repeatable)",
      discussion: """
        The rack returns to this process after a restart. The master can assign more racks to it.
        """,
      valueName: "rack"
    )
  )
  var name: [String] = []

  func validate() throws {
    for rackName in name { try check(rackName, of: "rack", as: "--name") }
    if let duplicateName = name.first(where: { rackName in name.count { $0 == rackName } > 1 }) {
      throw UsageError("--name \(duplicateName.quoted) is given twice", hint: "name each rack once")
    }
  }

  @OptionGroup var locality: LocalityOptions
  @OptionGroup var locator: MasterLocator
  @OptionGroup var listening: ListenOption
  @OptionGroup var role: RoleOptions
  @OptionGroup var reach: AdvertiseOption
  @OptionGroup var metrics: MetricsOption

  var yields: Bool { BatchPolicy.yieldsFully }

  @concurrent func perform() async throws -> Int32 {
    role.begin()
    let (masters, token) = try locator.find()
    let options = RackOptions(
      names: name,
      masters: masters,
      token: token,
      address: listening.address,
      advertised: reach.advertise,
      locality: locality.locality ?? .prefer,
      localityWait: locality.localityWait ?? LocalityOptions.defaultWait
    )
    try await metrics.serve { try await runRack(options) }
    return ExitStatus.done
  }
}
