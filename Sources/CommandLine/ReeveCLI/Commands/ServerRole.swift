import ArgumentParser
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import ReeveProcess
import ReeveRuntime

/// The processes of a cluster that schedule. Agents on this and other machines join it.
struct ServerRole: Command {
  static let configuration = CommandConfiguration(
    commandName: "server",
    abstract: "Run a master and a rack scheduler for agents on any machine",
    discussion: """
      Examples:
        reeve server --address 10.0.0.1:7070  Start the server
        reeve nodes invite                    Print the command for a new node

      Both processes restart if they die, and log to standard error. The rack scheduler uses the port \
      after that of --address. The web page uses the tenth port after it, if that is free.
      """
  )

  @Option(
    help: ArgumentHelp("Address for commands and agents (default: 127.0.0.1:7070)", valueName: "host:port"),
    transform: { try Address(parsing: $0) }
  )
  var address = Address(host: "127.0.0.1", port: 7070)

  @Option(help: DataDirectory.help)
  var data: String?

  @OptionGroup var store: StoreOption
  @OptionGroup var snapshots: SnapshotOptions
  @OptionGroup var losses: NodeLossOptions
  @OptionGroup var offers: OfferOptions
  @OptionGroup var retention: RetentionOptions
  @OptionGroup var storage: StorageOption
  @OptionGroup var web: WebOptions
  @OptionGroup var metrics: MetricsOption
  @OptionGroup var local: LocalAccessOption
  @OptionGroup var locality: LocalityOptions
  @OptionGroup var log: LogOption

  /// The last port must still exist after the tenth one.
  private static let ports = 1...65_525

  func validate() throws {
    guard Self.ports.contains(address.port) else {
      throw UsageError(
        "--address: port \(address.port) is out of range",
        hint: "use 1 to \(Self.ports.upperBound), such as 7070"
      )
    }
    guard !address.isAnywhere else {
      throw UsageError(
        "--address: agents can't connect to \(address.host)",
        hint: "use an address of this machine, such as 10.0.0.1:7070"
      )
    }
  }

  @concurrent func perform() async throws -> Int32 {
    try store.pass(for: self.data)
    Readiness.begin(awaiting: "the master")
    let dataPath = data ?? ClusterAddress.dataDirectory()
    try makeDirectory(dataPath)
    let data = try wholePath(dataPath)
    let cluster = ClusterAddress(addresses: [address], token: try Token.readOrCreate("\(data)/token"))
    let roles = RoleSupervisor(logs: nil, parentDeathPipe: try ParentDeathPipe())
    roles.add("master", masterArguments(data) + metrics.arguments)
    do {
      try await waitForMaster(of: cluster, roles)
      if !roles.isEnding {
        roles.add("rack", rackArguments(data))
        Readiness.report()
        try StandardOutput.announce("server is up at \(address), its token is in \(data)/token\n")
      }
      // A standby passes calls on to the leader before it has read its own files.
      guard try await roles.waitForStart(of: "master", triesMax: LocalCluster.startsMax) else {
        throw Self.failedStart
      }
    } catch {
      roles.end()
      await roles.waitForEnd()
      throw error
    }
    await roles.waitForEnd()
    return ExitStatus.done
  }

  private func masterArguments(_ data: String) -> [String] {
    ["master", "--data", data, "--snapshot-every", "\(snapshots.every)B"] + losses.arguments
      + offers.arguments
      + retention.arguments + storage.arguments + web.arguments + local.arguments + common(address)
  }

  private func rackArguments(_ data: String) -> [String] {
    ["rack", "--master", "\(address)", "--token-file", "\(data)/token"] + locality.arguments
      + common(Address(host: address.host, port: address.port + 1))
  }

  private func common(_ address: Address) -> [String] {
    ["--address", "\(address)", "--exit-with-parent"] + log.arguments
  }

  private static var failedStart: Refusal {
    Refusal(.unavailable, "the master doesn't start", hint: "see its messages above for the reason")
  }

  /// Returns when the master answers, or when a signal ends the server.
  private func waitForMaster(of cluster: ClusterAddress, _ roles: RoleSupervisor) async throws {
    while !roles.isEnding {
      let answer = try? await ClusterClient.with(cluster, outagePolicy: OutagePolicy(limit: .zero)) {
        try await $0.masters()
      }
      if answer != nil { return }
      guard roles.deaths(of: "master") < LocalCluster.startsMax else { throw Self.failedStart }
      try await Task.sleep(for: .milliseconds(20))
    }
  }
}
