package import ReeveModel

extension JobID {
  /// Creates a random ID of ten letters and digits that are hard to confuse.
  ///
  /// Clients create the ID before the first try, so that they can repeat a submission. Among a million IDs,
  /// the chance of any collision is 1 in 400. The cluster then refuses the second submission.
  package static func random() -> JobID {
    let first = letters[Int.random(in: letters.indices)]
    return JobID(String([first] + (1..<length).map { _ in signs[Int.random(in: signs.indices)] }))
  }

  private static let letters = Array("bcdfghjkmnpqrstvwxyz")
  private static let signs = letters + Array("23456789")
  private static let length = 10
}

extension JobSpec {
  /// Gives the submission a random key, unless it has one. The client can then repeat the call.
  ///
  /// 64 bits have at most 13 characters, which a `String` stores without an allocation.
  package mutating func addKey() {
    if key.isEmpty { key = String(UInt64.random(in: 0 ... .max), radix: 36) }
  }
}
