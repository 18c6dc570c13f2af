import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Agent core: resource usage") struct AgentUseTests {
  @Test func `the node's usage is reported if it changed, and to each new scheduler`() {
    var story = AgentStory.welcomed()
    let busy = NodeUse(cpuMillis: 1_000, memory: 1 << 30)
    story.at(1, .used(busy))
    #expect(story.reported.usage == busy)
    story.at(2, .used(NodeUse(cpuMillis: 1_010, memory: 1 << 30 + 5)))
    #expect(story.effects == [])
    story.at(3, .used(NodeUse(cpuMillis: 1_100, memory: 1 << 30)))
    #expect(story.reported.usage?.cpuMillis == 1_100)
    story.at(4, .rackConnected(2), .rackWelcomed(2, 2))
    story.at(5, .used(NodeUse(cpuMillis: 1_100, memory: 1 << 30)))
    #expect(story.reported.usage?.cpuMillis == 1_100)
  }
}
