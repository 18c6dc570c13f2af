import Foundation
import Testing

extension ClusterTests.ParallelTests {
  /// Runs all examples of the manual and the README.
  @Suite("Manual", .timeLimit(.minutes(5))) struct ManualTests {
    private static let pages = [
      "Checkpoints", "Data", "ExitCodes", "Files", "Frameworks", "Install", "Orders", "Output", "Placement",
      "Policies", "Proxy", "Results", "Start", "StatesAndReasons", "Submit", "Upload", "Users",
      "AddMachine", "RemoteUsers", "Security",
    ]

    @Test(arguments: pages)
    func `each example of a page prints the output shown there`(page: String) async throws {
      try await ManualPage.run("\(page).md", in: ManualPage.catalog)
    }

    @Test func `each example of the README prints the output shown there`() async throws {
      try await ManualPage.run("README.md", in: ManualPage.root)
    }

    @Test func `every page is tested`() throws {
      let found = try FileManager.default.contentsOfDirectory(atPath: ManualPage.catalog.path)
      let tested = Self.pages + ClusterTests.TimedManualTests.pages
      #expect(found.filter { $0.hasSuffix(".md") }.sorted() == tested.sorted().map { "\($0).md" })
    }
  }

  @Suite("Notation of examples") struct ManualNotationTests {
    private func command(_ expected: String...) -> Manual.Command {
      Manual.Command(line: 1, text: "true", expected: expected)
    }

    @Test func `commands, their input and their output are separated`() throws {
      let page =
        "Words.\n\n```sh\n$ cat <<'END'\n$ no command\nEND\n$ no command\n$ true\n```\n\n    $ no block\n"
      let commands = try Manual(page).commands
      #expect(commands.map(\.text) == ["cat <<'END'\n$ no command\nEND", "no command", "true"])
      #expect(commands.map(\.line) == [4, 7, 8])
      #expect(throws: TestFailure.self) { try Manual("```sh\nno command\n```\n") }
      #expect(throws: TestFailure.self) { try Manual("```sh\n$ cat <<'END'\n```\n") }
      #expect(throws: TestFailure.self) { try Manual("no block\n") }
    }

    @Test func `an ellipsis matches any text, and the number of blanks doesn't matter`() {
      #expect(command("a  b", "c").expects(["a b", " c "]))
      #expect(!command("ab").expects(["a b"]))
      #expect(command("job …: … tasks").expects(["job x: 3 tasks"]))
      #expect(!command("job … tasks").expects(["job x: 3 task"]))
      #expect(command("…", "b", "…").expects(["b"]) && command("…", "b").expects(["a", "a", "b"]))
      #expect(!command("…", "b").expects(["b", "a"]))
      #expect(command().expects([]) && !command().expects([""]))
    }
  }
}

extension ClusterTests {
  @Suite("Manual: pages that measure time", .timeLimit(.minutes(5))) struct TimedManualTests {
    fileprivate static let pages = ["Monitoring", "Performance"]

    @Test(arguments: pages)
    func `each example of a page prints the output shown there`(page: String) async throws {
      try await ManualPage.run("\(page).md", in: ManualPage.catalog)
    }
  }
}

/// Runs a page of the manual, or the README, on its own cluster.
private enum ManualPage {
  static let root = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
    .deletingLastPathComponent()
  static let catalog = root.appending(path: "Sources/ReeveCLI/Documentation.docc")

  static func run(_ name: String, in folder: URL) async throws {
    let page = try Manual(String(contentsOf: folder.appending(path: name), encoding: .utf8))
    try await TemporaryCluster.run(nodes: 4, racks: 2) { cluster in
      let ended = try await cluster.shell(page.script)
      let outputs = page.outputs(in: ended.stdout)
      for (command, printed) in zip(page.commands, outputs) {
        #expect(
          command.expects(printed),
          "\(name):\(command.line): \(command.text)\n\(printed.joined(separator: "\n"))"
        )
      }
      #expect(outputs.count == page.commands.count, "the shell ended early: \(ended.stdout.suffix(1_000))")
    }
  }
}
