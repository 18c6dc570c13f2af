import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: silent nodes") struct SilentNodeTests {
  /// Node 1 runs attempt 1, and attempt 2 is under way to it. The node was last heard at 2 ms.
  var story = RackStory.rack([1], .cores(2))

  init() {
    story.at(1, .masterOrdered(1, .launch(1, .of([1, 2], as: 1, carrying: [oneCore]))))
    story.at(2, .nodeReported(1, 1, NodeReport(starts: [AttemptID(1).start(on: 1)])))
  }

  @Test mutating func `after 3 s, a silent node is suspect and gets no launches`() {
    story.at(1_000)
    story.at(3_001)
    #expect(story.effects == [])
    #expect(story.core.nextDeadline == Now.ms(3_002).boot)
    story.at(3_002)
    #expect(story.report.nodes == [.node(1, .suspect, .cores(2), free: .zero, running: 2, incarnation: 1)])
    #expect(story.availability == [1: .outOfService])
    story.at(3_100, .masterOrdered(1, .launch(2, .of([3], as: 1))))
    #expect(story.launched == [:])
  }

  @Test mutating func `a result that waits for its epilog counts only when the node is lost`() {
    var announced = AttemptID(1).end(on: 1)
    announced.detail = TaskEnd.Detail()
    announced.detail?.awaitsEpilog = true
    story.at(3, .nodeReported(1, 1, NodeReport(ends: [announced])))
    #expect(story.effects == [])
    story.wait(until: 10_003)
    story.at(10_003)
    #expect(story.report.ends.map(\.attempt) == [1] && story.report.ends.first?.detail == nil)
    #expect(story.report.lost.map(\.name) == [AttemptID(2).named])
  }

  @Test mutating func `any message ends the suspicion`() {
    story.at(3_002, .masterOrdered(1, .launch(2, .of([3], as: 1))))
    story.at(3_500, .nodeReported(1, 1, NodeReport(ends: [AttemptID(1).end(on: 1)])))
    #expect(story.report.nodes == [.node(1, .up, .cores(2), free: .zero, running: 2, incarnation: 1)])
    #expect(story.launched == [1: [3]])
    story.at(6_499, .nodeBeat(1, 1))
    story.at(9_498)
    #expect(story.core.nextDeadline == Now.ms(9_499).boot)
  }

  @Test mutating func `after 10 s, a silent node is lost once, with all its attempts`() {
    story.wait(until: 9_000)
    story.at(9_000, .masterOrdered(1, .launch(2, .of([3], as: 1))))
    story.wait(until: 10_002)
    #expect(story.report.lost.map(\.name) == [])
    story.at(10_002)
    #expect(story.report.lost.map(\.name) == [AttemptID(1).named, AttemptID(2).named])
    var lost = NodeStatus.node(1, .lost, .cores(2), free: .zero, incarnation: 1)
    lost.trialReason = "timed out with 2 tasks"
    lost.silentSince = .ms(2)
    #expect(story.report.nodes == [lost])
    #expect(story.report.returned == [AttemptID(3).named])
    #expect(story.effects.contains { if case .refuse(1, 1, _) = $0 { true } else { false } })
    story.at(10_250)
    #expect(story.core.nextDeadline == nil)
    story.at(60_000, .nodeBeat(1, 1))
    #expect(story.effects == [])
  }

  @Test mutating func `messages are handled before timeouts`() {
    story.wait(until: 10_002)
    story.at(10_002, .nodeBeat(1, 1))
    #expect(story.report.lost.map(\.name) == [])
    #expect(story.report.nodes == [.node(1, .up, .cores(2), free: .zero, running: 2, incarnation: 1)])
  }

  @Test mutating func `a disconnected node is suspect at once, and lost 10 s after its last message`() {
    story.at(500, .nodeDisconnected(1, 1))
    #expect(story.report.nodes.map(\.state) == [.suspect])
    story.at(600, .nodeBeat(1, 1))
    #expect(story.effects == [])
    story.wait(until: 10_002)
    story.at(10_002)
    #expect(story.report.lost.map(\.name) == [AttemptID(1).named, AttemptID(2).named])
    #expect(!story.effects.contains { if case .refuse = $0 { true } else { false } })
  }

  @Test mutating func `a disconnected node gets its full timeout after an outage of the master`() {
    story.at(500, .masterDisconnected(1), .nodeDisconnected(1, 1))
    story.wait(until: 9_900)
    story.at(9_900, .masterConnected(2, .rack(1, nodes: [1])))
    story.wait(until: 19_900)
    story.at(19_900)
    #expect(story.report.lost.map(\.name) == [AttemptID(1).named, AttemptID(2).named])
  }

  @Test mutating func `a dead node is lost although its rack scheduler keeps reconnecting`() {
    story.at(500, .nodeDisconnected(1, 1))
    for session: UInt64 in 2...4 {
      story.wait(until: 4_000 * Int64(session - 1))
      story.at(4_000 * Int64(session - 1), .masterConnected(SessionNumber(session), .rack(1, nodes: [1])))
    }
    story.wait(until: 14_000)
    story.at(14_000)
    #expect(story.report.lost.map(\.name) == [AttemptID(1).named, AttemptID(2).named])
    #expect(story.report.nodes.map(\.silentSince) == [.ms(2)])
  }

  @Test mutating func `a lost node that returns is up again, and its attempts are reported`() {
    story.wait(until: 10_003)
    let running = [1, 2].map { AttemptID($0).held(on: 1, .cores(1)) }
    story.at(11_000, .nodeConnected(2, .node(1, .cores(2), running: running)))
    #expect(story.report.started == running.map(\.start))
    #expect(story.report.nodes == [.node(1, .up, .cores(2), free: .zero, running: 2, incarnation: 1)])
  }

  @Test mutating func `a suspended rack scheduler extends the deadlines of its nodes`() {
    story.at(300)
    #expect(story.core.nextDeadline == Now.ms(2_300).boot)
    story.at(60_000)
    #expect(story.report.lost.map(\.name) == [])
    story.wait(until: 67_702)
    #expect(story.report.lost.map(\.name) == [])
    story.at(67_702)
    #expect(story.report.lost.map(\.name) == [AttemptID(1).named, AttemptID(2).named])
  }

  /// The core must ask for turns in between. Otherwise it can't notice the suspension.
  @Test mutating func `a suspension is also noticed while the next deadline is far away`() {
    story.at(300, .nodeDisconnected(1, 1))
    story.at(11_800)
    #expect(story.report.lost.map(\.name) == [])
  }

  @Test mutating func `a turn that is slightly late doesn't extend the deadlines`() {
    story.at(300)
    story.wait(until: 10_002)
    story.at(11_900)
    #expect(story.report.lost.map(\.name) == [AttemptID(1).named, AttemptID(2).named])
  }

  @Test mutating func `the deadlines are settings`() {
    let hasty = RackSettings(
      nodeSuspectAfter: .milliseconds(10),
      batchInterval: .zero,
      acknowledgeWithin: .zero
    )
    story = .rack([1], .cores(2), hasty, nodeTimeout: .milliseconds(20))
    story.at(10)
    #expect(story.report.nodes.map(\.state) == [.suspect])
    story.at(20)
    #expect(story.report.nodes.map(\.state) == [.lost])
  }
}
