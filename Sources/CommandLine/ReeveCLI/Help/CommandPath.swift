import ArgumentParser
import ReeveModel

/// A command with its parents, such as `reeve nodes drain`.
struct CommandPath {
  let command: any ParsableCommand.Type
  /// The names from the program to the command.
  let names: [String]

  /// Finds the command that the first words name.
  init(_ root: any ParsableCommand.Type, _ words: [String] = []) {
    var path = CommandPath(root, names: [root._commandName])
    for word in words {
      guard let child = path.children.first(where: { $0.names.last == word }) else { break }
      path = child
    }
    self = path
  }

  private init(_ command: any ParsableCommand.Type, names: [String]) {
    self.command = command
    self.names = names
  }

  var name: String { names.joined(separator: " ") }
  var isRoot: Bool { names.count == 1 }
  var isShown: Bool { command.configuration.shouldDisplay }
  var hasTaskOptions: Bool { command == Run.self || command == Submit.self || command == SetSchedule.self }

  var children: [CommandPath] {
    command.configuration.subcommands.map { CommandPath($0, names: names + [$0._commandName]) }
  }

  /// This command and all shown commands below it.
  var tree: [CommandPath] { [self] + children.filter(\.isShown).flatMap(\.tree) }

  /// The hint for errors that have no better one.
  var helpHint: String { "see `\(name) --help`" }

  /// Checks that the word after this command names one of its subcommands, if it has any.
  /// `words` are all words after the program's name.
  func checkSubcommand(in words: [String]) throws(UsageError) {
    guard let word = words.dropFirst(names.count - 1).first, word.first != "-", !children.isEmpty else {
      return
    }
    let commandNames = tree.dropFirst()
    let subcommandNames = children.filter(\.isShown).compactMap(\.names.last)
    var hint =
      isRoot
      ? "list all commands with `\(name) help all`" : "use one of: \(subcommandNames.joined(separator: ", "))"
    // `reeve drain` means `reeve nodes drain`.
    let deeper = commandNames.filter { $0.names.last == word }
    if deeper.count == 1 {
      hint = "did you mean `\(deeper[0].name)`?"
    } else if let other = ForeignWords.hint(forCommand: (names.dropFirst() + [word]).joined(separator: " ")) {
      hint = other
    } else if let suggestion = likelyWord(for: word, among: subcommandNames) {
      hint = "did you mean `\(name) \(suggestion)`?"
    }
    throw UsageError("unknown command \(word.quoted)" + (isRoot ? "" : " for `\(name)`"), hint: hint)
  }
}

/// Finds the word that the user probably meant: the shortest one that starts with `word`, or else the nearest.
func likelyWord(for word: String, among candidates: [String]) -> String? {
  let completions = word.count < 2 ? [] : candidates.filter { $0.hasPrefix(word) }
  return completions.min { $0.count < $1.count } ?? nearest(to: word, among: candidates)
}
