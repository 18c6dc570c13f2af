/// The journaled record of a user's token or secret, an invitation or a joined node.
///
/// It contains no secret in plain text.
package struct CredentialRecord: Hashable, Sendable {
  package enum Subject: Hashable, Sendable {
    case user(Caller)
    /// A used invitation stays until it expires, so that the next machine gets a precise error.
    case invitation(usesLeft: UInt32)
    /// `keyDigest` identifies the node's public key. Empty: the node must join again, with any key.
    case node(name: String, keyDigest: String)
    case secret(EncryptedSecret)
    case tokenHistory(TokenHistory)
  }

  /// A random number, never 0. A counter could repeat after a lost journal, and revive revoked tokens.
  package var id: UInt64
  package var purpose: Subject
  /// `.none`: never.
  package var expires: WallTime

  package init(id: UInt64, _ purpose: Subject, expires: WallTime = .none) {
    self.id = id
    self.purpose = purpose
    self.expires = expires
  }

  package func hasExpired(at wall: WallTime) -> Bool { expires != .none && expires <= wall }

  /// The name of a joined node. `nil`: the record has another subject.
  package var nodeName: String? {
    if case .node(let name, _) = purpose { name } else { nil }
  }

  /// `nil`: the record has another subject.
  package var secret: EncryptedSecret? {
    if case .secret(let secret) = purpose { secret } else { nil }
  }

  package var isTokenOrInvitation: Bool {
    switch purpose {
    case .user, .invitation: true
    case .node, .secret, .tokenHistory: false
    }
  }

  /// Checks the time for which a new token or invitation is valid.
  package static func validate(lifetime: TimeSpan, field: String) throws(Refusal) {
    if lifetime < .seconds(1) || lifetime > Limits.timeLimit {
      throw Refusal(
        .invalid,
        field: field,
        "the time is out of range",
        hint: "use 1s to \(Quantity.text(Limits.timeLimit))"
      )
    }
  }

  /// An ID as users see it: 16 hexadecimal digits.
  package static func text(ofID id: UInt64) -> String {
    let digits = String(id, radix: 16)
    return String(repeating: "0", count: 16 - digits.count) + digits
  }
}

/// A journaled change of the credentials that the cluster accepts.
package enum AccessChange: Hashable, Sendable {
  /// A new record, an invitation with fewer uses, or a secret with a new value.
  case recorded(CredentialRecord)
  /// The records were revoked or have expired.
  case dropped([UInt64])
  /// Whether agents with this name are rejected, because an operator removed the node.
  case nameBlocked(String, Bool)
}

/// A request to list or change the credentials, or to check a limit. The runtime has checked the caller's rights.
package enum AccessRequest: Hashable, Sendable {
  /// Lists the tokens and invitations that haven't expired.
  case list
  /// Records a token or an invitation.
  case create(CredentialRecord)
  /// Revokes a token or an invitation.
  case revoke(UInt64)
  /// Uses an invitation to record a node under the ID `id`. The runtime has verified the secret.
  case join(invitation: UInt64, id: UInt64, node: String, keyDigest: String)
  /// Looks up the record of a joined node that wants a new certificate.
  case renew(UInt64)
  /// Records a secret under the ID `id`, or replaces its value.
  case setSecret(EncryptedSecret, id: UInt64)
  /// Lists the caller's secrets, sorted by name.
  case listSecrets
  /// Removes the caller's secret with this name.
  case removeSecret(String)
  /// Looks up the secrets of an attempt that a node is about to start.
  case readSecrets(TaskNumber, AttemptID, node: String)
  /// Checks that a task may get a login of its owner.
  case admitLogin(TaskNumber)
  /// Checks that the caller may send commands or input into running tasks.
  case admitInput
  /// Counts an upload towards the caller's limits.
  case admitUpload(UploadedArchive, Caller)
  /// Counts the new resources of an attempt towards its owner's limits.
  case admitResize(TaskNumber, AttemptID, Resources, node: String)
  /// Lets other tasks read files of a running attempt.
  case publishFiles(TaskNumber, AttemptID, [WrittenFile], node: String)
}
