package import ReeveModel

/// States that the master has placed a node in a rack, under this name and number.
///
/// The agent carries the signature from the master to the rack scheduler, which saves a round trip.
package struct PlacementTicket: Sendable {
  private let name: String
  private let content: String

  package init(cluster: ClusterID, rack: RackNumber, node: NodeNumber, name: String) {
    self.name = name
    content = "\(cluster) \(rack.rawValue) \(node.rawValue) \(name)"
  }

  package func signature(by token: Token) -> String { token.code(of: content, for: .placement) }

  /// - Throws: `denied` unless a master with this token has signed the ticket.
  package func verify(_ signature: String, with token: Token) throws(Refusal) {
    guard Token(text: self.signature(by: token)).matches(signature.utf8) else {
      throw Refusal(
        .denied,
        field: "ticket",
        "the master hasn't assigned node \(name.quoted) to this rack under this number",
        hint: "ask the master first"
      )
    }
  }
}
