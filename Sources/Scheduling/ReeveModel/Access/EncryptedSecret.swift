/// A value that a user has stored for tasks. Only the master's runtime can decrypt it.
package struct EncryptedSecret: Hashable, Sendable {
  package var user: String
  /// Also the name of the variable in tasks.
  package var name: String
  package var ciphertext: [UInt8]
  package var updated: WallTime

  /// Enough for a private key with its certificates.
  package static let valueBytesMax = 16 << 10
  /// The limit for each user. All of them fit into the 2 MiB that Linux allows for an environment.
  package static let countMax = 100
  private static let nameBytesMax = 128

  package init(user: String, name: String, ciphertext: [UInt8], updated: WallTime) {
    self.user = user
    self.name = name
    self.ciphertext = ciphertext
    self.updated = updated
  }

  /// Rejects a name that shells or containers can't use for a variable.
  package static func validate(name: String, field: String) throws(Refusal) {
    if let equals = name.firstIndex(of: "=") {
      // The rest is probably the value, which must not reach a log.
      throw Refusal(
        .invalid,
        field: field,
        "secret \(String(name[..<equals]).quoted) has a value after its name",
        hint: "give only the name; `reeve secret set NAME` reads the value from standard input"
      )
    }
    let isPlain = name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
    guard isPlain, name.first?.isNumber == false, name.utf8.count <= nameBytesMax, !name.hasPrefix("REEVE_")
    else {
      throw Refusal(
        .invalid,
        field: field,
        "invalid secret name \(name.quoted)",
        hint: "use up to \(nameBytesMax) letters, digits and '_', and don't start with a digit or REEVE_"
      )
    }
  }

  /// Rejects a value that a variable can't hold. The error doesn't quote it.
  package static func validate(value: some Collection<UInt8>, field: String) throws(Refusal) {
    guard (1...valueBytesMax).contains(value.count) else {
      let problem = value.isEmpty ? "is empty" : "has \(value.count) bytes"
      throw Refusal(.invalid, field: field, "the value \(problem)", hint: "use 1 to \(valueBytesMax) bytes")
    }
    guard !value.contains(0), String(validating: value, as: UTF8.self) != nil else {
      throw Refusal(
        .invalid,
        field: field,
        "the value isn't text",
        hint: "encode it, for example with base64"
      )
    }
  }
}

extension TaskTemplate {
  /// Adds the names of secrets, unless the task has them.
  package mutating func add(secrets names: [String]) {
    if !names.isEmpty { secrets = Set(secrets + names).sorted() }
  }

  func validateSecrets(field: String) throws(Refusal) {
    guard secrets.count <= EncryptedSecret.countMax else {
      let hint = "use at most \(EncryptedSecret.countMax)"
      throw Refusal(.tooLarge, field: field, "too many secrets (\(secrets.count))", hint: hint)
    }
    for name in secrets { try EncryptedSecret.validate(name: name, field: field) }
    if let variable = environment.first(where: { secrets.contains($0.name) }) {
      let problem = "\(variable.name.quoted) is both a secret and a variable"
      throw Refusal(.invalid, field: field, problem, hint: "remove one of them")
    }
  }
}
