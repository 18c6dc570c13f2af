import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Agent: syncs and power cuts") struct AgentWritesTests {
  private let new = WriteRecord(boot: "a", first: WriteEpoch(10))
  private let delay = WriteTracker.delay.milliseconds

  private func agent(_ record: WriteRecord) -> AgentStory {
    var story = AgentStory.agent()
    story.core.trackWrites(from: record, at: .ms(0))
    story.at(0, .placed(7), .rackConnected(1), .rackWelcomed(1, 1))
    return story
  }

  private func end(_ attempt: UInt64) -> AgentEvent {
    .ended(TaskEnd(attempt: AttemptID(attempt), task: TaskNumber(attempt)))
  }

  private func sync(in effects: [AgentEffect]) -> WriteTracker.Sync? {
    effects.lazy.compactMap { if case .sync(let sync) = $0 { sync } else { nil } }.first
  }

  private func epochs(_ first: UInt32, _ last: UInt32) -> ClosedRange<WriteEpoch> {
    WriteEpoch(first)...WriteEpoch(last)
  }

  @Test func `results leave at once, and a later sync covers only those before its start`() throws {
    var story = agent(new)
    #expect(sync(in: story.at(delay)) == nil)
    story.at(delay, end(1))
    #expect(story.reported.ends.map(\.epoch) == [WriteEpoch(10)] && sync(in: story.effects) == nil)
    let first = try #require(sync(in: story.at(2 * delay)))
    #expect(first.hasFiles && first.record.syncedResults == [AttemptID(1)])
    story.at(2 * delay, end(2))
    #expect(story.reported.ends.map(\.epoch) == [WriteEpoch(11)])
    #expect(sync(in: story.at(4 * delay)) == nil)
    story.at(4 * delay, .synced(first.record))
    #expect(story.reported.writes == NodeWrites(unsynced: epochs(11, 12)) && sync(in: story.effects) != nil)
  }

  @Test(arguments: [false, true])
  func `a reboot after a clean stop loses nothing`(hasEnd: Bool) throws {
    var story = agent(new)
    if hasEnd { story.at(1, end(1)) }
    let last = try #require(sync(in: story.at(2, .leaving)))
    #expect(last.hasFiles == hasEnd)
    #expect(story.at(3, end(2), .synced(last.record)) == [])
    let next = last.record.reopened(in: "b", results: hasEnd ? [AttemptID(1)] : [])
    #expect(next.writes == NodeWrites(unsynced: epochs(13, 14)) && next.doubtedResults == [])
  }

  @Test func `a killed agent's epochs stay unsynced until its successor syncs`() throws {
    let next = new.reopened(in: "a", results: [AttemptID(1)])
    #expect(next.writes == NodeWrites(unsynced: epochs(10, 13)) && next.doubtedResults == [])
    var story = agent(next)
    #expect(sync(in: story.at(delay))?.record.writes == NodeWrites(unsynced: epochs(13, 14)))
  }

  @Test func `a power cut and its doubted results outlast restarts and another power cut`() {
    var record = new
    record.syncedResults = [AttemptID(1)]
    for boot in ["b", "b", "c"] { record = record.reopened(in: boot, results: [AttemptID(1), AttemptID(2)]) }
    #expect(record.writes == NodeWrites(unsynced: epochs(16, 17), lost: epochs(10, 15)))
    #expect(record.doubtedResults == [AttemptID(2)])
  }

  @Test func `a failure from before a power cut belongs to a lost epoch`() {
    var story = agent(new.reopened(in: "b", results: [AttemptID(1)]))
    story.at(1, end(1), end(2))
    #expect(story.reported.ends.map(\.epoch) == [WriteEpoch(11), WriteEpoch(12)])
  }

  @Test func `after a power cut, the node accepts no tasks until the master has recorded it`() {
    var story = agent(new.reopened(in: "b", results: []))
    let stated = story.effects.compactMap { if case .state(_, let all) = $0 { all } else { nil } }
    #expect(stated.map(\.writes?.lost) == [epochs(10, 11)] && stated.map(\.health.isHealthy) == [false])
    var commands = NodeCommands()
    commands.recordedPowerCut = WriteEpoch(9)
    #expect(story.at(1, .rackOrdered(1, commands)) == [])
    commands.recordedPowerCut = WriteEpoch(11)
    story.at(2, .rackOrdered(1, commands))
    #expect(
      story.reported.health == .healthy && story.reported.writes == NodeWrites(unsynced: epochs(12, 13))
    )
  }
}
