import ReeveModel

extension RandomValues {
  mutating func credential() -> CredentialRecord {
    let purposes: [CredentialRecord.Subject] = [
      .user(Caller(user: word(), access: one(of: AccessLevel.allCases))), .invitation(usesLeft: u32()),
      .node(name: word(), keyDigest: word()),
      .secret(EncryptedSecret(user: word(), name: word(), ciphertext: Array(word().utf8), updated: wall())),
    ]
    return CredentialRecord(id: bits(64), one(of: purposes), expires: wall())
  }

  mutating func commandRecord() -> CommandRecord {
    CommandRecord(user: word(), command: word(), cancelled: runs())
  }
}
