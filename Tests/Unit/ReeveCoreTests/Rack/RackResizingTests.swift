import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: resized attempts") struct RackResizingTests {
  var story = RackStory.rack([1])

  private func resized(to cores: Int) -> RackEvent {
    var report = NodeReport()
    report.resized = [ResizedAttempt(attempt: 11, resources: .cores(cores))]
    return .nodeReported(1, 1, report)
  }

  @Test mutating func `a node's free resources follow the size of its attempts`() {
    story.at(1, .masterOrdered(1, .launch(1, .of([11], as: 1, carrying: [oneCore]))))
    story.at(2, .nodeReported(1, 1, NodeReport(starts: [AttemptID(11).start(on: 1)])))
    story.at(3, resized(to: 5))
    story.at(4, .masterOrdered(1, .launch(2, .of([12], as: 4, carrying: [fourCores]))))
    #expect(story.launched == [:])
    story.at(5, resized(to: 4))
    #expect(story.launched == [1: [12]])
    story.at(6, .nodeReported(1, 1, NodeReport(starts: [AttemptID(12).start(on: 1)])))
    story.at(7, .nodeReported(1, 1, NodeReport(ends: [AttemptID(11).end(on: 1)])))
    story.at(8, .masterOrdered(1, .launch(3, .of([13], as: 4, carrying: [fourCores]))))
    #expect(story.launched == [1: [13]])
  }
}
