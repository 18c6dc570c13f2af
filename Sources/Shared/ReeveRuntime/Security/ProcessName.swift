/// The kind and name of a process, as its certificate states them.
package struct ProcessName: Hashable, Sendable, CustomStringConvertible {
  package enum Kind: String, Sendable {
    case master
    case rack
    case node

    /// The DNS name in certificates of this kind.
    ///
    /// Only masters have the name `reeve`. Otherwise a node could pose as a master to a client that checks
    /// only the DNS name, and get its token.
    var host: String { self == .master ? "reeve" : "\(rawValue).reeve" }

    /// The term for messages.
    var noun: String {
      switch self {
      case .master: "a master"
      case .rack: "a rack scheduler"
      case .node: "an agent"
      }
    }
  }

  package var kind: Kind
  package var name: String

  package init(_ kind: Kind, _ name: String) {
    self.kind = kind
    self.name = name
  }

  package static let master = ProcessName(.master, "master")
  package static let rack = ProcessName(.rack, "rack")

  package var description: String { name == kind.rawValue ? name : "\(kind.rawValue) \(name)" }
}
