import ArgumentParser
import Foundation
import Glibc
import ReeveAgent
import ReeveClient
import ReeveModel
import ReeveRuntime

/// The option with which an agent joins a cluster.
struct JoinOption: ParsableArguments {
  @Option(
    help: ArgumentHelp("Invitation from `reeve nodes invite` [env: REEVE_JOIN]", valueName: "invitation")
  )
  var join: String?

  private static let variable = "REEVE_JOIN"

  /// Returns the invitation, and removes it from the environment, so that child processes don't get it.
  func takeInvitation() throws -> Invitation? {
    defer { unsetenv(Self.variable) }
    return try (join ?? ClusterAddress.variable(Self.variable)).map { try Invitation(parsing: $0) }
  }
}

/// The certificate of an agent. It comes from an invitation, or from the cluster's token.
struct AgentCredentials: Sendable {
  let masters: MasterEndpoints
  let certificate: ProcessCertificate
  /// `nil`: the agent has the cluster's token.
  let joined: JoinedIdentity?

  /// An invitation counts first, then `--token-file`, an earlier join, and the default token file.
  init(node: String, in directory: String, invitation: Invitation?, _ locator: MasterLocator) async throws {
    if invitation != nil || locator.tokenFile == nil,
      let joined = try await JoinedIdentity.open(
        node: node,
        in: directory,
        invitation: invitation,
        masters: try locator.master.map { try [Address](parsing: $0, field: "--master") }
      )
    {
      masters = joined.masters
      certificate = joined.certificate
      self.joined = joined
      return
    }
    let isTokenNamed = locator.tokenFile != nil || ClusterAddress.variable("REEVE_TOKEN_FILE") != nil
    guard isTokenNamed || access(ClusterAddress.tokenFile(), F_OK) == 0 else {
      throw Refusal(
        .denied,
        "node \(node.quoted) hasn't joined a cluster, and \"\(ClusterAddress.tokenFile())\" doesn't exist",
        hint: "run `reeve nodes invite` on the master, and start the agent with the command that it prints"
      )
    }
    let (masters, token) = try locator.find(storedIn: directory)
    self.masters = masters
    joined = nil
    certificate = ProcessCertificate(ProcessName(.node, node), issuedBy: Authority(token))
  }

  /// Rejects a new node with the default name in the data directory of a joined one, whose tasks would run twice.
  static func checkDefaultName(_ name: String, in data: String) throws(Refusal) {
    func entries(_ path: String) -> [String] {
      (try? FileManager.default.contentsOfDirectory(atPath: "\(data)/agent/\(path)")) ?? []
    }
    guard entries(name).isEmpty, let joined = entries("").filter({ entries($0).contains("identity") }).min()
    else { return }
    throw Refusal(
      .conflict,
      field: "name",
      "\(data.quoted) has the node \(joined.quoted), but the default name is \(name.quoted)",
      hint: "add --name \(joined), and repeat the other options of its first start, such as --cpus"
    )
  }

  /// Without `--address`, a joined agent listens on the IP address from which it reaches the masters.
  func complete(_ reach: AgentReach) throws -> AgentReach {
    guard joined != nil, reach.advertised == nil, reach.address == RoleOptions.defaultAddress else {
      return reach
    }
    guard let host = masters.addresses.lazy.compactMap({ $0.localHost() }).first else {
      throw Refusal(
        .unavailable,
        "this machine has no route to \(masters.addresses.list)",
        hint: "check the network, or set --address"
      )
    }
    return AgentReach(address: Address(host: host, port: 0), followsRoute: true)
  }
}
