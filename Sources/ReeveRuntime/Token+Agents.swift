package import ReeveModel

/// The token for agents. It lets a node join the cluster, but it can't submit jobs or give commands.
extension Token {
  private static let agentPrefix = "agent-"

  private var isForAgents: Bool { text.hasPrefix(Self.agentPrefix) }

  /// Derives the token for agents with HMAC, so that it doesn't reveal the cluster's token.
  package var forAgents: Token {
    isForAgents ? self : Token(text: Self.agentPrefix + code(of: "token", for: .agent))
  }

  /// The answer to a request that the token for agents doesn't allow.
  package static let agentRefusal = Refusal(
    .denied,
    field: "token",
    "This token is only for agents. Use the file `token` from the data directory of the master."
  )

  /// Throws if this is the token for agents.
  package func checkIsOfCluster() throws(Refusal) { if isForAgents { throw Self.agentRefusal } }

  /// Whether an `Authorization` header contains this token, or the token from which it was derived.
  package func isBorne(by header: String?) -> Bool {
    guard let header, header.hasPrefix("Bearer ") else { return false }
    let other = header.utf8.dropFirst("Bearer ".utf8.count)
    if matches(other) { return true }
    return isForAgents && matches(Token(text: String(decoding: other, as: UTF8.self)).forAgents.text.utf8)
  }
}
