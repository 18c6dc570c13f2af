import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: removed nodes") struct RackRemovalTests {
  private let reason = "the node was removed from the cluster"

  @Test func `a removed node stops its attempts, loses its session and gets no other`() {
    var story = RackStory.rack([1], .cores(4))
    story.at(1, .masterOrdered(1, .launch(1, .of([1], as: 1, carrying: [oneCore]))))
    story.at(2, .nodeReported(1, 1, NodeReport(starts: [AttemptID(1).start(on: 1)])))
    var commands = RackCommands()
    commands.removals = [1]
    story.at(300, .masterOrdered(1, commands))
    #expect(story.commands[1]?.kills == [KillCommand(attempt: 1, reason: .nodeLost)])
    #expect(story.effects.contains(.refuse(1, 1, reason)))
    #expect(story.report.lost == [LostAttempt(AttemptID(1).named, on: 1)])
    story.at(301, .nodeConnected(2, .node(1, .cores(4), serial: 2)))
    #expect(story.effects.contains(.refuse(2, 1, reason)) && story.report.nodes == [])
  }

  @Test func `a restarted rack scheduler learns the removed nodes from its assignment`() {
    var story = RackStory(RackCore(.prompt))
    var assignment = RackAssignment.rack(1, nodes: [])
    assignment.removed = [1]
    story.at(0, .masterConnected(1, assignment))
    story.at(1, .nodeConnected(1, .node(1, .cores(4))))
    #expect(story.effects.contains(.refuse(1, 1, reason)) && story.report.nodes == [])
  }

  @Test func `a report names only its sender as the node`() {
    var report = NodeReport(starts: [AttemptID(1).start(on: 2)], ends: [AttemptID(2).end(on: 3)])
    report.attribute(to: 1)
    #expect(report.starts.map(\.node) + report.ends.map(\.node) == [1, 1])
  }
}
