import Foundation
import ReeveTestSupport
import Testing

/// Compares the help of each command with its recorded text. REEVE_RECORD=1 records it again: read the diff.
@Suite("Help") struct HelpTests {
  private static let folder = Repository.file("Tests/TidyTests/Help")

  @Test(arguments: DescribedCommand.all)
  func `each command prints its recorded help`(command: DescribedCommand) throws {
    let file = Self.folder.appending(path: command.fileName)
    let run = try Program.run(command.words + ["--help"])
    #expect(run.status == 0)
    if ProcessInfo.processInfo.environment["REEVE_RECORD"] == "1" {
      try run.output.write(to: file, atomically: true, encoding: .utf8)
    }
    #expect(try String(contentsOf: file, encoding: .utf8) == run.output, "REEVE_RECORD=1 records it again")
    #expect(run.output.split(separator: "\n").allSatisfy { $0.count <= 100 })
  }

  @Test func `each recorded help belongs to a command`() throws {
    let files = try FileManager.default.contentsOfDirectory(atPath: Self.folder.path)
    #expect(files.count > 60 && Set(files).subtracting(DescribedCommand.all.map(\.fileName)) == [])
  }

  @Test(arguments: DescribedCommand.all)
  func `summaries are short, imperative and without a period`(command: DescribedCommand) {
    #expect(Self.violations(in: command.abstract ?? "") == [], "\(command.abstract ?? "")")
    for argument in command.arguments ?? [] where argument.shouldDisplay && !argument.isBuiltIn {
      #expect(Self.violations(in: argument.abstract ?? "") == [], "\(argument.abstract ?? "")")
    }
  }

  @Test(arguments: [
    "", "Shows jobs", "List jobs.", "list jobs", "List" + String(repeating: " jobs", count: 14),
  ])
  func `a summary outside of the limits is noticed`(summary: String) {
    #expect(Self.violations(in: summary).count == 1)
  }

  private static func violations(in summary: String) -> [String] {
    let verbs = """
      Adds Cancels Changes Checks Creates Ends Gives Has Keeps Lets Lists Makes Measures Moves Prints Reads Removes \
      Runs Says Sends Sets Shows Starts Stops Submits Takes Tells Uses Waits Writes
      """
    let rules = [
      ("missing", summary.isEmpty), ("over 70 characters", summary.count > 70),
      ("final period", summary.hasSuffix(".")), ("lower case", summary.first?.isLowercase == true),
      ("not imperative", verbs.split(separator: " ").contains(summary.prefix { $0 != " " })),
    ]
    return rules.filter(\.1).map(\.0)
  }

  @Test func `short help has the examples and only common options`() throws {
    let short = try Program.run(["submit", "-h"]).output
    #expect(short.contains("\n\nExamples:\n") && short.contains("-c, --cpus") && !short.contains("--grace"))
    #expect(short.split(separator: "\n").count <= 40)
  }

  @Test(
    arguments: [
      ([], ["--help"]), (["help"], ["--help"]), (["help", "nodes", "drain"], ["nodes", "drain", "--help"]),
      (["store"], ["store", "--help"]), (["version"], ["--version"]),
      (["jobs", "--help"], ["ps", "--help"]),
      (["stop", "--help"], ["cancel", "--help"]), (["status", "--help"], ["ps", "--help"]),
      (["status", "x", "--help"], ["show", "--help"]),
    ] as [([String], [String])]
  )
  func `other spellings print the same`(words: [String], usual: [String]) throws {
    let run = try Program.run(words)
    #expect(run.status == 0 && !run.output.isEmpty)
    #expect(try run.output == Program.run(usual).output)
  }

  @Test func `the topic exit-codes has the codes of the manual`() throws {
    let manual = Repository.file("Sources/Manual/reference/exit-codes.md")
    let listed = try String(contentsOf: manual, encoding: .utf8).matches(of: /\n\| `?(\d+)`?\s/).map(\.1)
    let help = try Program.run(["help", "exit-codes"]).output
    #expect(listed.count >= 10 && listed.filter { !help.contains("\n  \($0) ") } == [])
  }

  @Test func `each command has a man page that groff formats without a warning`() throws {
    let pages = FileManager.default.temporaryDirectory.appending(path: "reeve-man-\(UUID().uuidString)")
    defer { try? FileManager.default.removeItem(at: pages) }
    try #require(try Program.run(["man-pages", pages.path]).status == 0)
    let names = DescribedCommand.all.map { (["reeve"] + $0.words).joined(separator: "-") + ".1" }
    #expect(Set(try FileManager.default.contentsOfDirectory(atPath: pages.path)) == Set(names))
    let run = try Program.run(
      URL(filePath: "/usr/bin/groff"),
      ["-man", "-ww", "-Tascii", "-P-cbou"] + names,
      in: pages
    )
    #expect(run.status == 0 && run.errors == "")
    for text in [
      "reeve-nodes-drain - Stop placing tasks", "-c, --cpus <n>", "-- ./part.sh %{index}", "EXIT CODES",
    ] {
      #expect(run.output.contains(text), "\(text)")
    }
  }
}

/// A command, as the argument parser describes it.
struct DescribedCommand: Decodable, Sendable, CustomTestStringConvertible {
  struct DescribedArgument: Decodable, Sendable {
    let shouldDisplay: Bool
    let valueName: String?
    let abstract: String?

    /// The parser adds these options, and the help doesn't list them.
    var isBuiltIn: Bool { ["help", "version"].contains(valueName) }
  }

  private let superCommands: [String]?
  private let commandName: String
  private let shouldDisplay: Bool
  private let subcommands: [DescribedCommand]?
  let abstract: String?
  let arguments: [DescribedArgument]?

  /// All shown commands. Empty: the program doesn't describe them, which a test notices.
  static let all: [DescribedCommand] = {
    guard let dump = try? Program.run(["--experimental-dump-help"]).output else { return [] }
    struct Description: Decodable { let command: DescribedCommand }
    return (try? JSONDecoder().decode(Description.self, from: Data(dump.utf8)))?.command.tree ?? []
  }()

  private var tree: [DescribedCommand] {
    [self] + (subcommands ?? []).filter { $0.shouldDisplay && $0.commandName != "help" }.flatMap(\.tree)
  }

  /// The words after `reeve`.
  var words: [String] { Array(((superCommands ?? []) + [commandName]).dropFirst()) }
  var fileName: String { (words.isEmpty ? "reeve" : words.joined(separator: "-")) + ".txt" }
  var testDescription: String { (["reeve"] + words).joined(separator: " ") }
}
