import Glibc
import ReeveClient
import ReeveModel
import ReeveOutput
import ReeveRuntime

/// A cluster of processes on this machine.
struct LocalCluster: Sendable {
  let directory: DataDirectory
  let options: StartOptions
  let nodes: Int
  /// The options for the process that simulates all nodes. `nil`: the nodes are real.
  let virtual: [String]?
  let racks: Int
  /// The resources that each node offers.
  let share: Resources
  /// The attributes of each node.
  let attributes: [[TaskTemplate.Variable]]
  /// Further options for the agent of each node.
  let agent: [String]
  /// Whether the agents should limit their tasks.
  let limitsTasks: Bool
  /// The options for the custom resources of each node. Virtual nodes use the first element.
  let units: [[String]]
  let masters: Int
  /// The addresses for the first masters, beginning with the leader. Port 0: a free port.
  let addresses: [Address]
  /// Bytes by which the master's journal grows between two snapshots.
  let snapshotBytes: Int
  /// Further options for the masters.
  let masterOptions: [String]
  /// The locality options for rack schedulers.
  let locality: [String]
  /// The log options for all roles.
  let log: [String]
  /// Whether running tasks stop with the cluster.
  let stopsTasks: Bool
  /// Whether `BackgroundStart` has started this process.
  let isDetached: Bool

  /// The smallest limit for rack scheduler processes.
  ///
  /// Larger machines run up to one per processor. Further racks share these processes.
  private static let schedulers = 4

  /// The start of the cluster fails if a master dies this often before it listens, or an agent is rejected.
  static let startsMax = 3

  /// Runs the cluster until a signal ends it.
  func run() async throws -> Int32 {
    let token = try Token.readOrCreate(directory.token)
    // Otherwise clients would use the addresses of the last masters.
    directory.retireAddress()
    defer { directory.retireAddress() }
    let roles = RoleSupervisor(logs: directory.logs, parentDeathPipe: try ParentDeathPipe())
    do {
      let masters = try await startMasters(roles)
      directory.remember(masters)
      startRacksAndAgents(roles, masters)
      try await announce(ClusterAddress(addresses: masters, token: token), roles)
    } catch {
      // If the start fails, running tasks wait for the next one.
      let isInterrupted = roles.isEnding
      roles.end()
      await roles.waitForEnd()
      _ = try? await localNodes.leaveTasks(stopping: stopsTasks && isInterrupted)
      throw error
    }
    await roles.waitForEnd()
    try await localNodes.leaveTasks(stopping: stopsTasks)
    return ExitStatus.done
  }

  /// Starts the masters one by one, because a new address in the file must belong to the last one.
  private func startMasters(_ roles: RoleSupervisor) async throws -> [Address] {
    var masterAddresses: [Address] = []
    for index in 0..<masters {
      let name = index == 0 ? "master" : "master-\(index + 1)"
      let requestedAddress =
        index < addresses.count ? addresses[index] : Address(host: addresses[0].host, port: 0)
      roles.add(name, masterArguments(requestedAddress))
      let masterAddress = try await address(of: name, besides: masterAddresses, roles)
      // A restarted master uses the same address, so that racks and nodes find it.
      roles.setArguments(masterArguments(masterAddress), of: name)
      masterAddresses.append(masterAddress)
    }
    return masterAddresses
  }

  private func address(of name: String, besides knownAddresses: [Address], _ roles: RoleSupervisor)
    async throws
    -> Address
  {
    var notice = WaitNotice()
    while !roles.isEnding {
      let publishedAddresses =
        readSmallFile(directory.address).flatMap { try? [Address](parsing: $0, field: "address") } ?? []
      if let masterAddress = publishedAddresses.first(where: { !knownAddresses.contains($0) }) {
        return masterAddress
      }
      // A busy port can become free, but rejected options and files stay the same.
      guard roles.refusals(of: name) == 0, roles.deaths(of: name) < Self.startsMax else {
        throw Refusal(
          .unavailable,
          "the master doesn't start; its log ends with:\n\(directory.tail(ofLog: name))"
        )
      }
      notice.announce("the master. Its log ends with:\n\(directory.tail(ofLog: name))")
      try await Task.sleep(for: .milliseconds(10))
    }
    throw Refusal(.unavailable, "stopped before the master was up")
  }

  private func startRacksAndAgents(_ roles: RoleSupervisor, _ masters: [Address]) {
    let schedulers = min(racks, max(Self.schedulers, sysconf(Int32(_SC_NPROCESSORS_ONLN))))
    for scheduler in 0..<schedulers {
      let otherRacks = stride(from: scheduler + schedulers, to: racks, by: schedulers)
        .flatMap { ["--name", "rack-\($0)"] }
      roles.add(
        "rack-\(scheduler)",
        role("rack", "rack-\(scheduler)", masters) + otherRacks + locality,
        // Virtual nodes and their rack schedulers run as batch processes. Otherwise they would interrupt
        // the master. A higher niceness would also let all other programs of a busy machine starve them.
        yields: virtual != nil
      )
    }
    let offer = [
      "--cpus", JSON.decimal(thousandths: share.cpuMillis), "--memory", "\(share.memory)B", "--disk",
      "\(share.disk)B",
    ]
    if let virtual {
      let spread = (0..<racks).flatMap { ["--rack", "rack-\($0)"] }
      return roles.add(
        "nodes",
        role("agent", "node", masters) + offer + units[0] + spread + virtual,
        yields: true
      )
    }
    var agent = geteuid() == 0 ? agent + ["--allow-root"] : agent
    if !agent.contains("--checkpoints"), !agent.contains("--storage") {
      agent += ["--checkpoints", directory.checkpoints]
    }
    if nodes > 1 { agent += ["--same-disk", (0..<nodes).map { "node-\($0)" }.joined(separator: ",")] }
    for node in 0..<nodes {
      let nodeArguments =
        [
          "--rack", "rack-\(node % racks)", "--data", directory.path, "--supervisor", Executable.supervisor,
        ] + attributes[node].flatMap { ["--attribute", "\($0.name)=\($0.value)"] } + agent
      roles.add("node-\(node)", role("agent", "node-\(node)", masters) + offer + units[node] + nodeArguments)
    }
  }

  private func masterArguments(_ address: Address) -> [String] {
    [
      "master", "--data", directory.path, "--address", "\(address)", "--snapshot-every", "\(snapshotBytes)B",
      "--exit-with-parent",
    ]
      + masterOptions + log
  }

  private func role(_ commandName: String, _ name: String, _ masters: [Address]) -> [String] {
    // Other nodes fetch data from an agent, and can't connect to 0.0.0.0.
    let host = commandName == "agent" ? masters[0].reachable.host : masters[0].host
    return [
      commandName, "--name", name, "--master", masters.list, "--token-file", directory.token, "--address",
      "\(Address(host: host, port: 0))", "--exit-with-parent",
    ] + log
  }
}

/// Reads a file with one short line, without its whitespace. `nil`: the file is missing or empty.
private func readSmallFile(_ path: String) -> String? {
  guard let bytes = try? readFile(path), !bytes.isEmpty else { return nil }
  return String(decoding: bytes.filter { $0 > 0x20 }, as: UTF8.self)
}
