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
    case "priority": return Priority.withNegativeAsOption(words)
    case "--cluster" where words.count > 2: return moving(words[..<2], into: Array(words[2...]))
    case _ where first.utf8.starts(with: "--cluster=".utf8) && words.count > 1:
      return moving(words[..<1], into: Array(remainingWords))
    default: return words
    }
  }

  /// Whether a word is neither an option nor the value of one.
  private static func namesJob(_ words: ArraySlice<String>) -> Bool {
    let optionsWithValue = [
      "--cluster", "--connect-timeout", "--limit", "--node", "--output", "--state", "--user", "-o", "-u",
    ]
    return zip([""] + words, words).contains { $1.first != "-" && !optionsWithValue.contains($0) }
  }

  /// Puts an option that came before the command after the command's name.
  private static func moving(_ option: ArraySlice<String>, into words: [String]) -> [String] {
    var words = expanded(words)
    words.insert(contentsOf: option, at: max(1, CommandPath(Reeve.self, words).names.count - 1))
    return words
  }
}
