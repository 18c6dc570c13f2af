import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: tokens, invitations and removed nodes") struct CredentialTests {
  var master = MasterStory()
  /// The time of the story's second 100.
  private static let expiry = WallTime(microseconds: 1_700_000_100_000_000)
  private let token = CredentialRecord(id: 5, .user(Caller(user: "ada", access: .user)), expires: expiry)

  init() { master.connect() }

  @discardableResult
  private mutating func ask(_ request: AccessRequest) -> Result<[CredentialRecord], Refusal> {
    master.turn(.accessRequested(master.request(), request, by: "root"))
    for case .accessAnswered(_, let result) in master.sent { return result }
    return .failure(Refusal(.unavailable, "no answer"))
  }

  private mutating func problem(_ request: AccessRequest) -> String {
    if case .failure(let refusal) = ask(request) { refusal.message } else { "" }
  }

  private mutating func invite(_ count: UInt32) {
    ask(.create(CredentialRecord(id: 1, .invitation(usesLeft: count), expires: Self.expiry)))
  }

  private func join(_ name: String, id: UInt64 = 10, key: String = "key") -> AccessRequest {
    .join(invitation: 1, id: id, node: name, keyDigest: key)
  }

  private mutating func isLocated(_ name: String, credential: UInt64) -> Bool {
    master.turn(.nodeLocated(master.request(), node: name, rack: "r", credential: credential))
    return master.sent.contains { if case .located(_, .success) = $0 { true } else { false } }
  }

  private func expectDurable() throws {
    var restoration = Restoration()
    for part in master.core.state.parts() { try restoration.restore(part) }
    #expect(try restoration.finish().state == master.core.state)
    #expect(master.replayed == master.core.state)
    #expect(master.core.violations() == [])
  }

  @Test mutating func `a token is listed until it is revoked`() throws {
    ask(.create(token))
    let actor = CommandRecord(user: "root", command: "token create")
    var ada = UserRecord(name: "ada")
    ada.expires = Self.expiry
    let entries: [JournalEntry] = [
      .accessChanged(.recorded(token)), .limitChanged(.user(ada)), .commanded(actor),
    ]
    #expect(master.newEntries == entries)
    #expect(ask(.list) == .success([token]))
    try expectDurable()
    #expect(ask(.revoke(5)) == .success([token]))
    #expect(ask(.list) == .success([]))
    #expect(problem(.revoke(5)).contains("0000000000000005 not found"))
  }

  private func secret(_ name: String, of user: String = "root", _ byte: UInt8 = 1) -> EncryptedSecret {
    EncryptedSecret(user: user, name: name, ciphertext: [byte], updated: .none)
  }

  @Test mutating func `a secret belongs to one user, and isn't a token`() throws {
    ask(.setSecret(secret("KEY"), id: 1))
    ask(.setSecret(secret("KEY", 2), id: 2))
    ask(.setSecret(secret("KEY", of: "ada"), id: 3))
    #expect(ask(.listSecrets) == .success([CredentialRecord(id: 1, .secret(secret("KEY", 2)))]))
    #expect(ask(.list) == .success([]))
    #expect(problem(.revoke(3)).contains("not found"))
    ask(.removeSecret("KEY"))
    #expect(problem(.removeSecret("KEY")).contains("not found"))
    #expect(Array(master.core.state.credentials.records.keys) == [3])
    try expectDurable()
  }

  @Test mutating func `a user at the limit of secrets can only replace them`() {
    for i in 1...EncryptedSecret.countMax { ask(.setSecret(secret("K\(i)"), id: UInt64(i))) }
    #expect(problem(.setSecret(secret("NEW"), id: 500)).contains("limit"))
    #expect(problem(.setSecret(secret("K1", 2), id: 500)) == "")
  }

  @Test mutating func `secrets go to the rack of an attempt, and after its start only to its node`() {
    master.connect("s", on: 2)
    _ = [master.place("a", rack: "r"), master.place("b", rack: "r"), master.place("far", rack: "s")]
    ask(.setSecret(secret("KEY"), id: 1))
    ask(.setSecret(secret("OTHER"), id: 2))
    var spec = JobSpec.of(1)
    spec.user = "root"
    spec.templates[0].secrets = ["KEY"]
    master.submit(spec)
    master.offer(.cores(1))
    let start = master.start(1)
    let end = master.end(1)
    func secretsByNode() -> [[UInt64]?] {
      ["a", "b", "far"].map { try? ask(.readSecrets(1, start.attempt, node: $0)).get().map(\.id) }
    }
    let assigned = secretsByNode()
    master.report { $0.started = [start] }
    let running = secretsByNode()
    master.report { $0.ends = [end] }
    let ended = secretsByNode()
    #expect(assigned == [[1], [1], nil])
    #expect(running == [[1], nil, nil])
    #expect(ended == [nil, nil, nil])
  }

  @Test mutating func `expired records aren't listed, and the next creation drops them`() {
    ask(.create(token))
    master.time = 100_000
    #expect(ask(.list) == .success([]))
    ask(.create(CredentialRecord(id: 6, token.purpose)))
    #expect(Array(master.core.state.credentials.records.keys) == [6])
  }

  @Test mutating func `an invitation admits its number of machines, and a repeated request is free`() throws {
    invite(2)
    let first = ask(join("a"))
    #expect(first == .success([CredentialRecord(id: 10, .node(name: "a", keyDigest: "key"))]))
    #expect(ask(join("a", id: 11)) == first)
    #expect(master.newEntries == [])
    #expect(problem(join("b", id: 12)) == "")
    #expect(problem(join("c", id: 13)).contains("already been used"))
    #expect(ask(join("a", id: 14)) == first)
    try expectDurable()
  }

  @Test mutating func `expired and revoked invitations, and tokens, admit no machine`() {
    invite(1)
    master.time = 100_000
    #expect(problem(join("a")).hasSuffix("has expired"))
    ask(.revoke(1))
    #expect(problem(join("a")).contains("revoked"))
    ask(.create(CredentialRecord(id: 1, token.purpose)))
    #expect(problem(join("a")).contains("revoked"))
  }

  @Test mutating func `an invitation can't take the name of another node`() {
    invite(5)
    _ = master.place("local", rack: "r")
    ask(join("a"))
    #expect(problem(join("local", id: 11)).contains("already exists"))
    #expect(problem(join("a", id: 11, key: "other")).contains("already exists"))
    let isOwn = isLocated("a", credential: 10)
    let isOther = isLocated("local", credential: 10)
    #expect(isOwn && !isOther)
  }

  @Test(arguments: [false, true])
  mutating func `a new cluster token ends all credentials, and nodes keep their names`(trustsJobs: Bool)
    throws
  {
    ask(.create(token))
    ask(.setSecret(secret("KEY"), id: 2))
    invite(2)
    ask(join("a"))
    _ = isLocated("a", credential: 10)
    master.submit(.of(1))
    let change = TokenChange(of: master.core.state, from: "old", to: "new", trustsJobs: trustsJobs) { _ in [2]
    }
    master = MasterStory(after: master.entries + change.entries)
    #expect(master.core.state.credentials.tokenHistory.retired == ["old"])
    #expect(ask(.list) == .success([]))
    #expect(ask(.listSecrets) == .success([CredentialRecord(id: 2, .secret(secret("KEY", 2)))]))
    #expect(problem(.revoke(TokenHistory.recordID)).contains("not found"))
    #expect(problem(.admitLogin(1)).isEmpty == trustsJobs)
    #expect(problem(.admitLogin(2)) == "")
    #expect(problem(join("a", id: 11)).contains("revoked"))
    invite(2)
    #expect(problem(join("a", id: 11, key: "new")) == "")
    #expect(problem(join("a", id: 12)).contains("already exists"))
    try expectDurable()
  }

  @Test mutating func `a removed node loses its tasks, and a new leader still rejects it`() throws {
    invite(2)
    ask(join("a"))
    _ = isLocated("a", credential: 10)
    master.submit(.of(1))
    master.offer(.cores(1))
    let start = master.start(1)
    master.report { $0.started = [start] }
    master.order(.removeNode("a"))
    #expect(
      master.newEntries.contains(.lost([TaskAttempt(attempt: start.attempt, task: 1)], at: master.now.wall))
    )
    #expect(
      master.commands.contains { if case .order(_, let sent) = $0 { sent.removals == [1] } else { false } }
    )
    try expectDurable()

    master = MasterStory(after: master.entries)
    master.turn(.rackConnected(1, RackHello(rack: "r", address: "r", incarnation: 7)))
    #expect(master.sent.contains { if case .assign(_, let sent) = $0 { sent.removed == [1] } else { false } })
    let accepted = [isLocated("a", credential: 10), isLocated("a", credential: 0)]
    #expect(accepted == [false, false])
    ask(join("a", id: 11))
    let acceptedLater = [isLocated("a", credential: 10), isLocated("a", credential: 11)]
    #expect(acceptedLater == [false, true])
  }

  @Test mutating func `an agent with the cluster token returns after its removal is forgotten`() {
    _ = master.place("local", rack: "r")
    master.order(.removeNode("local"))
    #expect(master.place("local", rack: "r") == 0)
    master.turn(.forgetRequested(master.request(), node: "local"))
    #expect(master.place("local", rack: "r") == 2)
  }

  @Test mutating func `a joined node can neither end nor lose the attempt of another node`() {
    _ = master.place("local", rack: "r")
    invite(1)
    ask(join("a"))
    _ = isLocated("a", credential: 10)
    master.submit(.of(1))
    master.offer(.cores(1))
    let start = master.start(1)
    master.report { $0.started = [start] }
    var end = master.end(1)
    end.node = 2
    master.report { $0.ends = [end] }
    master.report { $0.lost = [LostAttempt(TaskAttempt(attempt: end.attempt, task: end.task), on: 2)] }
    #expect(master.state(1) == .running)
    end.node = 1
    master.report { $0.ends = [end] }
    #expect(master.state(1) == .succeeded)
  }
}
