import Foundation
import Testing

/// Network namespaces that are joined by a bridge, one for each role of a cluster.
///
/// Packets between two of them can be dropped silently. The machine's own network isn't touched.
struct Network {
  /// Whether this user can create them here. A container may forbid it even to root.
  static let isAllowed: Bool = {
    func ip(_ arguments: String...) -> Bool {
      let process = Process()
      process.executableURL = URL(filePath: "/usr/sbin/ip")
      process.arguments = arguments
      process.standardError = FileHandle.nullDevice
      guard (try? process.run()) != nil else { return false }
      process.waitUntilExit()
      return process.terminationStatus == 0
    }
    let probe = "reeve-probe-\(getpid())"
    guard ip("netns", "add", probe) else { return false }
    defer { _ = ip("netns", "del", probe) }
    return ip("-n", probe, "link", "add", "b0", "type", "bridge")
      && ip("-n", probe, "link", "add", "v0", "type", "veth", "peer", "name", "v1")
  }()

  private let cluster: TemporaryCluster
  /// Tests run at the same time, so each network has its own names.
  private let prefix = "reeve-\(UUID().uuidString.prefix(8))"
  private let names: [String]

  /// Creates a namespace for each name. Removes all of them afterwards.
  static func with(
    _ names: [String],
    of cluster: TemporaryCluster,
    _ body: (Network) async throws -> Void
  ) async throws {
    let network = Network(cluster: cluster, names: names)
    var failure: (any Error)?
    do {
      try await network.make()
      try await body(network)
    } catch { failure = error }
    for space in [network.bridge] + names.map(network.space) {
      _ = try? await network.ip(["netns", "del", space])
    }
    if let failure { throw failure }
  }

  private var bridge: String { "\(prefix)-bridge" }
  private func space(_ name: String) -> String { "\(prefix)-\(name)" }

  func address(_ name: String) -> String { "10.231.0.\(1 + (names.firstIndex(of: name) ?? 200))" }

  private func make() async throws {
    try await ip(["netns", "add", bridge])
    try await ip(["-n", bridge, "link", "add", "br0", "type", "bridge"])
    try await ip(["-n", bridge, "link", "set", "br0", "up"])
    for (i, name) in names.enumerated() {
      let own = space(name)
      try await ip(["netns", "add", own])
      try await ip([
        "-n", bridge, "link", "add", "v\(i)", "type", "veth", "peer", "name", "eth0", "netns", own,
      ])
      try await ip(["-n", bridge, "link", "set", "v\(i)", "master", "br0", "up"])
      try await ip(["-n", own, "addr", "add", "\(address(name))/24", "dev", "eth0"])
      for device in ["lo", "eth0"] { try await ip(["-n", own, "link", "set", device, "up"]) }
    }
  }

  /// Starts `reeve` in the namespace of a role.
  func begin(_ arguments: [String], in name: String, environment: [String: String] = [:]) async throws
    -> Program
  {
    try cluster.program(
      "/usr/sbin/ip",
      ["netns", "exec", space(name), try Built.reeve()] + arguments
        + (arguments.first == "agent" ? ["--allow-root"] : []),
      environment: environment
    )
  }

  /// Drops all packets between two roles from now on.
  func part(_ a: String, _ b: String) async throws {
    for (from, to) in [(a, b), (b, a)] {
      // No device has this hardware address, so the packets are lost without an error.
      try await ip(
        [
          "-n", space(from), "neigh", "replace", address(to), "lladdr", "02:00:00:00:00:99", "nud",
          "permanent",
        ]
          + ["dev", "eth0"]
      )
    }
  }

  func heal(_ a: String, _ b: String) async throws {
    for (from, to) in [(a, b), (b, a)] {
      try await ip(["-n", space(from), "neigh", "del", address(to), "dev", "eth0"])
    }
  }

  @discardableResult private func ip(_ arguments: [String]) async throws -> Ended {
    let ended = try await cluster.program("/usr/sbin/ip", arguments, environment: [:]).end()
    guard ended.status == 0 else {
      throw TestFailure("ip \(arguments.joined(separator: " ")) ended with \(ended.status): \(ended.stderr)")
    }
    return ended
  }
}
