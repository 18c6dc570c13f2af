import ReeveModel
import ReeveRuntime

/// The key and the addresses with which a member joins its gang.
struct GangContact: Sendable {
  let key: String
  /// The step server is static and may run in a container, so it gets only resolved addresses.
  let variables: [String]

  /// Addresses work as well as names, so a slow name server must not delay the start.
  private static let hostNameTimeout = Duration.milliseconds(100)

  init(of member: GangMember, key: String) async throws {
    let hosts = member.hosts
    guard hosts.indices.contains(member.rank) else {
      throw Refusal(.invalid, "the launch lacks the address of node rank \(member.rank)")
    }
    let local = try await Self.resolve(hosts[member.rank])
    let first = try await Self.resolve(hosts[0])
    let peer = member.rank == 0 ? try await Self.resolve(hosts[hosts.count - 1]) : first
    let host = await Self.canUseNames(local, peer) ? local.node : local.direct.host
    self.key = key
    variables = [
      "REEVE_STEP_ADDRESS=\(local.direct.host)", "REEVE_STEP_FIRST=\(first.direct.host)",
      "REEVE_STEP_HOST=\(host)",
    ]
  }

  private static func resolve(_ text: String) async throws -> NodeAddress {
    let agent = try NodeAddress(parsing: text)
    guard let host = await lookUp(agent.direct.host, within: PathThreads.usualDeadline).first else {
      throw Refusal(
        .unavailable,
        "the host \(agent.direct.host.quoted) of node \(agent.node.quoted) can't be resolved",
        hint: "start its agent with an IP address in --advertise"
      )
    }
    return NodeAddress(agent.node, at: Address(host: host, port: agent.direct.port))
  }

  /// Whether the nodes know each other by name. A host may have its own name only in its own `/etc/hosts`.
  private static func canUseNames(_ local: NodeAddress, _ peer: NodeAddress) async -> Bool {
    guard Address.machineName.split(separator: ".").starts(with: local.node.split(separator: ".")),
      await lookUp(local.node, within: hostNameTimeout).first == local.direct.host
    else { return false }
    return await lookUp(peer.node, within: hostNameTimeout).first == peer.direct.host
  }

  /// A name server can block a thread like a file system.
  private static func lookUp(_ host: String, within timeout: Duration) async -> [String] {
    let literal = Address.ipAddresses(of: host, usesNames: false)
    guard literal.isEmpty else { return literal }
    let addresses = try? await PathThreads.shared.run(on: host, of: "name server", within: timeout) {
      Address.ipAddresses(of: host, usesNames: true)
    }
    return addresses ?? []
  }
}
