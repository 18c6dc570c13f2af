import Foundation
import Testing

extension ClusterTests.ParallelTests {
  /// Runs all examples of the manual and the README.
  @Suite("Manual", .timeLimit(.minutes(5))) struct ManualTests {
    @Test(arguments: ManualPage.all.filter { !$0.has(.frameworks) })
    func `each example of a page prints the output shown there`(page: ManualPage) async throws {
      try await page.run()
    }
  }

  @Suite("Notation of examples") struct ManualNotationTests {
    private func command(_ expected: String...) -> Manual.Command {
      Manual.Command(line: 1, text: "true", expected: expected)
    }

    @Test func `commands and their output are separated`() throws {
      let page = "Words.\n\n```sh\n$ echo a\na\n$ true\n```\n\n    $ no block\n\n```text\n$ no session\n```\n"
      let commands = try Manual(page).commands
      #expect(commands.map(\.text) == ["echo a", "true"])
      #expect(commands.map(\.expected) == [["a"], []])
      #expect(commands.map(\.line) == [4, 6])
    }

    @Test func `a block with a title is written to that file, between the commands around it`() throws {
      let file = "Save `a.py`:\n\n```python title=\"a.py\"\n$ no command\n\n```\n"
      let commands = try Manual("```sh\n$ cd b\n```\n\(file)```sh\n$ true\n```\n").commands
      let write = "cat >a.py <<'END_OF_FILE'\n$ no command\n\nEND_OF_FILE"
      #expect(commands.map(\.text) == ["cd b", write, "true"])
      #expect(commands.map(\.line) == [2, 6, 11])
    }

    @Test(arguments: [
      "no block\n", "```sh\nno command\n```\n", "```sh\n$ not closed\n", "```sh\n$ cat <<'END'\nEND\n```\n",
      "`a.py` is named too early.\n\nSave this:\n\n```python title=\"a.py\"\npass\n```\n",
    ])
    func `a page that breaks the notation is rejected`(page: String) {
      #expect(throws: TestFailure.self) { try Manual(page) }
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

    @Test func `only the last of several progress lines counts`() {
      #expect(command("3/3  3 completed").expects(["1/3  2 running, 1 completed", "3/3  3 completed"]))
      #expect(!command("3/3  3 completed").expects(["3/3  3 completed", "3/3  3 failed"]))
    }
  }
}

extension ClusterTests {
  @Suite("Manual: pages about other systems", .timeLimit(.minutes(10))) struct FrameworkManualTests {
    @Test(arguments: ManualPage.all.filter { $0.has(.frameworks) })
    func `each example of a page prints the output shown there`(page: ManualPage) async throws {
      try await page.run()
    }
  }
}
