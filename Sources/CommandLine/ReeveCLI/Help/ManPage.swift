import ArgumentParser
import ReeveClient
import ReeveModel
import ReeveOutput
import ReeveRuntime

/// Writes the man pages. `Scripts/package` runs this command.
struct WriteManPages: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "man-pages",
    abstract: "Write a man page for each command",
    shouldDisplay: false
  )

  @Argument(help: "Directory for the pages, such as share/man/man1") var directory: String

  func run() throws {
    try makeDirectory(directory)
    // Packages set the variable, so that equal sources give equal pages.
    let seconds = ClusterAddress.variable("SOURCE_DATE_EPOCH").flatMap { UInt32($0) }
    let time = seconds.map { WallTime(microseconds: Int64($0) * 1_000_000) } ?? BootClock().now().wall
    for path in CommandPath(Reeve.self).tree {
      let text = ManPage(page: CommandPage(path), date: String(Timestamp.text(time).prefix(10))).text
      try writeWhole(text, to: "\(directory)/\(ManPage.name(path.names)).1", mode: 0o644)
    }
  }
}

/// Lays out the help of a command with the macros of man(7).
private struct ManPage {
  let page: CommandPage
  let date: String

  static func name(_ names: [String]) -> String { names.joined(separator: "-") }

  var text: String {
    let name = Self.name(page.path.names)
    var lines = [
      ".TH \(escaped(name.uppercased())) 1 \(date) \"Reeve \(Reeve.configuration.version)\" \"Reeve Manual\"",
      // Options must not be divided at the end of a line.
      ".nh", ".ad l",
      ".SH NAME", "\(escaped(name)) \\- \(escaped(page.summary))",
      ".SH SYNOPSIS",
    ]
    lines += page.usage.flatMap { [escaped($0), ".br"] }.dropLast()
    lines += section("EXAMPLES", verbatim(page.examples.dropFirst().map { String($0.dropFirst(2)) }))
    lines += section("DESCRIPTION", page.paragraphs.flatMap { [".PP"] + paragraph($0) }.dropFirst())
    lines += section("COMMANDS", groups(page.commands)) + section("OPTIONS", groups(page.groups))
    for topic in page.path.isRoot ? HelpTopic.all : [] {
      let items = topic.items.flatMap { item(CommandPage.Item(label: $0.label, summary: $0.meaning)) }
      let note = topic.note.split(separator: "\n").map { escaped(String($0)) }
      lines += section(topic.name.uppercased().replacing("-", with: " "), items + [".PP"] + note)
    }
    return (lines + section("SEE ALSO", relatedPages)).joined(separator: "\n") + "\n"
  }

  /// The pages of the parents and of the subcommands.
  private var relatedPages: [String] {
    let names = page.path.names
    let relatedPaths =
      (1..<names.count).map { Array(names[..<$0]) } + page.path.children.filter(\.isShown).map(\.names)
    return relatedPaths.enumerated().map {
      ".BR \(escaped(Self.name($1))) (1)\($0 < relatedPaths.count - 1 ? "," : "")"
    }
      + [".PP", "The manual is in share/doc/reeve/manual of the installed package."]
  }

  private func section(_ title: String, _ lines: some Collection<String>) -> [String] {
    lines.isEmpty ? [] : [".SH \(title)"] + lines
  }

  private func groups(_ groups: [CommandPage.ItemGroup]) -> [String] {
    groups.flatMap { (groups.count > 1 ? [".SS \($0.title)"] : []) + $0.items.flatMap(item) }
  }

  private func item(_ item: CommandPage.Item) -> [String] {
    [".TP", "\\fB\(escaped(item.label))\\fR", escaped(item.summary)]
      + (item.details.isEmpty ? [] : [".br", escaped(item.details)])
  }

  private func paragraph(_ lines: [String]) -> [String] {
    lines.contains { $0.first == " " } ? verbatim(lines) : lines.map(escaped)
  }

  private func verbatim(_ lines: [String]) -> [String] {
    lines.isEmpty ? [] : [".nf"] + lines.map(escaped) + [".fi"]
  }

  /// Protects a line of text from roff. Text in backticks becomes bold.
  private func escaped(_ text: String) -> String {
    var result = text.first == "." ? "\\&" : ""
    var isBold = false
    for scalar in text.unicodeScalars {
      switch scalar {
      case "\\": result += "\\e"
      case "-": result += "\\-"
      case "'": result += "\\(aq"
      case "~": result += "\\(ti"
      case "`":
        isBold.toggle()
        result += isBold ? "\\fB" : "\\fR"
      case _ where scalar.isASCII: result.unicodeScalars.append(scalar)
      default:
        let digits = String(scalar.value, radix: 16, uppercase: true)
        result += "\\[u\(String(repeating: "0", count: max(0, 4 - digits.count)))\(digits)]"
      }
    }
    return result
  }
}
