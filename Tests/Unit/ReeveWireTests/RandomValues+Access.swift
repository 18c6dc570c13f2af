import ReeveModel

extension RandomValues {
  mutating func credential() -> CredentialRecord {
    var history = TokenHistory()
    history.retired = [word()]
    history.current = word()
    history.firstTrustedTask = TaskNumber(bits(40))
    let purposes: [CredentialRecord.Subject] = [
      .user(Caller(user: word(), access: one(of: AccessLevel.allCases))), .invitation(usesLeft: u32()),
      .node(name: word(), keyDigest: word()), .tokenHistory(history),
      .secret(EncryptedSecret(user: word(), name: word(), ciphertext: Array(word().utf8), updated: wall())),
    ]
    return CredentialRecord(id: bits(64), one(of: purposes), expires: wall())
  }

  mutating func receipt() -> CommandReceipt {
    let outcomes: [CommandReceipt.Outcome] = [
      .count(Int(u32())), .credential(credential()), .response(Array(word().utf8)),
    ]
    let id = CommandID(user: word(), key: bits(64), fingerprint: bits(64))
    return CommandReceipt(id: id, outcome: one(of: outcomes), issued: wall(), nextAttempt: attempt())
  }

  mutating func commandRecord() -> CommandRecord {
    CommandRecord(user: word(), command: word(), cancelled: runs())
  }
}
