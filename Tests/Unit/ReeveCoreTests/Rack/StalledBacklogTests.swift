import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: stalled backlogs") struct StalledBacklogTests {
  /// Attempt 1 has four of five cores. Attempts 2 and 3 need four, and wait from 0 ms.
  var story = RackStory.rack([1], .cores(5))

  init() { story.at(0, .masterOrdered(1, .launch(1, .of([1, 2, 3], as: 4, carrying: [fourCores])))) }

  private mutating func returned(at ms: Int64) -> [AttemptID] {
    story.wait(until: ms)
    story.at(ms)
    return story.report.returned.map(\.attempt)
  }

  @Test mutating func `launches return after 2 s without a start`() {
    #expect(returned(at: 2_000) == [2, 3])
  }

  @Test mutating func `each start of the shape gives the others 2 s more`() {
    story.at(1_000, .nodeReported(1, 1, NodeReport(ends: [AttemptID(1).end(on: 1)])))
    #expect(returned(at: 3_000) == [3])
  }

  @Test mutating func `launches return after 250 ms if a later one passes them`() {
    story.at(10, .masterOrdered(1, .launch(2, .of([4], as: 1, carrying: [oneCore]))))
    #expect(returned(at: 250) == [2, 3])
  }

  @Test(arguments: [(-1, [2, 3, 5]), (0, [2, 3])] as [(Int32, [AttemptID])])
  mutating func `a blocked launch returns with stalled ones only if it is less urgent`(
    priority: Int32,
    expected: [AttemptID]
  ) {
    var batch = LaunchBatch.of([4, 5], as: 1, carrying: [oneCore])
    for i in batch.launches.indices { batch.launches[i].priority = priority }
    story.at(10, .masterOrdered(1, .launch(2, batch)))
    #expect(returned(at: 250) == expected)
  }

  @Test mutating func `without a master the backlog stays, and it returns after the next registration`() {
    story.at(10, .masterDisconnected(1))
    story.at(2_400)
    story.at(2_500, .masterConnected(2, .rack(1, nodes: [1])))
    #expect(story.registration?.waiting.map(\.attempt) == [1, 2, 3])
    #expect(returned(at: 2_750) == [2, 3])
  }
}
