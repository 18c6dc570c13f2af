import ArgumentParser
import Glibc
import ReeveAgent
import ReeveClient
import ReeveModel
import ReeveOutput
import ReeveRuntime

struct Up: Verb {
  static let configuration = CommandConfiguration(
    commandName: "up",
    abstract: "Run a whole cluster on this machine, until Ctrl-C",
    discussion: """
      Ctrl-C stops the cluster. Running tasks continue, and the next `reeve up` with the same data \
      directory takes them over.

      Each role is a process of its own, restarts if it dies, and logs to DIR/log. Nodes share the machine \
      unless you set what they offer. The variables on standard output lead other commands to the cluster.
      """
  )

  @Option(help: "Number of nodes (default: 1)") var nodes: Int?
  @Option(help: "Number of racks, over which the nodes are spread") var racks = 1

  @Option(help: "Number of masters. If the leader dies, a standby takes over") var masters = 1

  @Option(
    help: "CPUs of each node (default: its share of the machine, at least one)",
    transform: { try Quantity.cpuMillis($0, field: "") }
  )
  var cpus: Int64?

  @Option(
    help: "Memory of each node. Its tasks together can't use more (default: its share of the machine)",
    transform: { try Quantity.bytes($0, field: "") }
  )
  var memory: Int64?

  @OptionGroup var attributes: AttributeOptions
  @OptionGroup var units: UnitOptions

  @Option(help: "Data directory (default: REEVE_DATA, or ~/.local/state/reeve)")
  var data: String?

  @Option(
    help: ArgumentHelp(
      "Address of the first master (default: the same as last time, or a free port)",
      valueName: "host:port"
    )
  )
  var address: String?

  @Flag(help: "Also stop running tasks when the cluster stops. The next start runs them again")
  var stopTasks = false

  @OptionGroup var log: LogOption
  @OptionGroup var parentDeathPipe: ParentDeathPipeOption
  @OptionGroup var store: StoreOption
  @OptionGroup var snapshots: SnapshotOptions
  @OptionGroup var losses: NodeLossOptions
  @OptionGroup var retention: RetentionOptions
  @OptionGroup var web: WebOptions
  @OptionGroup var local: LocalAccessOption
  @OptionGroup var locality: LocalityOptions
  @OptionGroup var limits: LimitOptions
  @OptionGroup(title: "Health of the nodes") var health: NodeHealthOptions
  @OptionGroup(title: "Virtual nodes") var virtual: VirtualOptions

  func validate() throws {
    guard (1...1_000).contains(racks) else { throw ValidationError("--racks is from 1 to 1000.") }
    guard (1...9).contains(masters) else { throw ValidationError("--masters is from 1 to 9.") }
    guard masters == 1 || (web.http?.port ?? 0) == 0 else {
      throw ValidationError(
        "--http names one port, but each master needs its own. Leave it out with --masters."
      )
    }
    guard nodes == nil || virtual.count == nil else {
      throw ValidationError("--nodes and --virtual both say how many nodes there are: give one of them.")
    }
    let ofRealNodes = health.names + limits.names + (stopTasks ? ["--stop-tasks"] : [])
    if virtual.count != nil, let name = ofRealNodes.first {
      throw ValidationError("\(name) is about real nodes: what --virtual ones are given only seems to run.")
    }
    guard (racks...VirtualOptions.most).contains(nodeCount) else {
      throw ValidationError(
        "--\(virtual.count == nil ? "nodes" : "virtual") is from the number of racks to \(VirtualOptions.most)."
      )
    }
  }

  private var nodeCount: Int { virtual.count ?? nodes ?? 1 }

  @concurrent func perform() async throws -> Int32 {
    parentDeathPipe.follow()
    store.pass()
    let given = try address.map { text throws(Refusal) in try Address(parsing: text) }
    let attributesOfNodes = try attributes.ofNodes(nodeCount)
    let unitsOfNodes =
      try virtual.count == nil
      ? (0..<nodeCount).map { try units.arguments(ofNode: $0, of: nodeCount) } : [units.arguments]
    let directory = try DataDirectory(holding: data ?? ClusterAddress.dataDirectory())
    try limits.rights.validate(for: directory.path)
    var addresses = given.map { [$0] } ?? directory.lastAddresses
    if addresses.isEmpty { addresses = [Address(host: "127.0.0.1", port: 0)] }
    let cluster = LocalCluster(
      directory: directory,
      nodes: nodeCount,
      virtual: virtual.count == nil ? nil : virtual.arguments + attributes.arguments,
      racks: racks,
      share: try share(of: directory),
      attributes: attributesOfNodes,
      agent: health.arguments + limits.arguments,
      units: unitsOfNodes,
      masters: masters,
      addresses: addresses,
      snapshotBytes: snapshots.every,
      masterOptions: losses.arguments + retention.arguments + web.arguments + local.arguments,
      locality: locality.arguments,
      log: log.arguments,
      stopsTasks: stopTasks
    )
    return try await cluster.run()
  }

  private func share(of directory: DataDirectory) throws -> Resources {
    let machine = try discoverMachine(data: directory.path)
    let share = Resources(
      cpuMillis: cpus ?? max(1_000, machine.cpuMillis / Int64(nodeCount)),
      memory: memory ?? machine.memory / Int64(nodeCount),
      disk: machine.disk / Int64(nodeCount)
    )
    if virtual.count == nil { try share.validate(on: machineLimits(data: directory.path)) }
    return share
  }
}
