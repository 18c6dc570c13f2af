import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Agent core: memory growth") struct MemoryGrowthTests {
  var story = AgentStory.welcomed(total: .cores(4, memory: 4))

  /// Starts attempt 1, which requests 1 GiB and may grow to 3 GiB.
  private mutating func run(savesState: Bool = false) {
    var template = TaskTemplate.needing(.cores(1))
    template.mayGrow(from: 1 << 30, to: 3 << 30)
    if savesState { template.checkpoint = CheckpointRule(directory: "state") }
    story.at(1, .rackOrdered(1, .launch(.of([1], as: 1, carrying: [template.numbered(1)]))))
    story.at(2, .started(1, .ms(2)))
  }

  /// Starts attempt 2, which leaves only `memory` bytes of the node free.
  private mutating func leave(_ memory: Int64) {
    let rest = Resources(cpuMillis: 1_000, memory: (3 << 30) - memory)
    story.at(3, .rackOrdered(1, .launch(.of([2], as: 2, carrying: [TaskTemplate.needing(rest).numbered(2)]))))
  }

  private mutating func use(_ mebibytes: Int64) { story.at(4, .usesMemory(1, mebibytes << 20)) }

  private func resized(to memory: Int64) -> [AgentEffect] {
    [.resize(1, Resources(cpuMillis: 1_000, memory: memory))]
  }

  private var changes: [AgentEffect] {
    story.effects.filter { if case .report = $0 { false } else { true } }
  }

  @Test mutating func `an attempt whose result is delayed frees its memory, and grows no more`() {
    run()
    story.at(3, .gone(1))
    #expect(story.reported.resized == [ResizedAttempt(attempt: 1, resources: .zero)] && changes == [])
    use(820)
    #expect(story.effects == [])
  }

  @Test mutating func `an attempt with a disk keeps all resources until its result`() {
    let template = TaskTemplate.needing(Resources(cpuMillis: 1_000, memory: 1 << 30, disk: 1 << 20))
    story = AgentStory.welcomed(total: template.resources)
    story.at(1, .rackOrdered(1, .launch(.of([1], as: 1, carrying: [template.numbered(1)]))))
    story.at(2, .started(1, .ms(2)))
    story.at(3, .gone(1))
    #expect(story.reported.resized == [] && story.reported.refused == [])
  }

  @Test mutating func `a nearly full attempt grows by half, up to its maximum`() {
    run()
    use(800)
    #expect(story.effects == [])
    use(820)
    #expect(changes == resized(to: 3 << 29))
    #expect(story.reported.resized.map(\.resources.memory) == [3 << 29])
    use(1_300)
    #expect(changes == resized(to: 9 << 28))
    use(2_200)
    #expect(changes == resized(to: 3 << 30))
    use(3_072)
    #expect(changes == [])
  }

  @Test mutating func `an attempt gets the memory that is left on its node`() {
    run()
    leave(256 << 20)
    use(900)
    #expect(changes == resized(to: 5 << 28))
    use(1_279)
    #expect(changes == [])
  }

  @Test mutating func `an attempt leaves promised memory, unless it ends before the start`() {
    run()
    leave(2 << 30)
    var commands = NodeCommands()
    commands.kills = [KillCommand(attempt: 2, reason: .preempted)]
    commands.promisedMemory = [PromisedMemory(node: 1, bytes: 11 << 28, ending: [])]
    story.at(3, .rackOrdered(1, commands))
    use(900)
    #expect(changes == resized(to: 5 << 28))
    use(1_279)
    #expect(changes == [])
    commands.promisedMemory?[0].ending = [1]
    story.at(4, .rackOrdered(1, commands))
    use(1_279)
    #expect(changes == resized(to: 15 << 27))
  }

  @Test mutating func `if no memory is left, an attempt saves a checkpoint and is killed`() {
    run(savesState: true)
    leave(0)
    use(850)
    #expect(changes == [])
    use(1_000)
    #expect(changes == [.save(1)])
    use(1_020)
    #expect(changes == [])
    story.at(5, .checkpointMade(1))
    #expect(changes == [.kill(1, .outOfMemory, grace: TaskTemplate.defaultGrace)])
  }

  @Test mutating func `an attempt without a higher maximum doesn't grow`() {
    let template = TaskTemplate.needing(.cores(1, memory: 1)).numbered(1)
    story.at(1, .rackOrdered(1, .launch(.of([1], as: 1, carrying: [template]))))
    story.at(2, .started(1, .ms(2)))
    use(1_020)
    #expect(changes == [])
  }

  @Test func `a small remainder isn't worth a step, unless it reaches the maximum`() {
    #expect(MemoryGrowth.next(having: 1_600, using: 1_500, upTo: 9_000, of: 99) == .leave)
    #expect(MemoryGrowth.next(having: 1_600, using: 1_300, upTo: 9_000, of: 99) == .nothing)
    #expect(MemoryGrowth.next(having: 1_600, using: 1_500, upTo: 9_000, of: 100) == .grow(1_700))
    #expect(MemoryGrowth.next(having: 1_600, using: 1_500, upTo: 1_610, of: 10) == .grow(1_610))
    #expect(MemoryGrowth.next(having: 1_600, using: 1_500, upTo: 9_000, of: -5) == .leave)
  }
}
