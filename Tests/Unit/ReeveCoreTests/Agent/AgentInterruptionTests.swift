import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Agent core: interruptions") struct AgentInterruptionTests {
  private var story = AgentStory.welcomed()
  private let draining = NodeHealth(problem: "reclaimed", interruption: .draining, stopTime: .ms(90_000))

  /// Starts attempt 1 at 1 s.
  private mutating func run(grace: Int64 = 5, warning: TimeWarning? = nil, checkpoint: CheckpointRule? = nil)
  {
    var template = TaskTemplate.needing(.cores(4), grace: .seconds(grace)).numbered(1)
    template.template.warning = warning
    template.template.checkpoint = checkpoint
    story.at(1_000, .rackOrdered(1, .launch(.of([1], as: 1, carrying: [template]))))
    story.at(1_000, .started(1, .ms(1_000)))
  }

  private func notice(_ seconds: Int64) -> AgentEvent {
    .interrupted(cause: "reclaimed", within: .seconds(seconds))
  }

  private func rule(warnedBefore seconds: Int64) -> CheckpointRule {
    CheckpointRule(directory: "state", warning: TimeWarning(signal: 10, before: .seconds(seconds)))
  }

  /// The effects of the last turn, without reports.
  private var actions: [AgentEffect] { story.effects.filter { if case .report = $0 { false } else { true } } }

  @Test mutating func `a task with a checkpoint is warned, saved and stopped at once, and then handed over`()
  {
    run(checkpoint: rule(warnedBefore: 3))
    story.at(10_000, notice(120))
    #expect(actions == [.warn(1, signal: 10)] && story.reported.health == draining)
    story.at(13_000)
    #expect(actions == [.save(1)])
    story.at(14_000, .checkpointMade(1))
    #expect(actions == [.kill(1, .interrupted, grace: .seconds(5))])
    story.at(14_500, .handedOver)
    #expect(story.effects == [])
    story.at(15_000, .ended(AttemptID(1).end(on: 7, .interrupted)))
    #expect(actions == [.handOver] && story.reported.ends.map(\.reason) == [.interrupted])
    story.at(16_000, .handedOver)
    #expect(story.reported.health?.interruption == .handedOver && story.core.nextDeadline == nil)
  }

  @Test(arguments: [true, false])
  mutating func `a result doesn't wait for its epilog, but the agent's exit does`(endsFirst: Bool) {
    run()
    story.core.useHooks(unfinished: [1: ""], ended: [], failure: nil)
    let end = AgentEvent.ended(AttemptID(1).end(on: 7, .interrupted))
    story.at(10_000, endsFirst ? end : notice(120))
    story.at(11_000, endsFirst ? notice(120) : end)
    #expect(story.reported.ends.map { $0.detail?.awaitsEpilog == true } == [false])
    #expect(!actions.contains(.handOver))
    story.at(12_000, .interruptionWithdrawn)
    #expect(story.reported.health?.problem == "waiting for the epilog of earlier tasks")
    story.at(13_000, notice(120))
    story.at(14_000, .hookEnded(1, .passed))
    #expect(actions == [.handOver] && story.reported.ends.isEmpty)
  }

  @Test mutating func `a failed epilog names the owner of an attempt that has ended under an earlier agent`()
  {
    story.core.useHooks(unfinished: [1: "eve"], ended: [], failure: nil)
    story.at(1_000)
    story.at(2_000, .hookEnded(1, .failed("stuck")))
    #expect(story.core.health.hookFailure == HookFailure(.epilog, user: "eve"))
  }

  @Test mutating func `a checkpoint and the grace period end before a window, and a check follows it`() {
    run(checkpoint: rule(warnedBefore: 3))
    var commands = NodeCommands()
    commands.windows = [WallTime.ms(50_000)..<WallTime.ms(60_000)]
    story.at(11_999, .rackOrdered(1, commands), .checked(.probe, problem: nil))
    #expect(actions == [.storeWindows(commands.windows ?? [])])
    story.at(11_999, .rackOrdered(1, commands))
    #expect(actions == [])
    story.at(12_000)
    #expect(actions == [.warn(1, signal: 10)])
    story.at(15_000)
    #expect(actions == [.save(1)])
    story.at(45_000)
    #expect(actions == [.kill(1, .preempted, grace: .seconds(5))])
    story.at(50_000, .ended(AttemptID(1).end(on: 7, .preempted)))
    story.at(60_000)
    #expect(!story.core.health.isHealthy)
    story.at(61_000, .checked(.probe, problem: "no mount"))
    #expect(story.core.health.problem == "no mount")
  }

  @Test mutating func `another task runs on, and gets its warning and its grace period before the deadline`()
  {
    run(warning: TimeWarning(signal: 12, before: .seconds(20)))
    story.at(10_000, notice(120))
    #expect(actions == [] && story.core.nextDeadline == Now.ms(95_000).boot)
    story.at(95_000)
    #expect(actions == [.warn(1, signal: 12)] && story.core.nextDeadline == Now.ms(115_000).boot)
    story.at(115_000)
    #expect(actions == [.kill(1, .interrupted, grace: .seconds(5))])
  }

  @Test mutating func `a short notice cuts the time of the program, of the save and of the grace period`() {
    run(grace: 600, checkpoint: rule(warnedBefore: 100))
    story.at(10_000, notice(24))
    story.at(18_000)
    #expect(actions == [.save(1)])
    story.at(21_999)
    #expect(actions == [])
    story.at(22_000)
    #expect(actions == [.kill(1, .interrupted, grace: .seconds(6))])
  }

  @Test mutating func `a task in a long grace period is killed in time, and keeps its reason`() {
    run(grace: 600)
    story.at(2_000, .rackOrdered(1, .kill(1)))
    story.at(10_000, notice(120))
    story.at(119_999)
    #expect(actions == [])
    story.at(120_000)
    #expect(actions == [.kill(1, .cancelled, grace: .zero)] && story.core.nextDeadline == nil)
  }

  @Test mutating func `only an earlier deadline replaces the first one`() {
    run()
    story.at(10_000, notice(120))
    story.at(11_000, notice(600))
    #expect(story.effects == [] && story.core.nextDeadline == Now.ms(115_000).boot)
    story.at(12_000, notice(40))
    #expect(story.core.nextDeadline == Now.ms(37_000).boot)
  }

  @Test mutating func `waiting and new launches return to the rack, even if all checks pass`() {
    run()
    story.at(2_000, .rackOrdered(1, .launch(.of([2], as: 1))))
    story.at(2_010, notice(120))
    #expect(story.reported.refused.map(\.attempt) == [2])
    story.at(3_000, .checked(.supervisor, problem: "stopped"), .checked(.supervisor, problem: nil))
    #expect(story.effects == [])
    story.at(4_000, .rackOrdered(1, .launch(.of([3], as: 1))))
    #expect(story.reported.refused.map(\.attempt) == [3])
  }

  @Test(arguments: [
    (FailureReason.nodeLost, FailureReason.interrupted), (.none, .none), (.exitCode, .exitCode),
  ])
  mutating func `only ends by the shutdown become interruptions`(
    found: FailureReason,
    reported: FailureReason
  ) {
    run()
    story.at(10_000, notice(25), .ended(AttemptID(1).end(on: 7, found)))
    #expect(story.reported.ends.map(\.reason) == [reported])
  }

  @Test mutating func `a node drains itself without a rack, and registers with the results`() {
    run()
    story.at(5_000, .rackDisconnected(1))
    story.at(10_000, notice(120))
    story.at(115_000)
    #expect(story.effects == [.kill(1, .interrupted, grace: .seconds(5))])
    story.at(116_000, .ended(AttemptID(1).end(on: 7, .interrupted)))
    story.at(117_000, .rackConnected(2))
    guard case .state(_, let registration)? = story.effects.first else { return #expect(Bool(false)) }
    #expect(registration.health == draining && registration.ends.map(\.reason) == [.interrupted])
  }

  @Test mutating func `a withdrawn notice returns the node to service, and its tasks continue`() {
    run()
    story.at(10_000, notice(120))
    story.at(20_000, .interruptionWithdrawn)
    #expect(story.reported.health == .healthy && story.core.nextDeadline == nil)
  }
}
