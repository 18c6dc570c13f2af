import ReeveModel
import ReeveRuntime
import Testing

private let token = Token(text: String(repeating: "a", count: 64))
private let foreign = Token(text: String(repeating: "b", count: 64))
private let noon = WallTime(microseconds: 1_800_000_000_000_000)

private func later(hours: Int64) -> WallTime {
  WallTime(microseconds: noon.microseconds + hours * 3_600_000_000)
}

@Suite("Certificates") struct CertificateTests {
  private let authority = Authority(token)

  private func issue(_ name: ProcessName, id: UInt64 = 0) throws -> [UInt8] {
    try authority.issue(to: name, publicKey: ProcessKey().publicBytes, id: id, at: noon)
  }

  @Test func `the authority follows from the token alone`() {
    #expect(Authority(token).fingerprint == authority.fingerprint)
    #expect(Authority(foreign).fingerprint != authority.fingerprint)
    #expect(AuthorityKey(text: "\(authority.fingerprint)") == authority.fingerprint)
    #expect(AuthorityKey(text: "\(authority.fingerprint)".dropLast()) == nil)
  }

  @Test(arguments: ["n1", "reeve", "größe%41:?#", String(repeating: "x", count: 256)])
  func `a certificate keeps kind, name and number`(name: String) throws {
    let node = ProcessName(.node, name)
    #expect(
      try authority.fingerprint.verify(issue(node, id: .max), at: noon) == CertifiedProcess(node, id: .max)
    )
  }

  @Test(arguments: [(-25, false), (-23, true), (2_159, true), (2_161, false)] as [(Int64, Bool)])
  func `a certificate is valid from a day before its issue for 90 days`(hours: Int64, isValid: Bool) throws {
    let certificate = try issue(.master)
    do {
      _ = try authority.fingerprint.verify(certificate, at: later(hours: hours))
      #expect(isValid)
    } catch { #expect(!isValid && error.text.contains("check the clocks")) }
  }

  @Test func `a foreign or changed certificate is rejected`() throws {
    let certificate = try issue(.rack)
    let error = #expect(throws: Refusal.self) {
      try Authority(foreign).fingerprint.verify(certificate, at: noon)
    }
    #expect(error?.message.contains("another cluster") == true)
    for i in certificate.indices {
      var changed = certificate
      changed[i] ^= 0x10
      #expect(throws: Refusal.self, "byte \(i)") { try authority.fingerprint.verify(changed, at: noon) }
      #expect(throws: Refusal.self) { try authority.fingerprint.verify(Array(certificate[..<i]), at: noon) }
    }
  }

  @Test(arguments: [(719, false), (721, true), (-2, true)] as [(Int64, Bool)])
  func `a process with the token renews after 30 days, and after a step back of its clock`(
    hours: Int64,
    isNew: Bool
  ) throws {
    let own = ProcessCertificate(.master, issuedBy: authority)
    let first = try own.current(at: noon)
    #expect((try own.current(at: later(hours: hours)) != first) == isNew)
  }

  @Test func `a joined agent accepts a renewal only for its own name`() throws {
    let key = ProcessKey()
    let name = ProcessName(.node, "n1")
    let first = try authority.issue(to: name, publicKey: key.publicBytes, id: 7, at: noon)
    let own = try ProcessCertificate(key: key, certificate: first, authority: authority.fingerprint)
    #expect(!own.isDueForRenewal(at: later(hours: 719)) && own.isDueForRenewal(at: later(hours: 721)))
    #expect(throws: Refusal.self) { try own.replace(issue(ProcessName(.node, "n2"))) }
    let second = try authority.issue(to: name, publicKey: key.publicBytes, id: 7, at: later(hours: 721))
    try own.replace(second)
    #expect(try own.current() == second && !own.isDueForRenewal(at: later(hours: 750)))
  }
}

@Suite("Tokens of users") struct UserTokenTests {
  private let active = ActiveCredentials()
  private let alice = UserToken(
    id: 9,
    caller: Caller(user: "alice.ö@example.org", access: .user),
    expires: later(hours: 1).wholeSeconds
  )

  private func problem(_ text: String, at time: WallTime = noon) -> String {
    do { _ = try TokenVerifier(token, active: active).verify(text, at: time) } catch { return error.text }
    return ""
  }

  @Test func `a token is valid until it expires or is revoked`() throws {
    let text = alice.signed(by: token)
    active.insert(9)
    #expect(try TokenVerifier(token, active: active).verify(text, at: noon) == alice)
    #expect(problem(text, at: later(hours: 1)).contains("expired at 2027-01-15 09:00:00 UTC"))
    active.remove(9)
    #expect(problem(text).contains("revoked"))
  }

  @Test func `a foreign, changed or truncated token is rejected with its reason`() {
    let text = alice.signed(by: token)
    active.insert(9)
    #expect(problem(alice.signed(by: foreign)).contains("another cluster"))
    #expect(problem(text.replacing(".user.", with: ".operator.")).contains("was changed"))
    #expect(problem(foreign.text).contains("doesn't belong to this cluster"))
    for length in 7..<text.count { #expect(problem(String(text.prefix(length))).contains("incomplete")) }
  }

  @Test func `a login survives its text, and no shorter text is accepted`() throws {
    let login = try LoginIssuer(token).login(alice, at: [Address(host: "::1", port: 7070)])
    for text in [login.text, login.text.replacing("\n", with: "\r\n")] {
      #expect(try ClusterLogin(parsing: text, from: "file").text == login.text)
    }
    for length in 1..<login.text.count - 1 {
      let text = String(login.text.prefix(length))
      #expect(ClusterLogin.isLogin(text))
      #expect(throws: Refusal.self) { try ClusterLogin(parsing: text, from: "file") }
    }
  }
}
