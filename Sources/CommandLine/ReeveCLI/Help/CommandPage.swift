import ArgumentParser
import Foundation

/// The documentation of a command, as the parser knows it. Help and man pages are made of it.
struct CommandPage {
  /// A subcommand, an argument or an option.
  struct Item {
    /// Such as `-c, --cpus <n>`.
    var label: String
    var summary: String
    /// Empty: the summary says everything.
    var details = ""
    var isCommon = true
  }

  struct ItemGroup {
    var title: String
    var items: [Item]
  }

  let path: CommandPath
  let summary: String
  /// The lines of the examples, with their heading. Empty: there are none.
  let examples: [String]
  /// The lines of each paragraph. Lines that start with a space are laid out already.
  let paragraphs: [[String]]
  let usage: [String]
  let commands: [ItemGroup]
  /// The arguments and options.
  let groups: [ItemGroup]
  private let parameters: [ParserParameter]

  init(_ path: CommandPath) {
    let configuration = path.command.configuration
    self.path = path
    summary = configuration.abstract
    var allParagraphs = configuration.discussion.split(separator: "\n\n").map {
      $0.split(separator: "\n").map(String.init)
    }
    examples = allParagraphs.first?.first?.last == ":" ? allParagraphs.removeFirst() : []
    paragraphs = allParagraphs
    let runner = configuration.subcommands.isEmpty ? path.command : configuration.defaultSubcommand
    parameters = runner.map(ParserParameter.all) ?? []
    usage = configuration.usage?.split(separator: "\n").map(String.init) ?? [Self.usage(of: path, parameters)]
    commands = Self.commands(of: configuration)
    let arguments = parameters.filter(\.isPositional).map(\.item)
    groups =
      (arguments.isEmpty ? [] : [ItemGroup(title: "Arguments", items: arguments)])
      + OptionLayout.of(path).groups(of: parameters.filter { !$0.isPositional })
  }

  /// The long options, without dashes.
  var optionNames: [String] { parameters.compactMap(\.longName) }

  /// Whether a word such as `--state` or `-n5` names an option.
  func hasOption(_ word: String) -> Bool {
    let name = word.hasPrefix("--") ? word.prefix { $0 != "=" } : word.prefix(2)
    return parameters.contains { $0.spellings.contains(String(name)) }
  }

  /// Whether the word after this one is the value of an option.
  func needsValue(_ word: String) -> Bool {
    parameters.contains { $0.takesValue && $0.spellings.contains(word) }
  }

  /// The values that an option (`--state`) or an argument (`<shell>`) accepts. Empty: they aren't a fixed list.
  func values(of label: String) -> [String] {
    parameters.first { $0.spellings.contains(label) || $0.isPositional && $0.value == label }?.allValues ?? []
  }

  private static func usage(of path: CommandPath, _ parameters: [ParserParameter]) -> String {
    let configuration = path.command.configuration
    guard configuration.subcommands.isEmpty else {
      return "\(path.name) \(configuration.defaultSubcommand == nil ? "<command>" : "[<command>]") [options]"
    }
    let options = parameters.filter { !$0.isPositional }
    let requiredOptions = options.filter { !$0.isOptional }.map { "--\($0.longName ?? "") \($0.value)" }
    let arguments = parameters.filter(\.isPositional).map { argument in
      let text = argument.value + (argument.isRepeating ? "..." : "")
      return argument.isOptional ? "[\(text)]" : text
    }
    return ([path.name] + (options.isEmpty ? [] : ["[options]"]) + requiredOptions + arguments).joined(
      separator: " "
    )
  }

  private static func commands(of configuration: CommandConfiguration) -> [ItemGroup] {
    let groups =
      [CommandGroup(name: "Commands", subcommands: configuration.ungroupedSubcommands)]
      + configuration.groupedSubcommands
    return groups.map { group in
      let items = group.subcommands.filter { $0.configuration.shouldDisplay }.map { command in
        let mark = command == configuration.defaultSubcommand ? " (default)" : ""
        return Item(label: command._commandName, summary: command.configuration.abstract + mark)
      }
      return ItemGroup(title: group.name, items: items)
    }
    .filter { !$0.items.isEmpty }
  }
}

/// An argument or an option in the JSON with which the parser describes a command.
struct ParserParameter: Decodable {
  private struct Spelling: Decodable {
    let kind: String
    let name: String
  }

  private struct CommandDump: Decodable {
    struct DumpedCommand: Decodable { let arguments: [ParserParameter]? }
    let command: DumpedCommand
  }

  private let kind: String
  private let shouldDisplay: Bool
  private let names: [Spelling]?
  private let valueName: String?
  private let defaultValue: String?
  private let abstract: String?
  private let discussion: String?
  let isOptional: Bool
  let isRepeating: Bool
  let allValues: [String]?

  /// The shown parameters of a command, without `--help`.
  static func all(of command: any ParsableCommand.Type) -> [ParserParameter] {
    do {
      let dump = try JSONDecoder().decode(CommandDump.self, from: Data(command._dumpHelp().utf8))
      return (dump.command.arguments ?? []).filter { $0.shouldDisplay && $0.longName != "help" }
    } catch { preconditionFailure("the parser's description of \(command) has another format: \(error)") }
  }

  var isPositional: Bool { kind == "positional" }
  var takesValue: Bool { kind == "option" }
  var longName: String? { names?.first { $0.kind == "long" }?.name }
  var value: String { "<\(valueName ?? "value")>" }

  /// The names with their dashes, the short one first.
  var spellings: [String] {
    (names ?? []).map { ($0.kind == "long" ? "--" : "-") + $0.name }.sorted { $0.count < $1.count }
  }

  var item: CommandPage.Item {
    var summary = abstract ?? ""
    if kind != "flag", let defaultValue, !summary.contains("(default") {
      summary += " (default: \(defaultValue))"
    }
    let values = allValues.map { ["Values: \($0.joined(separator: ", "))."] } ?? []
    let label = spellings.joined(separator: ", ") + (takesValue ? " \(value)" : "")
    return CommandPage.Item(
      label: isPositional ? value : label,
      summary: summary,
      details: (values + (discussion.map { [$0] } ?? [])).joined(separator: " ")
    )
  }
}
