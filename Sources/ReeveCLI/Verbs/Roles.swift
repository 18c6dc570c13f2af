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

/// Options of all roles.
struct RoleOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp("Own address; port 0 takes a free one", valueName: "host:port"),
    transform: { try Address(parsing: $0) }
  )
  var address = RoleOptions.defaultAddress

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
  @Flag(help: ArgumentHelp("Ends with the process that started it.", visibility: .hidden))
  var exitWithParent = false

  func follow() { if exitWithParent { ParentDeathPipe.follow() } }
}

/// The option for a public address that differs from the one on which a role listens.
struct AdvertiseOption: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Address for other machines, if a proxy or NAT changes it (default: --address)",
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
  @concurrent func tell(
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
      "Growth of the journal between two snapshots, but at least half of a snapshot",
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
      """
      Addresses of the masters, comma-separated (default: REEVE_ADDRESS, or as in the data directory)
      """,
      valueName: "host:port"
    )
  )
  var master: String?

  @Option(
    help: ArgumentHelp(
      "The cluster's file `token` (default: REEVE_TOKEN_FILE, or as in the data directory)",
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
      "The etcd cluster that masters on several machines share (default: REEVE_STORE, or none)",
      valueName: "etcd://host:port,…"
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
    self.init([.inputOutput, .unreachable].contains(error.code) ? .unavailable : .conflict, error.message)
  }
}

struct MasterRole: Verb {
  static let configuration = CommandConfiguration(
    commandName: "master",
    abstract: "Run a master",
    discussion: """
      If several masters have the same data directory, one of them leads, and the others are standbys. \
      They follow its journal and pass requests on to it. If the leader dies or hangs for three seconds, a \
      standby takes over. With --store, masters can run on several machines and share an etcd cluster.
      """
  )

  @Option(help: "Data directory (default: REEVE_DATA, or ~/.local/state/reeve)")
  var data: String?

  @Option(
    help: ArgumentHelp("Size of racks for nodes that don't name one", valueName: "nodes")
  )
  var rackSize = Limits.defaultRackSize

  func validate() throws {
    guard Limits.rackSize.contains(rackSize) else {
      throw ValidationError("--rack-size: \(rackSize) is out of range. Use 1 to 10000, such as 40.")
    }
  }

  @OptionGroup var store: StoreOption
  @OptionGroup var snapshots: SnapshotOptions
  @OptionGroup var losses: NodeLossOptions
  @OptionGroup var retention: RetentionOptions
  @OptionGroup var web: WebOptions
  @OptionGroup var local: LocalAccessOption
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
        address: role.address,
        data: data ?? ClusterAddress.dataDirectory(),
        localAccess: local.level,
        http: web.http,
        web: try web.settings(),
        store: try store.url,
        snapshotBytes: snapshots.every,
        rackSize: rackSize,
        nodeTimeout: losses.nodeTimeout,
        nodeLosses: losses.nodeLosses,
        keepFinished: retention.time
      )
    }
  }
}

/// Throws a `ValidationError` if `name` is no valid name.
func check(_ name: String, of what: String, as option: String) throws {
  do throws(Refusal) {
    try TaskName.validate(name, of: what, field: option)
  } catch { throw ValidationError("\(option): \(error.message)") }
}

struct RackRole: Verb {
  static let configuration = CommandConfiguration(
    commandName: "rack",
    abstract: "Run a rack scheduler",
    discussion: """
      New racks are assigned to one of the running rack schedulers. If a rack scheduler is away for three \
      seconds, another one takes over its racks. Running tasks continue. A rack that is reserved with \
      --name returns to its own process.
      """
  )

  @Option(
    help: ArgumentHelp(
      "Reserve this rack for this process (repeatable). The master can assign more racks to it"
    )
  )
  var name: [String] = []

  func validate() throws {
    for one in name { try check(one, of: "rack", as: "--name") }
    if let twice = name.first(where: { one in name.count { $0 == one } > 1 }) {
      throw ValidationError("--name \(twice.quoted) is there twice: each rack has one scheduler.")
    }
  }

  @OptionGroup var locality: LocalityOptions
  @OptionGroup var locator: MasterLocator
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
      address: role.address,
      advertised: reach.advertise,
      locality: locality.locality ?? .prefer,
      localityWait: locality.localityWait ?? LocalityOptions.defaultWait
    )
    try await metrics.tell { try await runRack(options) }
    return ExitStatus.done
  }
}
