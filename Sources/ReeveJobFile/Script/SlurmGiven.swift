import ReeveModel

/// An option of a `#SBATCH` line.
struct SlurmGiven {
  var option: SlurmOption
  /// The option as it was written, for messages, such as `--mem` or `-c`.
  var shown: String
  var value: String
  var line: Int

  func refusal(_ message: String) -> Refusal { Self.refusal(line, "\(shown): \(message)") }

  static func refusal(_ line: Int, _ message: String, _ code: Refusal.Code = .invalid) -> Refusal {
    Refusal(code, "line \(line): #SBATCH \(message)")
  }

  /// Parses the options of a line.
  static func all(in words: [String], line: Int) throws(Refusal) -> [SlurmGiven] {
    var found: [SlurmGiven] = []
    var rest = words[...]
    while let word = rest.popFirst() {
      let (option, shown, attached) = try parse(word, line)
      var value = attached
      switch option.arity {
      case .none where value != nil: throw refusal(line, "\(shown) takes no value.")
      case .one where value == nil: value = rest.popFirst()
      default: break
      }
      guard value != nil || option.arity != .one || option.reasonToIgnore != nil else {
        throw refusal(line, "\(shown) wants a value.")
      }
      found.append(SlurmGiven(option: option, shown: shown, value: value ?? "", line: line))
    }
    return found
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
      throw refusal(line, "\(word): Reeve can't start several jobs together. Submit a script for each.")
    }
    guard word.first == "-", let letter = word.dropFirst().first else {
      throw refusal(line, "\(word.quoted) is no option.", .unknownKey)
    }
    guard let option = SlurmOption(short: letter) else { throw unknown("-\(letter)", "", line) }
    return (option, "-\(letter)", word.count > 2 ? String(word.dropFirst(2)) : nil)
  }

  private static func unknown(_ shown: String, _ hint: String, _ line: Int) -> Refusal {
    let help = hint.isEmpty ? " Remove it if the script can do without." : hint
    return refusal(line, "\(shown) is not among the options of Slurm that Reeve reads.\(help)", .unknownKey)
  }
}
