import Foundation
import GRPCCore
import ReeveModel
import ReeveRuntime
import Testing

/// A user of a test cluster, with a token that the cluster's token has signed.
struct GateUser: Sendable {
  /// The least that a caller must be to use an endpoint.
  enum Rank: Int, CaseIterable, Sendable {
    /// A viewer with the owner's name.
    case viewer
    /// A user that doesn't own the test's jobs.
    case other
    case owner
    case `operator`
  }

  let rank: Rank
  let caller: Caller
  let login: ClusterLogin
  /// The path of the login, for `REEVE_TOKEN_FILE`.
  let file: String
  private let cluster: TemporaryCluster

  /// The owner has the name of this process's user, so that its tasks can run on each machine.
  init(_ rank: Rank, of cluster: TemporaryCluster) throws {
    let own = userName(of: geteuid())
    caller =
      switch rank {
      case .viewer: Caller(user: own, access: .viewer)
      case .other: Caller(user: "nobody", access: .user)
      case .owner: Caller(user: own, access: .user)
      case .operator: Caller(user: "daemon", access: .operator)
      }
    let issuer = try LoginIssuer(Token.read("\(cluster.data)/token"))
    let addresses = [try Address(parsing: cluster.address)]
    login = issuer.login(UserToken(caller: caller, for: .seconds(3_600)), at: addresses)
    file = try cluster.write(login.text, to: "login-\(rank)")
    chmod(file, 0o600)
    self.rank = rank
    self.cluster = cluster
  }

  func isAtLeast(_ needed: Rank) -> Bool { rank.rawValue >= needed.rawValue }

  func reeve(_ arguments: String...) async throws -> Ended {
    try await cluster.reeve(arguments, environment: ["REEVE_TOKEN_FILE": file])
  }

  func ask(_ web: Web, _ path: String, _ options: [String] = []) async throws -> Web.Reply {
    try await web.bare(path, ["-H", "Authorization: Bearer \(login.token)"] + options)
  }

  /// Reads a stream of events up to the end of a line with `text`.
  func watch(_ web: Web, _ path: String, until text: String) async throws -> String {
    let curl = try cluster.program(
      "/usr/bin/curl",
      ["-s", "-N", "-g", "-H", "Authorization: Bearer \(login.token)", "http://\(web.address)/v1/\(path)"],
      environment: [:]
    )
    defer { curl.endNow() }
    try await curl.says(text)
    try await waitUntil("the line is complete") { curl.output.last == UInt8(ascii: "\n") }
    return curl.stdout
  }

  func connect(_ body: @escaping @concurrent @Sendable (Channel) async throws -> Void) async throws {
    try await withChannel(to: login.addresses[0], .master, credentials: Credentials(login), body: body)
  }
}
