import ReeveModel

/// An option of a `#SBATCH` line.
struct SlurmArgument {
  var option: SlurmOption
  /// The option as it was written, for messages, such as `--mem` or `-c`.
  var spelling: String
  var value: String
  var line: Int

  func refusal(_ message: String, hint: String = "") -> Refusal {
    Self.refusal(line, "\(spelling): \(message)", hint: hint)
  }

  static func refusal(_ line: Int, _ message: String, _ code: Refusal.Code = .invalid, hint: String = "")
    -> Refusal
  {
    Refusal(code, "line \(line): #SBATCH \(message)", hint: hint)
  }

  /// Parses the options of a line.
  static func all(in words: [String], line: Int) throws(Refusal) -> [SlurmArgument] {
    var parsedOptions: [SlurmArgument] = []
    var remainingWords = words[...]
    while let word = remainingWords.popFirst() {
      let (option, spelling, attached) = try parse(word, line)
      var value = attached
      switch option.arity {
      case .none where value != nil:
        throw refusal(line, "\(spelling) takes no value", hint: "remove the value")
      case .one where value == nil: value = remainingWords.popFirst()
      default: break
      }
      guard value != nil || option.arity != .one || option.reasonToIgnore != nil else {
        throw refusal(line, "\(spelling) needs a value", hint: "add a value")
      }
      parsedOptions.append(SlurmArgument(option: option, spelling: spelling, value: value ?? "", line: line))
    }
    return parsedOptions
  }

  private static func parse(
    _ word: String,
    _ line: Int
  ) throws(Refusal) -> (SlurmOption, shown: String, value: String?) {
    if word.hasPrefix("--") {
      let parts = word.dropFirst(2).split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      let name = parts.first.map(String.init) ?? ""
      guard let option = SlurmOption(name: name) else {
        throw unknown("--\(name)", suggestion(for: name, among: SlurmOption.allCases.map(\.rawValue)), line)
      }
      return (option, "--\(name)", parts.count == 2 ? String(parts[1]) : nil)
    }
    if word == "hetjob" || word == "packjob" {
      throw refusal(
        line,
        "\(word): heterogeneous jobs aren't supported",
        hint: "submit one script for each part"
      )
    }
    guard word.first == "-", let letter = word.dropFirst().first else {
      throw refusal(line, "\(word.quoted) isn't an option", .unknownKey)
    }
    guard let option = SlurmOption(short: letter) else { throw unknown("-\(letter)", nil, line) }
    return (option, "-\(letter)", word.count > 2 ? String(word.dropFirst(2)) : nil)
  }

  private static func unknown(_ spelling: String, _ hint: String?, _ line: Int) -> Refusal {
    refusal(
      line,
      "\(spelling) isn't supported",
      .unknownKey,
      hint: hint ?? "remove it if the script works without it"
    )
  }
}
