import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Words about failures") struct FailureWordsTests {
  private func task(_ reason: FailureReason, status: Int32, _ command: String...) -> TaskView {
    var view = TaskView(number: TaskNumber(1), name: "t", job: JobID("j"), state: reason.outcome)
    view.reason = reason
    view.status = status
    view.attempts = 1
    view.details = TaskView.Details(command: command, environment: [], after: [], end: nil)
    return view
  }

  @Test(
    arguments: [
      (.exitCode, 3, "failed (exit code 3)"), (.signal, -9, "failed (signal 9)"),
      (.outOfMemory, -9, "failed (out of memory)"), (.cancelled, 0, "was cancelled"),
      (.notNeeded, 0, "wasn't needed"), (.none, 0, "completed"),
    ] as [(FailureReason, Int32, String)]
  )
  func `an outcome names the reason and its number`(reason: FailureReason, status: Int32, text: String) {
    #expect(task(reason, status: status).outcome == text)
  }

  @Test func `a shell command in one word gets the hint to use sh -c`() {
    let hint = task(.couldNotStart, status: 127, "echo it's me").shellHint
    #expect(hint?.hasSuffix(#"use: sh -c 'echo it'\''s me'"#) == true)
    #expect(task(.couldNotStart, status: 127, "ls|wc").shellHint != nil)
    #expect(task(.couldNotStart, status: 127, "a\nb").shellHint?.hasSuffix("sh -c '…'") == true)
    // A missing program, a file that isn't one, several words, and the exit code of a shell.
    #expect(task(.couldNotStart, status: 127, "sleeep").shellHint == nil)
    #expect(task(.couldNotStart, status: 126, "my file").shellHint == nil)
    #expect(task(.couldNotStart, status: 127, "my program", "x").shellHint == nil)
    #expect(task(.exitCode, status: 127, "my program").shellHint == nil)
  }
}
