import FoundationEssentials
package import ReeveModel

extension Reeve_V1_CredentialRecord {
  package init(_ record: CredentialRecord) {
    self.init()
    id = record.id
    expiresMicros = record.expires.microseconds
    switch record.purpose {
    case .user(let caller):
      user.name = caller.user
      user.access = caller.access.rawValue
    case .invitation(let usesLeft): invitationUses = usesLeft
    case .node(let name, let keyDigest):
      node.name = name
      node.keyDigest = keyDigest
    case .secret(let model):
      secret.user = model.user
      secret.name = model.name
      secret.ciphertext = Data(model.ciphertext)
      secret.updatedMicros = model.updated.microseconds
    case .tokenHistory(let model):
      tokenHistory.retired = model.retired
      tokenHistory.current = model.current
      tokenHistory.firstTrustedTask = model.firstTrustedTask.rawValue
    }
  }
}

extension CredentialRecord {
  package init(wire: Reeve_V1_CredentialRecord) throws(WireError) {
    let purpose: Subject
    switch wire.purpose {
    case .user(let user):
      guard let access = AccessLevel(rawValue: user.access) else {
        throw WireError("user.access", "unknown level \(user.access.quoted)")
      }
      purpose = .user(Caller(user: user.name, access: access))
    case .invitationUses(let count): purpose = .invitation(usesLeft: count)
    case .node(let node): purpose = .node(name: node.name, keyDigest: node.keyDigest)
    case .secret(let secret):
      let ciphertext = [UInt8](secret.ciphertext)
      let updated = try WallTime("secret.updated_micros", wire: secret.updatedMicros)
      purpose = .secret(
        EncryptedSecret(user: secret.user, name: secret.name, ciphertext: ciphertext, updated: updated)
      )
    case .tokenHistory(let message):
      var history = TokenHistory()
      history.retired = message.retired
      history.current = message.current
      history.firstTrustedTask = TaskNumber(message.firstTrustedTask)
      purpose = .tokenHistory(history)
    case nil: throw WireError("purpose", "missing, or unknown to this version")
    }
    self.init(id: wire.id, purpose, expires: try WallTime("expires_micros", wire: wire.expiresMicros))
  }
}

extension Reeve_V1_AccessChange {
  init(_ model: AccessChange) {
    self.init()
    switch model {
    case .recorded(let record): recorded = Reeve_V1_CredentialRecord(record)
    case .dropped(let ids): dropped.ids = ids
    case .nameBlocked(let name, true): blockedName = name
    case .nameBlocked(let name, false): unblockedName = name
    }
  }
}

extension AccessChange {
  init(_ field: String, wire: Reeve_V1_AccessChange) throws(WireError) {
    switch wire.change {
    case .recorded(let record):
      self = .recorded(
        try part(field + ".recorded") { () throws(WireError) in try CredentialRecord(wire: record) }
      )
    case .dropped(let dropped): self = .dropped(dropped.ids)
    case .blockedName(let name): self = .nameBlocked(name, true)
    case .unblockedName(let name): self = .nameBlocked(name, false)
    case nil: throw WireError(field, "missing, or unknown to this version")
    }
  }
}

extension Reeve_V1_CommandRecord {
  init(_ record: CommandRecord) {
    self.init()
    user = record.user
    command = record.command
    cancelled = Reeve_V1_TaskRuns(record.cancelled)
  }
}

extension CommandRecord {
  init(wire: Reeve_V1_CommandRecord) throws(WireError) {
    let cancelled = try [TaskRange]("cancelled", wire: wire.cancelled)
    self.init(user: wire.user, command: wire.command, cancelled: cancelled)
  }
}
