extension TaskTemplate {
  /// A placeholder, because the job's ID isn't needed to check the names.
  private static let anyJob = JobID("job")

  func validateInputs(field: String) throws(Refusal) {
    try refuseMany(inputs, field: field)
    guard inputs.count(where: { PathPattern.text(ofInput: $0) != nil }) <= Limits.inputPatterns else {
      throw Refusal(.tooLarge, field: field, "too many patterns", hint: "use at most \(Limits.inputPatterns)")
    }
    var paths: [String: String] = [:]
    for text in inputs {
      let name = try DataName(parsing: text, of: Self.anyJob, field: field)
      if text.utf8.contains(UInt8(ascii: "*")), PathPattern.ownPath(of: text) == nil, !name.mayBeShared {
        throw Refusal(
          .invalid,
          field: field,
          "the input \(text.quoted) is a pattern, but patterns only select outputs of the same job and shared files",
          hint: name.isObject ? "name each object, or a prefix that ends with /" : "name each file"
        )
      }
      // Equal patterns can select different files in different shares.
      let path = PathPattern.hasWildcard(name.path) ? name.description : name.path
      if !name.isPrefix, let other = paths.updateValue(text, forKey: path) {
        throw Refusal(
          .duplicate,
          field: field,
          "the inputs \(other.quoted) and \(text.quoted) would both be \(name.path.quoted) in the "
            + "task's sandbox",
          hint: "remove one of them"
        )
      }
      if name.path == Self.messagesFile {
        throw Refusal(
          .invalid,
          field: field,
          "the name \(text.quoted) is reserved for the file with the framework's messages",
          hint: "choose another name"
        )
      }
    }
  }

  static let messagesFile = ".messages"

  func validateOutputs(field: String) throws(Refusal) {
    try refuseMany(outputs, field: field)
    var seenPaths: Set<String> = []
    for text in outputs {
      let name = try DataName(parsing: text, of: Self.anyJob, field: field)
      guard !name.isObject else {
        throw Refusal(
          .invalid,
          field: field,
          "the output \(text.quoted) is an S3 URL, but outputs are paths in the sandbox",
          hint: "name the file, and start the cluster with --storage to keep it in S3"
        )
      }
      guard text.utf8.firstIndex(of: UInt8(ascii: ":")) ?? text.utf8.startIndex == text.utf8.startIndex else {
        throw Refusal(
          .invalid,
          field: field,
          "the output \(text.quoted) names the data set \(name.set.quoted), but outputs always "
            + "belong to the task's job",
          hint: "leave the set out; if the path contains a colon, put ':' in front of it"
        )
      }
      if !seenPaths.insert(name.path).inserted {
        throw Refusal(.duplicate, field: field, "duplicate output \(text.quoted)", hint: "remove one of them")
      }
    }
  }

  private func refuseMany(_ names: [String], field: String) throws(Refusal) {
    if names.count > Limits.dataNames {
      throw Refusal(
        .tooLarge,
        field: field,
        "too many names (\(names.count))",
        hint: "use at most \(Limits.dataNames)"
      )
    }
  }
}
