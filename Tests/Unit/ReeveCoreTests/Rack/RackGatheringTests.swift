import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: batches of reports and acknowledgements") struct RackGatheringTests {
  /// A node with two cores, and the default settings.
  var story = RackStory.rack([1], .cores(2), RackSettings())

  private mutating func launch(_ attempts: [AttemptID]) {
    story.at(100, .masterOrdered(1, .launch(1, .of(attempts, as: 1, carrying: [oneCore]))))
  }

  private mutating func end(_ attempt: AttemptID, at ms: Int64) {
    story.at(ms, .nodeReported(1, 1, NodeReport(ends: [attempt.end(on: 1)])))
  }

  @Test mutating func `with a backlog, an end is reported after 10 ms, but its slot is filled at once`() {
    launch([1, 2, 3, 4, 5, 6, 7, 8])
    end(1, at: 101)
    #expect(story.report.isEmpty)
    #expect(story.launched == [1: [3]])
    end(2, at: 105)
    #expect(story.report.isEmpty)
    story.wait(until: 111)
    story.at(111)
    #expect(story.report.ends.map(\.attempt) == [1, 2])
  }

  @Test mutating func `without a backlog, an end is reported at once`() {
    launch([1, 2])
    end(1, at: 101)
    #expect(story.report.ends.map(\.attempt) == [1])
  }

  @Test mutating func `a returned launch is reported at once, together with earlier ends`() {
    launch([1, 2, 3, 4, 5])
    end(1, at: 101)
    story.at(102, .masterOrdered(1, .kill(5)))
    #expect(story.report.returned == [AttemptID(5).named])
    #expect(story.report.ends.map(\.attempt) == [1])
  }

  @Test mutating func `an acknowledgement without a launch is sent after 250 ms`() {
    launch([1, 2])
    end(1, at: 101)
    story.at(102, .masterOrdered(1, .acknowledge(1)))
    #expect(story.commands == [:])
    #expect(story.core.nextDeadline.map { $0 <= Now.ms(352).boot } ?? false)
    story.wait(until: 352)
    story.at(352)
    #expect(story.commands == [1: .acknowledge(1)])
  }
}
