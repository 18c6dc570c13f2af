extension JobID {
  /// Rejects invalid job IDs. See `JobID`.
  ///
  /// `.` and `..` are invalid because the ID is used as a directory name.
  package func validate(field: String = "id") throws(Refusal) {
    let isAllowed = text.utf8.allSatisfy { byte in
      switch byte {
      case 0x30...0x39, 0x41...0x5a, 0x61...0x7a, UInt8(ascii: "-"), UInt8(ascii: "_"), UInt8(ascii: "."):
        true
      default: false
      }
    }
    // The command line uses `last` for the user's newest job, so a job with this ID couldn't be named.
    guard text != "last" else {
      throw Refusal(
        .invalid,
        field: field,
        "the job ID \"last\" is reserved for your newest job",
        hint: "choose another ID"
      )
    }
    if isAllowed, (1...Limits.jobIDBytes).contains(text.utf8.count), text != ".", text != ".." { return }
    throw Refusal(
      .invalid,
      field: field,
      "invalid job ID \(text.quoted)",
      hint: "use 1 to \(Limits.jobIDBytes) letters (a–z), digits, '-', '_' or '.', such as \"nightly-2\""
    )
  }

  /// Whether the ID is a number, as the master gives to jobs without a chosen ID.
  package var isNumber: Bool { !text.isEmpty && text.utf8.allSatisfy { (0x30...0x39).contains($0) } }

  /// Rejects IDs that a new job can't have, because they stand for a job's number or its tasks.
  package func validateChoice(field: String = "id") throws(Refusal) {
    // Otherwise the outputs of a job could replace the uploaded files of another user.
    if DataName.isUploadSet(text) {
      throw Refusal(
        .invalid,
        field: field,
        "the job ID \(text.quoted) is reserved for uploaded files",
        hint: "choose another ID"
      )
    }
    if isFileID {
      throw Refusal(
        .invalid,
        field: field,
        "the job ID \(text.quoted) is reserved for the files of jobs, because it ends with \"--\" and a number",
        hint: "write only one '-' before the number"
      )
    }
    // Parsing the indices is slow, and most IDs begin with a letter.
    guard let first = text.utf8.first, (0x30...0x39).contains(first) else { return }
    if isNumber {
      throw Refusal(
        .invalid,
        field: field,
        "the job ID \(text.quoted) is reserved, because jobs without an ID get numbers",
        hint: "add a letter, such as \"job-\(text)\""
      )
    }
    // An ID such as `20260105_1200` is too common to reserve it for Slurm's `12_3`.
    if text.contains("."), let indexed = TaskSelector.indexed(text), JobID(indexed.name).isNumber {
      throw Refusal(
        .invalid,
        field: field,
        "the job ID \(text.quoted) is reserved, because it names a task of job \(indexed.name)",
        hint: "add a letter, such as \"v\(text)\""
      )
    }
  }
}

/// Checks names of tasks: 1 to 256 bytes of printable characters of any script, except `/`.
///
/// The slash separates job and task (`nightly/join`). Names occur in paths and in terminal output, so spaces,
/// control and invisible characters, `.` and `..` are invalid. IDs of WfCommons and Nextflow are valid as
/// they are, or percent-encoded.
package enum TaskName {
  /// Whether `bytes[range]` is a valid name. Only names with other characters than ASCII need a `String`.
  package static func isValid(_ bytes: UnsafeBufferPointer<UInt8>, _ range: Range<Int>) -> Bool {
    guard (1...Limits.nameBytes).contains(range.count) else { return false }
    var dots = 0
    for i in range {
      let byte = bytes[i]
      guard byte > 0x20 && byte < 0x7f && byte != UInt8(ascii: "/") else {
        return byte >= 0x80 && isPrintable(bytes, range)
      }
      if byte == UInt8(ascii: ".") { dots += 1 }
    }
    return dots != range.count || dots > 2
  }

  package static func isValid(_ text: String) -> Bool {
    let bytes = Array(text.utf8)
    return bytes.withUnsafeBufferPointer { isValid($0, bytes.indices) }
  }

  /// Checks names with other characters than ASCII. This is slow.
  private static func isPrintable(_ bytes: UnsafeBufferPointer<UInt8>, _ range: Range<Int>) -> Bool {
    guard let text = String(validating: bytes[range], as: UTF8.self) else { return false }
    return text.unicodeScalars.allSatisfy { $0.isPrintable && $0 != "/" }
  }

  /// Checks the name of a rack, a node or another object by the same rule.
  /// - Throws: a refusal that calls the object `noun`, such as "rack".
  package static func validate(_ text: String, of noun: String, field: String) throws(Refusal) {
    if !isValid(text) { throw refusal(text, of: noun, field: field) }
  }

  static func refusal(_ text: String, of noun: String = "task", field: String) -> Refusal {
    let validForm =
      "use 1 to \(Limits.nameBytes) bytes of printable characters without spaces and '/', such as "
      + "\"tile-3\""
    if text.utf8.count > Limits.nameBytes {
      return Refusal(
        .invalid,
        field: field,
        "\(noun) name \(text.quoted) is too long (\(text.utf8.count) bytes)",
        hint: validForm
      )
    }
    return Refusal(.invalid, field: field, "invalid \(noun) name \(text.quoted)", hint: validForm)
  }
}
