import ReeveAPI
import ReeveMaster
import ReeveModel
import ReeveOutput
import ReeveTestSupport
import Testing

@Suite("Values and queue positions for people") struct ValueColumnTests {
  private let task = TaskView(number: TaskNumber(1), name: "t", job: JobID("j"), state: .queued)

  private func table(values: [String]) -> [Substring] {
    var listing = Listing<TaskRow>(.table, colours: false, now: .none)
    var bytes = [UInt8]()
    let rows = values.map { value in
      var task = task
      task.shortValue = TaskView.shortened(value)
      return TaskRow(.init(task))
    }
    listing.page(rows, into: &bytes)
    return String(decoding: bytes, as: UTF8.self).split(separator: "\n")
  }

  @Test func `a table has the column VALUE only if a task has a value`() {
    #expect(table(values: [""])[0].hasSuffix("REASON"))
    let long = "/data/" + String(repeating: "x", count: 500) + "/day-17.log"
    let lines = table(values: ["", "two\nlines\u{1b}[2J", long])
    #expect(lines.count == 4 && lines[0].hasSuffix("  VALUE") && lines[2].hasSuffix("  two lines"))
    #expect(lines[3].contains(/\s\/data\/x{14}…x{28}\/day-17.log$/))
  }

  @Test func `the value of another user's task is private`() {
    var task = task
    task.shortValue = "secret"
    task.redact()
    #expect(task.shortValue == "")
  }

  @Test(arguments: [Explanation.ReasonCode.behindOthers, .drained])
  func `explain counts the tasks ahead once`(_ code: Explanation.ReasonCode) {
    var explanation = Explanation(
      task: task,
      code: code,
      sentence: code == .behindOthers ? "2 tasks ahead." : ""
    )
    explanation.ahead = 2
    explanation.racks = [
      .init(rack: "r", isConnected: true, nodes: 1, matching: 1, largeEnough: 1, fitsNow: 0, free: .zero)
    ]
    #expect(ExplanationSheet(.init(explanation)).text.ranges(of: "2 tasks ahead").count == 1)
  }
}
