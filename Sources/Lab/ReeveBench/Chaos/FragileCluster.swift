import Foundation
import Glibc
import NIOCore
import NIOPosix
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveFaults
import ReeveModel
import ReeveReplication
import ReeveRuntime

/// A cluster of virtual nodes whose roles can be killed, and whose connections can be delayed.
///
/// Each role restarts by itself.
struct FragileCluster: Sendable {
  let masters: [RoleProcess]
  let racks: [RoleProcess]
  /// The processes that simulate the nodes. Each has some nodes of every rack.
  let agents: [RoleProcess]
  /// The proxies in front of the masters, and then those in front of the rack scheduler processes.
  let relays: [DelayingProxy]
  private let etcd: RoleProcess?
  private let wiring: Wiring
  private let directory: String

  struct Plan {
    var hasRelays = false
    /// Whether the journal is in an etcd with one member.
    var usesEtcd = false
    /// The options of each agent. `nil`: the agents have the equal nodes of the setting.
    var agents: [[String]]?
    /// Whether nodes fail by themselves. In a large cluster, they are then hardly ever all up at once.
    var nodesFail = false
    var masterOptions: [String] = []
  }

  private static let schedulers = 4
  private static let players = 4
  private static let timeout = Duration.seconds(60)

  /// Starts the cluster, and waits until its nodes are up.
  static func start(_ setting: BenchSetting, _ plan: Plan, directory: String) async throws
    -> (BenchCluster, FragileCluster)
  {
    if plan.usesEtcd, try Program(["/bin/sh", "-c", "command -v etcd"]).wait() != 0 {
      throw Refusal(.unavailable, "etcd not found", hint: "install it, as with `apt install etcd-server`")
    }
    let data = try makeFiles(in: directory)
    let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    var wiring = Wiring(setting, data: data, schedulers: schedulers)
    let relays = try await relays(to: plan.hasRelays ? wiring.ports : [], on: group)
    if plan.hasRelays { wiring.relays = relays.map(\.port) }
    let parentDeathPipe = try ParentDeathPipe()
    func start(_ name: String, _ arguments: [String], yields: Bool = true) -> RoleProcess {
      let role = RoleProcess {
        let log = "\(directory)/log/\(name).log"
        return try Program(
          arguments,
          log: log,
          parentDeathPipe: parentDeathPipe,
          yields: yields,
          // Otherwise the thread of the master's core would be one among those of a thousand nodes.
          hasOwnSession: !yields,
          isPolled: true
        ).pid
      }
      Task { try? await role.keepRunning() }
      return role
    }
    let agentCount = min(players, setting.nodes)
    let agents = plan.agents ?? (0..<agentCount).map { wiring.equalNodes($0, of: agentCount) }
    let cluster = FragileCluster(
      masters: (0..<setting.masters).map {
        let arguments = wiring.master($0, usesEtcd: plan.usesEtcd) + plan.masterOptions
        return start("master-\($0 + 1)", arguments, yields: false)
      },
      racks: (0..<min(schedulers, setting.racks)).map {
        start("rack-\($0)", wiring.rack($0, of: schedulers))
      },
      agents: agents.indices.map { start("nodes-\($0)", wiring.agent(agents[$0])) },
      relays: relays,
      etcd: plan.usesEtcd ? start("etcd", wiring.etcd, yields: false) : nil,
      wiring: wiring,
      directory: directory
    )
    var bench = try BenchCluster(
      setting,
      directory: directory,
      variables: ["REEVE_ADDRESS": wiring.masters.list, "REEVE_TOKEN_FILE": "\(data)/token"],
      starter: getpid(),
      relayedBytes: { relays.reduce(0) { $0 + $1.bytes } }
    ) {
      cluster.end()
      try? group.syncShutdownGracefully()
    }
    do {
      try await cluster.waitForNodes(setting.nodes - (plan.nodesFail ? setting.nodes / 100 : 0), bench.client)
      if plan.usesEtcd {
        bench.masterDirectory = cluster.directory(
          ofMaster: try await cluster.leadingMaster(bench.client).address
        )
      }
    } catch {
      bench.end()
      throw error
    }
    return (bench, cluster)
  }

  /// Creates the directories and the token.
  /// - Returns: the data directory.
  private static func makeFiles(in directory: String) throws -> String {
    let data = "\(directory)/data"
    for path in [data, "\(directory)/log"] {
      try FileManager.default.createDirectory(
        atPath: path,
        withIntermediateDirectories: true,
        attributes: [.posixPermissions: 0o700]
      )
    }
    _ = try Token.readOrCreate("\(data)/token")
    return data
  }

  private static func relays(to ports: [Int], on group: MultiThreadedEventLoopGroup) async throws
    -> [DelayingProxy]
  {
    var relays: [DelayingProxy] = []
    for port in ports { relays.append(try await DelayingProxy(to: port, on: group)) }
    return relays
  }

  /// Waits as long as further nodes come up. On a small machine, a thousand nodes can take over a minute.
  private func waitForNodes(_ count: Int, _ client: ClusterClient) async throws {
    var peak = 0
    var peakAt = ContinuousClock.now
    while case let upCount = Int((try? await client.overview().upNodeCount) ?? 0), upCount < count {
      if upCount > peak {
        peak = upCount
        peakAt = .now
      }
      guard ContinuousClock.now < peakAt + Self.timeout else {
        throw Refusal(.unavailable, "\(peak) of \(count) nodes came up, and no more within \(Self.timeout)")
      }
      try await Task.sleep(for: .milliseconds(50))
    }
  }

  /// The current leader, according to the file of the lease.
  var leader: RoleProcess? {
    let pid = FileLease.holder(of: "\(directory)/data/master")?.process.pid
    return masters.first { $0.pid == pid }
  }

  /// The current leader, according to its own answer.
  func leadingMaster(_ client: ClusterClient) async throws -> (process: ClusterProcess, address: String) {
    guard let address = try await client.masters().first(where: \.leader)?.address,
      let index = wiring.masters.firstIndex(where: { "\($0)" == address })
    else { throw Refusal(.unavailable, "the cluster has no leader") }
    return (ClusterProcess(name: "leader", role: "master", pid: masters[index].pid), address)
  }

  /// The directory with the journal and the snapshots of the master at an address.
  func directory(ofMaster address: String) -> String {
    etcd == nil ? "\(directory)/data/master" : "\(directory)/data/masters/\(address)"
  }

  /// Runs a measurement of the leader, and throws if another master leads afterwards.
  func measureLeader<Result>(_ client: ClusterClient, _ body: (ClusterProcess) async throws -> Result)
    async throws
    -> Result
  {
    let leader = try await leadingMaster(client).process
    let result = try await body(leader)
    guard try await leadingMaster(client).process == leader else {
      throw Refusal(.unavailable, "the leader has changed during the run")
    }
    return result
  }

  /// The masters that could lead at once, because they have read the whole journal.
  var successors: [RoleProcess] {
    let ready = StandbyRecord.all(in: "\(directory)/data/master").filter { $0.count > 0 }.map(\.process.pid)
    return masters.filter { ready.contains($0.pid) }
  }

  private func end() {
    let allProcesses = agents + racks + masters
    for role in allProcesses { role.end() }
    for role in allProcesses { role.waitForEnd() }
    etcd?.end()
    etcd?.waitForEnd()
  }
}

/// The arguments of each role.
private struct Wiring {
  let setting: BenchSetting
  let data: String
  /// The ports of the roles: first the masters, then the rack scheduler processes.
  let ports: [Int]
  /// The ports at which other roles reach them, which may be those of proxies.
  var relays: [Int]
  private let etcdAddresses: (clients: String, peers: String)

  init(_ setting: BenchSetting, data: String, schedulers: Int) {
    let free = Loopback.freePorts(2 + setting.masters + schedulers)
    self.setting = setting
    self.data = data
    ports = Array(free[2...])
    relays = ports
    etcdAddresses = ("127.0.0.1:\(free[0])", "127.0.0.1:\(free[1])")
  }

  private func role(_ name: String) -> [String] { [setting.executable, name, "--exit-with-parent"] }
  private func address(_ port: Int) -> Address { Address(host: "127.0.0.1", port: port) }

  var masters: [Address] { ports.prefix(setting.masters).map(address) }
  private var token: [String] { ["--token-file", "\(data)/token"] }
  private var way: [String] { ["--master", relays.prefix(setting.masters).map(address).list] + token }

  /// A shell that ends etcd after SIGTERM, or when this process is gone.
  var etcd: [String] {
    [
      "/bin/sh", "-c",
      "trap : TERM INT; etcd \"$@\" & read _ <&\(ParentDeathPipe.descriptor); kill -9 $!; wait",
      "sh", "--data-dir=\(data)-etcd", "--listen-peer-urls=http://\(etcdAddresses.peers)",
    ] + ["listen", "advertise"].map { "--\($0)-client-urls=http://\(etcdAddresses.clients)" }
  }

  func master(_ index: Int, usesEtcd: Bool) -> [String] {
    role("master") + ["--data", data, "--address", "\(masters[index])"]
      + (usesEtcd ? ["--store", "etcd://\(etcdAddresses.clients)"] : [])
  }

  func rack(_ index: Int, of count: Int) -> [String] {
    let names = stride(from: index, to: setting.racks, by: count).flatMap { ["--name", "rack-\($0)"] }
    let rackPort = ports[setting.masters + index]
    let relay = relays[setting.masters + index]
    return role("rack") + names + way + [
      "--address", "\(address(rackPort))", "--advertise", "\(address(relay))",
    ]
  }

  func agent(_ options: [String]) -> [String] {
    role("agent") + ["--address", "127.0.0.1:0"] + way + options
  }

  func equalNodes(_ index: Int, of count: Int) -> [String] {
    let nodes = (index + 1) * setting.nodes / count - index * setting.nodes / count
    let racks = (0..<setting.racks).flatMap { ["--rack", "rack-\($0)"] }
    let offer = ["--cpus", setting.cpus ?? "64", "--memory", setting.memory ?? "64GiB"]
    let runTime = setting.runTime.map { ["--run-time", $0] } ?? []
    return ["--name", "nodes-\(index)", "--virtual", "\(nodes)"] + racks + offer + runTime
  }
}
