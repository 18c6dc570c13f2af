import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Agent core: resizing attempts") struct ResizingTests {
  var story = AgentStory.welcomed(total: Resources(cpuMillis: 4_000, memory: 4 << 30))

  private mutating func run(_ attempts: AttemptID...) {
    let template = TaskTemplate.needing(Resources(cpuMillis: 1_000, memory: 1 << 30)).numbered(1)
    story.at(1, .rackOrdered(1, .launch(.of(attempts, as: 1, carrying: [template]))))
    for attempt in attempts { story.at(2, .started(attempt, .ms(2))) }
  }

  private mutating func ask(_ change: ResourceChange, of attempt: AttemptID = 1, used: Int64 = 0) {
    story.at(3, .resizeAsked(ResizeRequest(ticket: 9, attempt: attempt, change: change, memoryUsed: used)))
  }

  private var refusal: Refusal? {
    for case .answer(9, .failure(let refusal)) in story.effects { return refusal }
    return nil
  }

  @Test mutating func `a time limit can move, but not into the past`() {
    func isKilled(_ effects: [AgentEffect]) -> Bool {
      effects.contains { if case .kill = $0 { true } else { false } }
    }
    run(1)
    ask(ResourceChange(time: .by(100_000)))
    #expect(refusal?.field == "time")
    ask(ResourceChange(time: .to(500)))
    #expect(refusal?.code == .conflict)
    ask(ResourceChange(time: .to(100_000)))
    ask(ResourceChange(time: .by(100_000)))
    #expect(
      story.effects.contains(
        .resize(1, Resources(cpuMillis: 1_000, memory: 1 << 30), timeLimit: .milliseconds(200))
      )
    )
    story.at(201)
    #expect(!isKilled(story.effects))
    story.at(202)
    #expect(isKilled(story.effects))
  }

  @Test mutating func `an attempt can grow into free resources only, and the rack is informed`() {
    run(1)
    ask(ResourceChange(cpuMillis: .by(2_000), memory: .to(2 << 30)))
    let now = Resources(cpuMillis: 3_000, memory: 2 << 30)
    #expect(story.effects.contains(.resize(1, now)))
    #expect(story.effects.contains(.answer(9, .success(now))))
    #expect(story.reported.resized == [ResizedAttempt(attempt: 1, resources: now)])
    ask(ResourceChange(cpuMillis: .by(2_000)))
    #expect(refusal?.code == .unavailable)
    #expect(refusal?.message.contains("1 CPU") == true, "\(String(describing: refusal))")
    #expect(story.reported.resized == [])
  }

  @Test mutating func `released resources are available to other launches at once`() {
    run(1)
    ask(ResourceChange(cpuMillis: .to(4_000)))
    let template = TaskTemplate.needing(.cores(2)).numbered(2)
    story.at(4, .rackOrdered(1, .launch(.of([2], as: 2, carrying: [template]))))
    #expect(story.spawned == [])
    ask(ResourceChange(cpuMillis: .by(-2_000)))
    #expect(story.spawned == [2])
  }

  @Test mutating func `an attempt can't shrink below its used memory, or to nothing`() {
    run(1)
    ask(ResourceChange(memory: .to(512 << 20)), used: 600 << 20)
    #expect(refusal?.field == "memory" && refusal?.code == .conflict)
    ask(ResourceChange(memory: .to(512 << 20)), used: 500 << 20)
    #expect(refusal == nil)
    ask(ResourceChange(memory: .by(-(1 << 40))))
    #expect(refusal?.field == "memory" && refusal?.code == .invalid)
    ask(ResourceChange(cpuMillis: .to(0)))
    #expect(refusal?.field == "cpus")
    ask(ResourceChange(memory: .by(1)), of: 7)
    #expect(refusal?.code == .conflict)
  }
}
