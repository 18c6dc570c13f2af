import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Agent core: resource usage") struct AgentUseTests {
  private func running(disk: Int) -> RecoveredAttempt {
    RecoveredAttempt(
      start: AttemptID(1).start(on: 7),
      resources: .cores(1, disk: disk),
      grace: .seconds(2)
    )
  }

  @Test func `an attempt that exceeds its disk limit is killed once`() {
    var story = AgentStory.agent(running: [running(disk: 1)])
    story.at(1, .filled(1, 1 << 30), .filled(2, .max))
    #expect(story.effects == [])
    story.at(2, .filled(1, 1 << 30 + 1))
    #expect(story.effects == [.kill(1, .outOfDisk, grace: .seconds(2))])
    story.at(3, .filled(1, 1 << 31))
    #expect(story.effects == [])
  }

  @Test func `an attempt without a disk limit may fill the disk`() {
    var story = AgentStory.agent(running: [running(disk: 0)])
    story.at(1, .filled(1, .max))
    #expect(story.effects == [])
  }

  @Test func `the node's usage is reported if it changed, and to each new scheduler`() {
    var story = AgentStory.welcomed()
    let busy = NodeUse(cpuMillis: 1_000, memory: 1 << 30)
    story.at(1, .used(busy))
    #expect(story.reported.use == busy)
    story.at(2, .used(NodeUse(cpuMillis: 1_010, memory: 1 << 30 + 5)))
    #expect(story.effects == [])
    story.at(3, .used(NodeUse(cpuMillis: 1_100, memory: 1 << 30)))
    #expect(story.reported.use?.cpuMillis == 1_100)
    story.at(4, .rackConnected(2), .rackWelcomed(2, 2))
    story.at(5, .used(NodeUse(cpuMillis: 1_100, memory: 1 << 30)))
    #expect(story.reported.use?.cpuMillis == 1_100)
  }
}
