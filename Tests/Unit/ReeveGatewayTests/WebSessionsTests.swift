import Foundation
import ReeveGateway
import ReeveModel
import ReeveRuntime
import Testing

@Suite("Sessions of the web page") final class WebSessionsTests {
  private let path = "\(FileManager.default.temporaryDirectory.path)/reeve-sessions-\(UUID())"
  private let active = ActiveCredentials()
  private let ann = UserToken(id: 7, caller: Caller(user: "ann b", access: .user), expires: 10_000)

  init() { active.insert(7) }
  deinit { unlink(path) }

  private func open(token text: String = "0123456789abcdef") -> WebSessions {
    let token = Token(text: text)
    return WebSessions(path: path, token: token, verifier: TokenVerifier(token, active: active))
  }

  private func at(_ seconds: Int64) -> WallTime { WallTime(microseconds: seconds * 1_000_000) }

  @Test func `a link works once, within ten minutes, and isn't a cookie`() {
    let sessions = open()
    let code = sessions.makeLink(for: ann, at: at(1))
    #expect(sessions.user(ofSession: code, at: at(2)) == nil)
    #expect(sessions.takeLink(code, at: at(600)) == ann)
    #expect(sessions.takeLink(code, at: at(600)) == nil)
    #expect(sessions.takeLink(sessions.makeLink(for: ann, at: at(1)), at: at(601)) == nil)
  }

  @Test func `a session ends when its token expires or is revoked`() {
    let sessions = open()
    let session = sessions.begin(for: ann, at: at(1))
    #expect(session.seconds == 9_999 && sessions.user(ofSession: session.secret, at: at(9_999)) == ann)
    #expect(sessions.user(ofSession: session.secret, at: at(10_000)) == nil)
    active.remove(7)
    #expect(sessions.user(ofSession: session.secret, at: at(2)) == nil)
  }

  @Test func `the next leader knows the sessions, but not those that have ended`() throws {
    let sessions = open()
    let kept = sessions.begin(for: ann, at: at(1)).secret
    let ended = sessions.begin(for: ann, at: at(1)).secret
    sessions.end(ended)
    #expect(open().user(ofSession: kept, at: at(2)) == ann)
    #expect(open().user(ofSession: ended, at: at(2)) == nil)
    #expect(open(token: "another cluster's").user(ofSession: kept, at: at(2)) == nil)
    #expect(try !String(contentsOfFile: path, encoding: .utf8).contains(kept))
  }

  @Test func `too many links of a user replace its oldest one`() {
    let sessions = open()
    let codes = (0...WebSessions.perUserMax).map { sessions.makeLink(for: ann, at: at(Int64($0) + 1)) }
    #expect(codes.map { sessions.takeLink($0, at: at(100)) }.firstIndex { $0 != nil } == 1)
  }
}
