import ReeveModel
import ReeveRuntime
import Testing

@Suite("Invitations and placement tickets") struct InvitationTests {
  private let token = Token(text: "0123456789abcdef0123456789abcdef")
  private let foreign = Token(text: "fedcba9876543210fedcba9876543210")

  private var invitation: Invitation {
    let addresses = [Address(host: "10.0.0.1", port: 7070), Address(host: "fd00::2", port: 7070)]
    return Invitation(id: 7, at: addresses, signedBy: token)
  }

  @Test func `an invitation survives its text, and no truncated text is accepted`() throws {
    let text = invitation.text
    #expect(try Invitation(parsing: text + "\n") == invitation)
    for length in 0..<text.count {
      #expect(throws: Refusal.self) { try Invitation(parsing: String(text.prefix(length))) }
    }
  }

  @Test func `a secret is valid only for its ID and its cluster`() throws {
    let secret = invitation.secret
    try Invitation.verify(id: 7, secret: secret, with: token)
    #expect(throws: Refusal.self) { try Invitation.verify(id: 8, secret: secret, with: token) }
    #expect(throws: Refusal.self) { try Invitation.verify(id: 7, secret: secret, with: foreign) }
    #expect(throws: Refusal.self) { try Invitation.verify(id: 7, secret: "", with: token) }
  }

  @Test func `a ticket is valid only for its rack, number and name`() throws {
    let cluster = try #require(ClusterID(bytes: [UInt8](repeating: 1, count: 16)))
    func ticket(_ rack: UInt32, _ node: UInt32, _ name: String) -> PlacementTicket {
      PlacementTicket(cluster: cluster, rack: RackNumber(rack), node: NodeNumber(node), name: name)
    }
    let signature = ticket(1, 2, "a").signature(by: token)
    try ticket(1, 2, "a").verify(signature, with: token)
    for other in [ticket(2, 2, "a"), ticket(1, 3, "a"), ticket(1, 2, "b")] {
      #expect(throws: Refusal.self) { try other.verify(signature, with: token) }
    }
  }

  @Test func `a loopback address is reached from loopback`() {
    #expect(Address(host: "127.0.0.1", port: 7070).localHost() == "127.0.0.1")
  }
}
