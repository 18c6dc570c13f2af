package import ReeveModel

/// The address of an agent for other agents, as `node@host:port`.
///
/// The name is part of it, because nodes in different private networks can have the same host and port.
package struct NodeAddress: Hashable, Sendable, CustomStringConvertible {
  package let node: String
  /// The address for connections that the master doesn't relay.
  package let direct: Address

  package init(_ node: String, at direct: Address) {
    self.node = node
    self.direct = direct
  }

  package init(parsing text: String) throws(Refusal) {
    guard let at = text.lastIndex(of: "@") else {
      throw Refusal(.invalid, field: "address", "invalid agent address \(text.quoted)")
    }
    self.init(String(text[..<at]), at: try Address(parsing: String(text[text.index(after: at)...])))
  }

  package var description: String { "\(node)@\(direct)" }
}
