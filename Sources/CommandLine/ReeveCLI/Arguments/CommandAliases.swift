/// Other spellings of commands. The help doesn't list them.
enum CommandAliases {
  /// Returns the words as the parser expects them.
  static func expanded(_ words: [String]) -> [String] {
    guard let first = words.first else { return words }
    let remainingWords = words.dropFirst()
    switch first {
    case "jobs", "list": return ["ps"] + remainingWords
    case "queue": return ["ps", "--queue"] + remainingWords
    case "kill", "stop": return ["cancel"] + remainingWords
    case "status", "info", "describe": return [namesJob(remainingWords) ? "show" : "ps"] + remainingWords
    case "secrets", "tokens": return [String(first.dropLast())] + remainingWords
    case "run": return expandedRun(words)
    case "submit": return withFileOption(words)
    case "priority": return Priority.withNegativeAsOption(words)
    case "--cluster" where words.count > 2: return moving(words[..<2], into: Array(words[2...]))
    case _ where first.utf8.starts(with: "--cluster=".utf8) && words.count > 1:
      return moving(words[..<1], into: Array(remainingWords))
    default: return words
    }
  }

  /// Adds a missing `--`, and lets `reeve submit` run a job file.
  private static func expandedRun(_ words: [String]) -> [String] {
    if words.prefix(while: { $0 != "--" }).contains(where: ["-f", "--file"].contains),
      firstOperand(in: words, as: "submit") == nil
    {
      return ["submit", "--wait"] + words.dropFirst()
    }
    guard let start = firstOperand(in: words, as: "run") else { return words }
    if isJobFile(words[start]) { return withFileOption(["submit", "--wait"] + words.dropFirst()) }
    return words[..<start] + ["--"] + ForeignWords.startable(Array(words[start...]))
  }

  /// Adds `-f` before the name of a job file.
  private static func withFileOption(_ words: [String]) -> [String] {
    guard words.contains(where: isJobFile), let start = firstOperand(in: words, as: "submit"),
      isJobFile(words[start])
    else { return words }
    return words[..<start] + ["-f"] + words[start...]
  }

  private static func isJobFile(_ word: String) -> Bool {
    [".yaml", ".yml", ".json"].contains(where: word.hasSuffix)
  }

  /// The position of the first word after the options. `nil`: there is none, or it is uncertain, or `--` is in place.
  private static func firstOperand(in words: [String], as commandName: String) -> Int? {
    if words.count > 1, words[1].first != "-" { return 1 }
    // The page takes milliseconds, which correct calls shouldn't spend.
    guard !words.contains("--") else { return nil }
    let page = CommandPage(CommandPath(Reeve.self, [commandName]))
    var index = 1
    while index < words.count, words[index].first == "-" {
      // The value of `--upload` is optional.
      guard page.hasOption(words[index]), words[index] != "--upload" else { return nil }
      index += page.needsValue(words[index]) ? 2 : 1
    }
    return index < words.count ? index : nil
  }

  /// Whether a word is neither an option nor the value of one.
  private static func namesJob(_ words: ArraySlice<String>) -> Bool {
    let predecessors = zip([""] + words, words).filter { $0.1.first != "-" }.map { $0.0 }
    // The page takes milliseconds, so it is read only for words after options.
    guard predecessors.allSatisfy({ $0.first == "-" }) else { return true }
    guard !predecessors.isEmpty else { return false }
    let page = CommandPage(CommandPath(Reeve.self, ["ps"]))
    return !predecessors.allSatisfy(page.needsValue)
  }

  /// Puts an option that came before the command after the command's name.
  private static func moving(_ option: ArraySlice<String>, into words: [String]) -> [String] {
    var words = expanded(words)
    words.insert(contentsOf: option, at: max(1, CommandPath(Reeve.self, words).names.count - 1))
    return words
  }
}
