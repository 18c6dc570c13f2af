import ReeveFaults
import Testing

/// A local etcd cluster with three members. It ends with the test's cluster.
final class EtcdMembers: Sendable {
  /// Addresses of all three members, separated by commas.
  let addresses: String
  let members: [Program]
  private let ports: [Int]

  /// Starts the members. Masters wait until etcd has a leader.
  init(of cluster: TemporaryCluster, ports: [Int] = Loopback.freePorts(6)) throws {
    self.ports = ports
    let nodes = (0..<3).map { (name: "m\($0)", client: ports[$0], peer: ports[3 + $0]) }
    let all = nodes.map { "\($0.name)=http://127.0.0.1:\($0.peer)" }.joined(separator: ",")
    addresses = nodes.map { "127.0.0.1:\($0.client)" }.joined(separator: ",")
    members = try nodes.map { node in
      try cluster.program(
        "/usr/bin/etcd",
        [
          "--name", node.name, "--data-dir", "\(cluster.directory)/etcd-\(node.name)", "--initial-cluster",
          all,
          "--listen-peer-urls", "http://127.0.0.1:\(node.peer)",
          "--initial-advertise-peer-urls", "http://127.0.0.1:\(node.peer)",
          "--listen-client-urls", "http://127.0.0.1:\(node.client)",
          "--advertise-client-urls", "http://127.0.0.1:\(node.client)",
        ],
        environment: [:]
      )
    }
  }

  /// Starts the members again with their ports and data. They must have ended.
  func restart(in cluster: TemporaryCluster) throws { _ = try EtcdMembers(of: cluster, ports: ports) }

  /// Runs `etcdctl`, and returns its output.
  @discardableResult func control(_ arguments: String..., in cluster: TemporaryCluster) async throws -> String
  {
    let words = ["--endpoints", addresses] + arguments
    let ended = try await cluster.program("/usr/bin/etcdctl", words, environment: [:]).end()
    try #require(ended.status == 0, "\(ended)")
    return ended.stdout
  }
}
