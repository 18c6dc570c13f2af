import ReeveAPI
import ReeveMaster
import ReeveModel
import ReeveOutput
import ReeveTestSupport
import Testing

@Suite("Notices of run") struct RunNoticeTests {
  private func task(
    _ program: String,
    _ reason: FailureReason,
    status: Int32,
    _ message: String
  ) -> TaskView {
    var task = TaskView(number: TaskNumber(1), name: "t", job: JobID("3"), state: .failed)
    task.reason = reason
    task.status = status
    task.attempts = 1
    let end = TaskEnd.Detail(message: message)
    task.details = TaskView.Details(command: [program], environment: [], after: [], end: end)
    task.started = WallTime(microseconds: 1)
    return task
  }

  @Test func `a program that can't be started is named, with the next step`() {
    let message = "The program couldn't be started: No such file or directory."
    let named = "couldn't be started: No such file or directory."
    let missing = task("calc.py", .couldNotStart, status: 127, message)
    let start = "job 3: could-not-start: The program \"calc.py\" \(named)"
    #expect(RunNotice.end(of: .init(missing)) == start)
    #expect(RunNotice.end(of: .init(missing), file: .executable)?.hasSuffix("use ./calc.py") == true)
    #expect(
      RunNotice.end(of: .init(missing), file: .notExecutable)?.hasSuffix("+x calc.py`, and then ./calc.py")
        == true
    )
    let denied = task("./calc.py", .couldNotStart, status: 126, message)
    #expect(RunNotice.end(of: .init(denied), file: .notExecutable)?.hasSuffix("`chmod +x ./calc.py`") == true)
    #expect(RunNotice.end(of: .init(denied), file: .executable)?.hasSuffix(named) == true)
  }

  @Test func `other reasons have their own message`() {
    let killed = task("x", .outOfMemory, status: -9, "It was killed.")
    #expect(RunNotice.end(of: .init(killed), file: .executable) == "job 3: out-of-memory: It was killed.")
    #expect(RunNotice.end(of: .init(task("x", .signal, status: -9, ""))) == "job 3: signal")
  }

  @Test func `only a task that hasn't started is queued`() {
    var task = TaskView(number: TaskNumber(1), name: "t", job: JobID("3"), state: .queued)
    #expect(RunNotice.queue(.init(task)) == "job 3 is queued\nhint: see why with `reeve explain 3`")
    task.state = .running
    task.attempts = 1
    #expect(RunNotice.queue(.init(task)) == nil)
  }
}
