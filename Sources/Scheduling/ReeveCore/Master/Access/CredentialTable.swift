package import ReeveModel

/// The journaled tokens, secrets, invitations and joined nodes, and the names of removed nodes.
package struct CredentialTable: Equatable, Sendable {
  package private(set) var records: [UInt64: CredentialRecord] = [:]
  package private(set) var blockedNames: Set<String> = []
  /// The ID of each joined node, by name.
  private var nodeIDs: [String: UInt64] = [:]
  /// The ID of each secret, by user and name.
  private var secretIDs: [String: [String: UInt64]] = [:]

  /// The maximum number of records. All of them are in one part of a snapshot.
  static let recordsMax = 100_000
  /// The maximum size of the secrets of all users, for the same reason.
  static let secretBytesMax = 16 << 20

  init(records: [CredentialRecord] = [], blockedNames: [String] = []) {
    for record in records { apply(.recorded(record)) }
    self.blockedNames = Set(blockedNames)
  }

  /// The record of a node. `nil`: the node hasn't joined with an invitation.
  package func record(ofNode name: String) -> CredentialRecord? { nodeIDs[name].flatMap { records[$0] } }

  package var tokenHistory: TokenHistory {
    if case .tokenHistory(let history) = records[TokenHistory.recordID]?.purpose { history } else { .init() }
  }

  /// The record of a node that joins. A node that must join again keeps its ID.
  /// - Throws: `conflict` if another node has the name.
  func admit(_ record: CredentialRecord, ofNode name: String, isRegistered: Bool) throws(Refusal)
    -> CredentialRecord
  {
    let former = self.record(ofNode: name)
    if former == nil, !isRegistered { return record }
    if let former, former.purpose == .node(name: name, keyDigest: "") {
      return CredentialRecord(id: former.id, record.purpose)
    }
    throw Refusal(
      .conflict,
      field: "name",
      "node \(name.quoted) already exists",
      hint: "choose another --name, or first run `reeve nodes remove \(name)` on the master"
    )
  }

  /// The records of a user's secrets, sorted by name.
  func secrets(of user: String) -> [CredentialRecord] {
    secretIDs[user, default: [:]].sorted { $0.key < $1.key }.compactMap { records[$0.value] }
  }

  func secret(_ name: String, of user: String) -> CredentialRecord? {
    secretIDs[user]?[name].flatMap { records[$0] }
  }

  /// The records that meet a condition, sorted by ID.
  func sorted(where isWanted: (CredentialRecord) -> Bool = { _ in true }) -> [CredentialRecord] {
    records.values.filter(isWanted).sorted { $0.id < $1.id }
  }

  mutating func apply(_ change: AccessChange) {
    switch change {
    case .recorded(let record):
      records[record.id] = record
      if let name = record.nodeName { nodeIDs[name] = record.id }
      if let secret = record.secret { secretIDs[secret.user, default: [:]][secret.name] = record.id }
    case .dropped(let ids):
      for id in ids {
        let record = records.removeValue(forKey: id)
        if let name = record?.nodeName { nodeIDs[name] = nil }
        guard let secret = record?.secret else { continue }
        secretIDs[secret.user]?[secret.name] = nil
        if secretIDs[secret.user]?.isEmpty == true { secretIDs[secret.user] = nil }
      }
    case .nameBlocked(let name, true): blockedNames.insert(name)
    case .nameBlocked(let name, false): blockedNames.remove(name)
    }
  }

  /// Decides whether an agent may be the node with this name.
  /// - Parameters:
  ///   - name: the name of the node.
  ///   - credential: the ID in the agent's certificate. 0: the agent has the cluster token.
  /// - Returns: the reason to reject it. `nil`: it is accepted.
  func rejection(ofNode name: String, credential: UInt64) -> Refusal? {
    if credential != 0 { return nodeIDs[name] == credential ? nil : .nodeRemoved(name) }
    guard blockedNames.contains(name) else { return nil }
    return Refusal(
      .denied,
      field: "node",
      "node \(name.quoted) was removed from the cluster",
      hint: "stop its agent, or accept the node again with `reeve nodes forget \(name)`"
    )
  }
}

extension Refusal {
  /// The answer to a joined agent whose node was removed.
  package static func nodeRemoved(_ name: String) -> Refusal {
    Refusal(
      .denied,
      field: "node",
      "node \(name.quoted) was removed from the cluster",
      hint: "run `reeve nodes invite` on the master, and start the agent with the new invitation"
    )
  }
}

extension CredentialTable {
  /// The record of an invitation with one use less.
  func invitation(afterUseOf id: UInt64, at wall: WallTime) throws(Refusal) -> CredentialRecord {
    func rejection(_ problem: String) -> Refusal {
      Refusal(
        .denied,
        field: "join",
        "the invitation \(problem)",
        hint: "get a new one with `reeve nodes invite`"
      )
    }
    guard var record = records[id], case .invitation(let usesLeft) = record.purpose
    else { throw rejection("has expired or was revoked") }
    guard usesLeft > 0 else { throw rejection("has already been used") }
    guard !record.hasExpired(at: wall) else { throw rejection("has expired") }
    record.purpose = .invitation(usesLeft: usesLeft - 1)
    return record
  }
}
