// Each user has its own job IDs. A reference to a job can name the owner, as in `alice@sweep`.
extension JobID {
  private var separator: String.Index? { text.utf8.lastIndex(of: UInt8(ascii: "@")) }

  /// The user before the `@`. `nil`: the reference names none.
  package var owner: String? { separator.map { String(text[..<$0]) } }

  /// The ID without its owner.
  package var plain: JobID { separator.map { JobID(String(text[text.utf8.index(after: $0)...])) } ?? self }

  /// Whether the reference means the same job for all users.
  package var isAbsolute: Bool { text.isEmpty || isNumber || separator != nil }

  /// The reference to a user's job with this ID. Absolute references stay as they are.
  package func qualified(by user: String) -> JobID {
    user.isEmpty || isAbsolute ? self : JobID("\(user)@\(text)")
  }

  /// A name for the files of a job with this ID. No user can choose it as an ID.
  package func fileID(serial: UInt64) -> JobID {
    JobID("\(text.isEmpty ? Self.defaultStem : String(text.prefix(Self.stemLengthMax)))--\(serial)")
  }

  private static let defaultStem = "job"
  /// Leaves room for the serial within the length of an ID.
  private static let stemLengthMax = 40

  /// The ID from which a file ID was made. `nil`: the file ID may lack a part of it.
  package var completeStem: String? {
    stem.count < Self.stemLengthMax && stem != Self.defaultStem ? stem : nil
  }

  /// Whether the text has the form of `fileID(serial:)`.
  package var isFileID: Bool { stem.utf8.count < text.utf8.count }

  /// The text without the ending of `fileID(serial:)`.
  package var stem: String {
    let digits = text.utf8.reversed().prefix { (0x30...0x39).contains($0) }.count
    guard digits > 0, text.utf8.dropLast(digits).suffix(2).elementsEqual("--".utf8) else { return text }
    return String(decoding: text.utf8.dropLast(digits + 2), as: UTF8.self)
  }

  /// Rejects texts that are neither an ID nor `USER@ID`.
  package func validateReference(field: String = "id") throws(Refusal) {
    if let owner { try TaskName.validate(owner, of: "user", field: field) }
    try plain.validate(field: field)
  }
}

extension JobSpec {
  package var qualifiedID: JobID { id.qualified(by: user) }
}

extension FrameworkInfo {
  package var qualifiedID: JobID { id.qualified(by: user) }
}
