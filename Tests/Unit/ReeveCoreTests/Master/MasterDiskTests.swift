import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: low disk space") struct MasterDiskTests {
  private var story = MasterStory()
  private var known = JobSpec.of(3)

  init() {
    known.key = "request"
    story.connect()
    _ = story.place("n")
    story.turn(.submitted(story.request(), known))
    story.offer(.cores(2))
    story.turn(.diskChanged(isLow: true))
  }

  /// The answer to the last submission. `nil`: refused.
  private var answer: Submission? {
    for case .submitted(_, .success(let submission)) in story.sent { return submission }
    return nil
  }

  @Test mutating func `new jobs are refused, and the message says what to do`() {
    let request = story.request()
    story.turn(.submitted(request, .of(1, id: "new")))
    guard case .submitted(request, .failure(let refusal))? = story.sent.first else {
      Issue.record("\(story.sent)")
      return
    }
    #expect(refusal.code == .unavailable && refusal.field == "disk")
    #expect(refusal.hint.contains("free space"))
    #expect(story.newEntries.isEmpty)
  }

  @Test mutating func `a job that might not fit in the journal is refused, unless it is known`() {
    story.turn(.diskChanged(isLow: false))
    story.turn(.submitted(story.request(), .of(1, id: "large"), hasRoom: false))
    #expect(answer == nil && story.newEntries.isEmpty)
    story.turn(.submitted(story.request(), known, hasRoom: false))
    #expect(answer?.isDuplicate == true)
    story.turn(.submitted(story.request(), .of(1, id: "small")))
    #expect(answer?.isDuplicate == false)
  }

  @Test mutating func `known jobs are still recognised`() {
    let request = story.request()
    story.turn(.submitted(request, known))
    #expect(answer?.isDuplicate == true && answer?.tasks == 3)
  }

  @Test mutating func `nothing is assigned, but starts, ends and cancels continue`() {
    #expect(story.launches.map(\.task) == [1, 2])
    let start = story.start(2)
    let end = story.end(1)
    story.report {
      $0.started = [start]
      $0.ends = [end]
    }
    #expect(story.state(1) == .succeeded && story.state(2) == .running)
    story.offer(.cores(1), largest: .cores(2))
    #expect(story.launches.count == 2 && story.state(3) == .queued)
    story.turn(.ordered(story.request(), .cancel, [TaskSelector(job: "j", task: "t1")]))
    #expect(story.kills.count == 1)
    #expect(story.core.violations().isEmpty)
  }

  @Test mutating func `scheduling continues once there is space again`() {
    let end = story.end(1)
    story.report { $0.ends = [end] }
    story.offer(.cores(1), largest: .cores(2))
    story.turn(.diskChanged(isLow: false))
    #expect(story.launches.map(\.task) == [1, 2, 3])
    let request = story.request()
    story.turn(.submitted(request, .of(1, id: "new")))
    #expect(answer?.isDuplicate == false && answer?.id == "new")
  }
}
