import ReeveAPI
import ReeveMaster
import ReeveModel
import ReeveOutput
import ReeveTestSupport
import Testing

@Suite("Choice of an attempt") struct AttemptChoiceTests {
  /// A task with attempts 1.11, 1.12 and so on. Only the last ones are known.
  private func task(attempts: Int, known: Int) -> TaskView {
    var task = TaskView(number: 1, name: "t", job: "j", state: .failed)
    task.attempts = attempts
    let views = (1...attempts).suffix(known).map { number in
      AttemptView(
        attempt: AttemptID(term: Term(1), number: UInt64(10 + number)),
        node: "n",
        rack: "r",
        isOver: true
      )
    }
    task.details = TaskView.Details(command: [], environment: [], after: [], end: nil, attempts: views)
    return task
  }

  @Test(
    arguments: [("1", "1.11"), ("3", "1.13"), ("4", nil), ("1.12", "1.12"), ("1.14", nil)]
      as [(String, String?)]
  )
  func `an attempt is named by its number or its ID`(text: String, found: String?) throws {
    let choice = try #require(AttemptChoice(text: text))
    #expect(choice.find(in: .init(task(attempts: 3, known: 3)))?.attemptID == found)
  }

  @Test func `numbers count attempts that are not known any more`() {
    let task = task(attempts: 40, known: 32)
    #expect(AttemptChoice.number(8).find(in: .init(task)) == nil)
    #expect(AttemptChoice.number(9).find(in: .init(task))?.attemptID == "1.19")
    #expect(
      AttemptChoice.number(40).exists(in: .init(task)) && !AttemptChoice.number(41).exists(in: .init(task))
    )
  }

  @Test(arguments: ["", "0", "-1", "x", "1.", "1.2.3"]) func `other texts name no attempt`(text: String) {
    #expect(AttemptChoice(text: text) == nil)
  }
}
