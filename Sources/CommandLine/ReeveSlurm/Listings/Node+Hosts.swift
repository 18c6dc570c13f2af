import ReeveAPI
import ReeveOutput

// The variables of a job name its nodes by their machines, so that programs can reach them.
extension Reeve_Api_V1_Node {
  var addressHost: String { address.split(separator: ":").dropLast().joined(separator: ":") }

  /// Whether a name or an address means the node's machine.
  func isOn(host name: String) -> Bool {
    // The nodes of a job on one machine get different loopback addresses.
    if name.hasPrefix("127.") { return addressHost.hasPrefix("127.") }
    return name == host || name == addressHost || name == host.prefix { $0 != "." }
  }
}

extension [Reeve_Api_V1_Node] {
  /// The node with a name, or else the nodes on the machine with that name.
  func named(_ name: String) -> Self {
    first { $0.name == name }.map { [$0] } ?? filter { $0.isOn(host: name) }
  }

  /// All nodes that a name can mean.
  func excluded(by name: String) -> Self { filter { $0.name == name || $0.isOn(host: name) } }
}
