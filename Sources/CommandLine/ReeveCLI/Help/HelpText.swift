import ReeveRuntime
import ArgumentParser
import Glibc
import ReeveClient

/// Lays out the help of a command for a terminal.
struct HelpText {
  private let page: CommandPage
  /// Whether only examples and common options are shown, as for `-h`.
  private let isShort: Bool
  private let width: Int
  private var listsAllCommands: Bool

  /// The commands of the first help. `reeve help all` adds the others.
  private static let usualCommands: Set = [
    "run", "submit", "wait", "cancel", "retry", "ps", "show", "logs", "explain", "top", "ui", "nodes", "up",
    "down",
    "login", "slurm",
  ]
  /// Longer lines are hard to read, and shorter ones leave no room next to the labels.
  private static let lineWidthRange = 60...100
  /// A longer label gets a line of its own.
  private static let labelMax = 26
  private static let closers: [Character: Character] = ["`": "`", "(": ")", "[": "]"]

  init(_ path: CommandPath, isShort: Bool = false) {
    page = CommandPage(path)
    self.isShort = isShort
    listsAllCommands = !path.isRoot
    let columns = ClusterAddress.variable("COLUMNS").flatMap { Int($0) } ?? StandardError.width
    width = min(Self.lineWidthRange.upperBound, max(Self.lineWidthRange.lowerBound, columns))
  }

  /// The output of `reeve help WORDS`.
  /// - Throws: `UsageError` if the words name neither a command nor a topic.
  static func requestedPage(_ words: [String], root: any ParsableCommand.Type) throws(UsageError) -> String {
    if let topic = HelpTopic.all.first(where: { $0.name == words.first }) { return topic.text }
    if words == ["all"] {
      var help = HelpText(CommandPath(root))
      help.listsAllCommands = true
      return help.text
    }
    let words = CommandAliases.expanded(words)
    let path = CommandPath(root, words)
    do { try path.checkSubcommand(in: words) } catch {
      guard path.isRoot, let topic = likelyWord(for: words[0], among: HelpTopic.all.map(\.name)) else {
        throw error
      }
      throw UsageError(error.message, hint: "did you mean `reeve help \(topic)`?")
    }
    return HelpText(path).text
  }

  var text: String {
    var blocks = [[page.summary], page.examples]
    blocks.append(page.usage.enumerated().map { ($0 == 0 ? "Usage: " : "       ") + $1 })
    if !isShort { blocks += page.paragraphs.map(paragraph) }
    let commands = page.commands.map { group in
      CommandPage.ItemGroup(
        title: group.title,
        items: group.items.filter { listsAllCommands || Self.usualCommands.contains($0.label) }
      )
    }
    blocks += lines(of: commands.filter { !$0.items.isEmpty }) + lines(of: shownGroups)
    blocks.append(footer)
    return blocks.filter { !$0.isEmpty }.map { $0.joined(separator: "\n") + "\n" }.joined(separator: "\n")
  }

  private var shownGroups: [CommandPage.ItemGroup] {
    let options = page.groups.filter { $0.title != "Arguments" }.flatMap(\.items)
    guard options.contains(where: { !$0.isCommon }) else { return page.groups }
    let first =
      page.groups.filter { $0.title == "Arguments" }
      + [CommandPage.ItemGroup(title: "Common options", items: options.filter(\.isCommon))]
    let others = page.groups.map {
      CommandPage.ItemGroup(title: $0.title, items: $0.items.filter { !$0.isCommon })
    }
    return isShort ? first : first + others.filter { !$0.items.isEmpty }
  }

  private var footer: [String] {
    let name = page.path.name
    if page.path.isRoot {
      let topics =
        [("reeve help all", "All commands")]
        + HelpTopic.all.map { ("reeve help \($0.name)", $0.summary) }
      let items = ([("reeve <command> --help", "Examples and options of a command")] + topics).map {
        CommandPage.Item(label: $0, summary: $1)
      }
      return lines(of: [CommandPage.ItemGroup(title: "Learn more", items: items)])[0] + [
        "", "Manual: \(Self.manualLink)",
      ]
    }
    if !page.commands.isEmpty { return ["Run `\(name) <command> --help` for the options of a command."] }
    return isShort ? ["Run `\(name) --help` for details and all options."] : []
  }

  /// A link to the manual that was installed with this program, or else its usual location.
  private static var manualLink: String {
    let page = "share/doc/reeve/manual/index.html"
    // The program is in PREFIX/bin, or in PREFIX/lib/reeve.
    for prefix in ["..", "../.."] {
      if let path = try? wholePath(Executable.beside("\(prefix)/\(page)")) { return "file://\(path)" }
    }
    return "\(page) in each package, or `Scripts/docs` in the sources"
  }

  private func paragraph(_ lines: [String]) -> [String] {
    lines.flatMap { $0.first == " " ? [$0] : wrap($0, width: width) }
  }

  /// The lines of each group. All descriptions start in the same column.
  private func lines(of groups: [CommandPage.ItemGroup]) -> [[String]] {
    let labelWidth = groups.flatMap(\.items).map(\.label.count).filter { $0 <= Self.labelMax }.max() ?? 0
    let margin = String(repeating: " ", count: labelWidth + 4)
    return groups.map { group in
      ["\(group.title):"]
        + group.items.flatMap { item -> [String] in
          let texts = [item.summary, isShort ? "" : item.details].flatMap {
            wrap($0, width: width - margin.count)
          }
          let head = "  \(item.label)"
          guard item.label.count <= labelWidth, let first = texts.first else {
            return [head] + texts.map { margin + $0 }
          }
          return [head + margin.dropFirst(head.count) + first] + texts.dropFirst().map { margin + $0 }
        }
    }
  }

  /// Splits a text into words. A phrase of up to four words in backticks or brackets stays together.
  private static func unbreakablePhrases(in text: String) -> [String] {
    var remainingWords = text.split(separator: " ")[...]
    var phrases: [String] = []
    while let first = remainingWords.first {
      let closer = first.first.flatMap { closers[$0] }
      let isOpen = closer.map { !first.dropFirst().contains($0) } ?? false
      let end =
        isOpen ? remainingWords.dropFirst().prefix(3).firstIndex { $0.contains { $0 == closer } } : nil
      let words = remainingWords[...(end ?? remainingWords.startIndex)]
      phrases.append(words.joined(separator: " "))
      remainingWords = remainingWords.dropFirst(words.count)
    }
    return phrases
  }

  private func wrap(_ text: String, width: Int) -> [String] {
    var lines: [String] = []
    for word in Self.unbreakablePhrases(in: text) {
      if let last = lines.last, last.count + 1 + word.count <= width {
        lines[lines.count - 1] += " \(word)"
      } else {
        lines.append(word)
      }
    }
    return lines
  }
}
