/// The name of a file in the whole cluster: `SET:PATH`.
///
/// The set is the job that wrote the file, or the name of a directory that agents share. The path is relative
/// to that directory, and to the sandbox of a task that reads the file. Tasks can omit the set of their own
/// job.
///
/// The name of a task's file includes its attempt. So no other task, and no repeat, can replace its content.
package struct DataName: Hashable, Comparable, Sendable, CustomStringConvertible {
  package let set: String
  package let path: String
  /// The attempt that wrote the file. `.none`: no task wrote it, or the master hasn't bound the name yet.
  package private(set) var origin = AttemptID.none

  /// Longest file name in a directory, in bytes.
  private static let partBytes = 255

  /// - Throws: a refusal for `field` if the name is invalid or leads out of its directory.
  package init(set: String, path: String, field: String = "") throws(Refusal) {
    try Self.validate(set: set, field: field)
    try Self.validate(path: path, field: field)
    self.set = set
    self.path = path
  }

  /// Names an image, as the only file of a set of its own. No other set has a colon, and no file an empty path.
  package init(image: String, driver: String?) {
    set = "\(driver ?? ""):\(image)"
    path = ""
  }

  package var isImage: Bool { path.isEmpty }

  /// The name of the file that an attempt has written at this path.
  package func bound(to origin: AttemptID) -> DataName {
    var name = self
    name.origin = origin
    return name
  }

  /// The name as users write it.
  package var unbound: DataName { bound(to: .none) }

  /// Parses `SET:PATH`, an S3 URL or a path of the job itself. A path that contains a colon needs a `:` in front.
  package init(parsing text: String, of job: JobID, field: String = "") throws(Refusal) {
    guard !Self.isObject(text) else {
      try self.init(object: text, field: field)
      return
    }
    let utf8 = text.utf8
    guard let colon = utf8.firstIndex(of: UInt8(ascii: ":")) else {
      try self.init(set: job.text, path: text, field: field)
      return
    }
    let set = colon == utf8.startIndex ? job.text : String(text[..<colon])
    var path = text[utf8.index(after: colon)...]
    // A directory of a share can end with a slash.
    if colon != utf8.startIndex, path.utf8.count > 1, path.last == "/" { path.removeLast() }
    // An upload can be followed by the digest of its files.
    try self.init(
      set: set,
      path: String(Self.isUploadSet(set) ? path.prefix { $0 != "#" } : path),
      field: field
    )
  }

  /// The set of an input. The text may still contain placeholders.
  package static func set(of text: String, in job: JobID) -> String {
    if isObject(text) { return set(ofObject: text) }
    guard let colon = text.utf8.firstIndex(of: UInt8(ascii: ":")), colon != text.utf8.startIndex else {
      return job.text
    }
    return String(text[..<colon])
  }

  /// Parses the format of `description`.
  package init(parsing text: String) throws(Refusal) {
    guard text.utf8.contains(UInt8(ascii: ":")), text.utf8.first != UInt8(ascii: ":") else {
      throw Refusal(
        .invalid,
        "invalid data name \(text.quoted)",
        hint: "use SET:PATH, such as \"scenes:tile-3.dat\""
      )
    }
    if Self.isObject(text) {
      try self.init(object: text, allowsVersion: true, field: "")
    } else if text.utf8.first == UInt8(ascii: "/"),
      let slash = text.utf8.dropFirst().firstIndex(of: UInt8(ascii: "/")),
      let attempt = AttemptID(text: text[..<slash].dropFirst())
    {
      try self.init(parsing: String(text[slash...].dropFirst()), of: JobID(""))
      origin = attempt
    } else {
      try self.init(parsing: text, of: JobID(""))
    }
  }

  /// `SET:PATH`, `/ATTEMPT/SET:PATH` or a URL.
  package var description: String {
    if isObject { return "\(set)/\(key)" }
    return origin == .none ? "\(set):\(path)" : "/\(origin)/\(set):\(path)"
  }

  package static func < (a: DataName, b: DataName) -> Bool {
    (a.set, a.path, a.origin) < (b.set, b.path, b.origin)
  }

  /// Checks the name of a set by the rule for job IDs.
  package static func validate(set: String, field: String) throws(Refusal) {
    do throws(Refusal) { try JobID(set).validateReference(field: field) } catch {
      throw Refusal(
        .invalid,
        field: field,
        "invalid data set \(set.quoted)",
        hint: "use a job ID or up to \(Limits.jobIDBytes) letters, digits, '-', '_' or '.'; if a path "
          + "contains a colon, put ':' in front of it"
      )
    }
  }

  /// Rejects paths that are invalid or lead out of their directory.
  package static func validate(path: String, field: String) throws(Refusal) {
    let validForm = "use a relative path inside the directory, such as \"scenes/tile-3.dat\""
    if path.isEmpty || path.utf8.count > Limits.pathBytes {
      throw Refusal(
        .invalid,
        field: field,
        "data name \(path.quoted) has \(path.utf8.count) bytes, but must have 1 to \(Limits.pathBytes)",
        hint: validForm
      )
    }
    if path.utf8.contains(where: { $0 < 0x20 || $0 == 0x7f }) {
      throw Refusal(
        .invalid,
        field: field,
        "data name \(path.quoted) contains a control character",
        hint: validForm
      )
    }
    for part in path.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false) {
      if part.isEmpty || part.elementsEqual(".".utf8) || part.elementsEqual("..".utf8) {
        throw Refusal(
          .invalid,
          field: field,
          "path \(path.quoted) doesn't name a file inside its directory",
          hint: path.hasSuffix("/")
            ? "for the files of a directory, use a pattern such as 'results/*'" : validForm
        )
      }
      if part.count > partBytes {
        throw Refusal(
          .invalid,
          field: field,
          "path \(path.quoted) has a component of \(part.count) bytes, but the limit is \(partBytes)",
          hint: "use a shorter name"
        )
      }
    }
  }
}
