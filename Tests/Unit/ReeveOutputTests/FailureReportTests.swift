import ReeveAPI
import ReeveMaster
import ReeveModel
import ReeveOutput
import ReeveTestSupport
import Testing

@Suite("Failure report") struct FailureReportTests {
  private func task(
    _ name: String,
    _ reason: FailureReason = .exitCode,
    stderr: String = "",
    stdout: String = "",
    message: String = ""
  ) -> Reeve_Api_V1_Task {
    var task = TaskView(number: TaskNumber(1), name: name, job: JobID("j"), state: .failed)
    task.reason = reason
    task.status = 5
    task.attempts = reason == .dependencyFailed ? 0 : 1
    let end = TaskEnd.Detail(message: message, stdoutTail: Array(stdout.utf8), stderrTail: Array(stderr.utf8))
    task.details = TaskView.Details(command: ["x"], environment: [], after: [], end: end)
    task.started = WallTime(microseconds: 1)
    return .init(task)
  }

  @Test func `a failed task is named with its last line of errors`() {
    #expect(FailureReport([]).lines == [])
    #expect(
      FailureReport([task("sh.7", stderr: "loading\nno such sample\n")]).lines == [
        "reeve: j/sh.7 failed (exit code 5): no such sample",
        "hint: see more with `reeve logs --stderr j/sh.7`",
      ]
    )
    let quiet = [task("a", stdout: "x"), task("b", stderr: "y")]
    #expect(
      FailureReport(quiet, longer: JobID("j")).lines == [
        "reeve: j/a failed (exit code 5)", "reeve: j/b failed (exit code 5): y",
        "hint: see more with `reeve logs j/a`, list all with `reeve ps j --state failed`",
      ]
    )
  }

  @Test func `a reason in Reeve's words comes before the output`() {
    let full = task("a", .outOfMemory, stderr: "loading", message: "It was killed.")
    #expect(FailureReport([full]).lines[0] == "reeve: j/a failed (out of memory): It was killed.")
    let saved = task("a", stderr: "no data", message: "Its state is saved.")
    #expect(FailureReport([saved]).lines[0] == "reeve: j/a failed (exit code 5): no data")
    let skipped = task("a", .dependencyFailed, message: "not run: prepare failed (exit code 3)")
    #expect(
      FailureReport([skipped]).lines == [
        "reeve: j/a not run: prepare failed (exit code 3)", "hint: see more with `reeve show j/a`",
      ]
    )
  }

  @Test(
    arguments: [
      ("", ""), ("\n \n", ""), ("a\n\nb \t c\n\n", "b c"), ("10%\r 50%\r\n", "50%"),
      ("\u{1b}[1;31mError:\u{1b}[0m bad\u{7}", "Error: bad"), ("\u{1b}]x", "x"), ("cut \u{1b}[", "cut"),
    ]
  )
  func `the last line is shown without characters that control the terminal`(output: String, line: String) {
    #expect(TailText.lastLine(of: Array(output.utf8)) == line)
  }

  @Test func `a long last line is cut, and invalid bytes are replaced`() {
    #expect(TailText.lastLine(of: Array(repeating: 0x61, count: 4_096)).count == 201)
    #expect(TailText.lastLine(of: [0xff, 0x61]) == "\u{fffd}a")
  }
}
