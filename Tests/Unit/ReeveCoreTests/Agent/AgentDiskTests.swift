import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Agent core: disk space") struct AgentDiskTests {
  private static let total = Resources.cores(4, disk: 1_000)

  /// An agent whose attempts 1, 2 and so on have requested these GiB.
  private func agent(requests: Int...) -> AgentStory {
    let running = requests.enumerated().map { i, disk in
      RecoveredAttempt(
        start: AttemptID(UInt64(i + 1)).start(on: 7),
        resources: .cores(1, disk: disk),
        grace: .seconds(60)
      )
    }
    return .welcomed(total: Self.total, running: running)
  }

  /// A measurement in GiB, with a reserve of 8 GiB.
  private func measured(free: Int64, _ uses: [AttemptID: Int64] = [:], victims: [AttemptID] = [])
    -> AgentEvent
  {
    var sample = DiskSample(free: DiskUse(bytes: free << 30, files: .max), reserve: DiskUse(bytes: 8 << 30))
    sample.usageByAttempt = uses.mapValues { DiskUse(bytes: $0 << 30) }
    sample.victims = victims
    return .diskMeasured(sample)
  }

  private func kills(_ story: AgentStory) -> [AgentEffect] {
    story.effects.filter { if case .kill = $0 { true } else { false } }
  }

  @Test func `an attempt that exceeds its request is killed once`() {
    var story = agent(requests: 1, 0)
    story.at(1, measured(free: 2_000, [1: 1, 2: 500, 3: 500]))
    #expect(story.effects == [])
    story.at(2, measured(free: 2_000, [1: 2]))
    #expect(story.effects == [.kill(1, .outOfDisk, grace: .seconds(60))])
    story.at(3, measured(free: 2_000, [1: 3]))
    #expect(story.effects == [])
  }

  @Test func `an attempt that must make room is killed once, with a short grace period`() {
    var story = agent(requests: 100, 0, 0)
    story.at(1, measured(free: 7, victims: [3]))
    #expect(kills(story) == [.kill(3, .outOfDisk, grace: .seconds(1))])
    story.at(2, measured(free: 6, victims: [3]))
    #expect(kills(story) == [])
  }

  @Test func `the usable space follows the free space in steps, and is reported to each new scheduler`() {
    var story = agent()
    story.at(1, measured(free: 648))
    #expect(story.reported.usableDisk == 630 << 30)
    story.at(2, measured(free: 640))
    #expect(story.effects == [])
    story.at(3, .rackConnected(2), .rackWelcomed(2, 2))
    #expect(story.reported.usableDisk == 630 << 30)
    story.at(4, measured(free: 1))
    #expect(story.reported.usableDisk == 0)
    story.at(5, measured(free: 5_000))
    #expect(story.reported.usableDisk == Self.total.disk)
  }

  @Test func `the files of an ended attempt no longer count against its request`() {
    var story = agent(requests: 600)
    story.at(1, measured(free: 72, [1: 576]))
    #expect(story.reported.usableDisk == 630 << 30)
    story.at(2, .ended(AttemptID(1).end(on: 7)))
    #expect(story.reported.usableDisk == 63 << 30)
  }

  @Test func `a launch beyond the free space returns, and one without a request starts`() {
    var story = agent(requests: 100)
    story.at(1, measured(free: 9))
    let templates = [TaskTemplate.needing(.cores(1, disk: 200)).numbered(2), oneCore]
    story.at(
      2,
      .rackOrdered(1, .launch(.of([5], as: 2, carrying: templates))),
      .rackOrdered(1, .launch(.of([6], as: 1)))
    )
    #expect(story.spawned == [6] && story.reported.refused == [AttemptID(5).named])
  }
}
