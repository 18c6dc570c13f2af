import Foundation
import Testing

extension ClusterTests.ParallelTests {
  /// Runs all examples of the manual and the README.
  @Suite("Manual", .timeLimit(.minutes(5))) struct ManualTests {
    @Test(arguments: ManualPage.all.filter { !$0.has(.measuresTime) })
    func `each example of a page prints the output shown there`(page: ManualPage) async throws {
      try await page.run()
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

    @Test func `only the last of several progress lines counts`() {
      #expect(command("3/3  3 completed").expects(["1/3  2 running, 1 completed", "3/3  3 completed"]))
      #expect(!command("3/3  3 completed").expects(["3/3  3 completed", "3/3  3 failed"]))
    }
  }
}

extension ClusterTests {
  @Suite("Manual: pages that measure time", .timeLimit(.minutes(5))) struct TimedManualTests {
    @Test(arguments: ManualPage.all.filter { $0.has(.measuresTime) })
    func `each example of a page prints the output shown there`(page: ManualPage) async throws {
      try await page.run()
    }
  }
}
