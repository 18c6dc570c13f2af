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
  private let directory: String

  private static let schedulers = 4
  private static let players = 4
  private static let timeout = Duration.seconds(60)

  /// Starts the cluster, and waits until all of its nodes are up.
  static func start(_ setting: BenchSetting, directory: String) async throws -> (BenchCluster, FragileCluster)
  {
    let data = "\(directory)/data"
    for path in [data, "\(directory)/log"] {
      try FileManager.default.createDirectory(
        atPath: path,
        withIntermediateDirectories: true,
        attributes: [.posixPermissions: 0o700]
      )
    }
    _ = try Token.readOrCreate("\(data)/token")
    let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
    let ports = Loopback.freePorts(setting.masters + schedulers)
    let relays = try await relays(to: ports, on: group)
    let parentDeathPipe = try ParentDeathPipe()
    let wiring = Wiring(setting, data: data, ports: ports, relays: relays.map(\.port))
    func start(_ name: String, _ arguments: [String], yields: Bool = true) -> RoleProcess {
      let role = RoleProcess {
        let program = try Program(
          [setting.executable] + arguments + ["--exit-with-parent"],
          log: "\(directory)/log/\(name).log",
          parentDeathPipe: parentDeathPipe,
          yields: yields
        )
        return program.pid
      }
      Task { try? await role.keepRunning() }
      return role
    }
    let cluster = FragileCluster(
      masters: (0..<setting.masters).map { start("master-\($0 + 1)", wiring.master($0), yields: false) },
      racks: (0..<schedulers).map { start("rack-\($0)", wiring.rack($0, of: schedulers)) },
      agents: (0..<players).map { start("nodes-\($0)", wiring.agent($0, of: players)) },
      relays: relays,
      directory: directory
    )
    let bench = try BenchCluster(
      setting,
      directory: directory,
      variables: ["REEVE_ADDRESS": wiring.masters.list, "REEVE_TOKEN_FILE": "\(data)/token"],
      starter: getpid(),
      relayedBytes: { relays.reduce(0) { $0 + $1.bytes } }
    ) {
      cluster.end()
      try? group.syncShutdownGracefully()
    }
    do { try await cluster.waitForNodes(setting.nodes, bench.client) } catch {
      bench.end()
      throw error
    }
    return (bench, cluster)
  }

  private static func relays(to ports: [Int], on group: MultiThreadedEventLoopGroup) async throws
    -> [DelayingProxy]
  {
    var relays: [DelayingProxy] = []
    for port in ports { relays.append(try await DelayingProxy(to: port, on: group)) }
    return relays
  }

  private func waitForNodes(_ count: Int, _ client: ClusterClient) async throws {
    let end = ContinuousClock.now + Self.timeout
    while Int((try? await client.overview().upNodeCount) ?? 0) < count {
      guard ContinuousClock.now < end else {
        throw Refusal(.unavailable, "not all \(count) nodes were up within \(Self.timeout)")
      }
      try await Task.sleep(for: .milliseconds(50))
    }
  }

  /// The current leader, according to the file of the lease.
  var leader: RoleProcess? {
    let pid = FileLease.holder(of: "\(directory)/data/master")?.process.pid
    return masters.first { $0.pid == pid }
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
  }
}

/// The arguments of each role.
private struct Wiring {
  let setting: BenchSetting
  let data: String
  /// The ports of the roles: first the masters, then the rack scheduler processes.
  let ports: [Int]
  /// The ports of their proxies.
  let relays: [Int]

  init(_ setting: BenchSetting, data: String, ports: [Int], relays: [Int]) {
    (self.setting, self.data, self.ports, self.relays) = (setting, data, ports, relays)
  }

  private func address(_ port: Int) -> Address { Address(host: "127.0.0.1", port: port) }

  var masters: [Address] { ports.prefix(setting.masters).map(address) }
  private var token: [String] { ["--token-file", "\(data)/token"] }
  private var way: [String] { ["--master", relays.prefix(setting.masters).map(address).list] + token }

  func master(_ index: Int) -> [String] { ["master", "--data", data, "--address", "\(masters[index])"] }

  func rack(_ index: Int, of count: Int) -> [String] {
    let names = stride(from: index, to: setting.racks, by: count).flatMap { ["--name", "rack-\($0)"] }
    let (rackPort, relay) = (ports[setting.masters + index], relays[setting.masters + index])
    return ["rack"] + names + way + ["--address", "\(address(rackPort))", "--advertise", "\(address(relay))"]
  }

  func agent(_ index: Int, of count: Int) -> [String] {
    let nodes = (index + 1) * setting.nodes / count - index * setting.nodes / count
    let racks = (0..<setting.racks).flatMap { ["--rack", "rack-\($0)"] }
    let offer = ["--cpus", setting.cpus ?? "64", "--memory", setting.memory ?? "64GiB"]
    return ["agent", "--name", "nodes-\(index)", "--virtual", "\(nodes)", "--address", "127.0.0.1:0"]
      + racks + way + offer
  }
}
