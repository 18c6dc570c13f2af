import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Agent core: checkpoints") struct CheckpointTests {
  var story = AgentStory.welcomed()

  /// Starts attempt 1 at 1 s.
  private mutating func run(
    every interval: TimeSpan = .seconds(10),
    warning: TimeWarning? = nil,
    limit: TimeSpan? = nil
  ) {
    var template = TaskTemplate.needing(.cores(1), timeLimit: limit, grace: .seconds(2)).numbered(1)
    template.template.checkpoint = CheckpointRule(directory: "state", interval: interval, warning: warning)
    story.at(1_000, .rackOrdered(1, .launch(.of([1], as: 1, carrying: [template]))))
    story.at(1_000, .started(1, .ms(1_000)))
  }

  private func order(_ reason: FailureReason) -> AgentEvent {
    var commands = NodeCommands()
    commands.kills = [KillCommand(attempt: 1, reason: reason)]
    return .rackOrdered(1, commands)
  }

  @Test mutating func `a checkpoint begins one interval after the previous one began`() {
    run()
    #expect(story.core.nextDeadline == Now.ms(11_000).boot)
    story.at(11_000)
    #expect(story.effects == [.save(1)])
    #expect(story.core.nextDeadline == nil)
    story.at(13_000, .checkpointMade(1))
    #expect(story.core.nextDeadline == Now.ms(21_000).boot)
    story.at(21_000)
    #expect(story.effects == [.save(1)])
  }

  @Test mutating func `a slow checkpoint is followed by an equally long pause`() {
    run()
    story.at(11_000)
    story.at(31_000, .checkpointMade(1))
    #expect(story.core.nextDeadline == Now.ms(51_000).boot)
  }

  @Test mutating func `a task that needs a signal gets it before the checkpoint`() {
    run(warning: TimeWarning(signal: 10, before: .seconds(3)))
    story.at(8_000)
    #expect(story.effects == [.warn(1, signal: 10)])
    story.at(10_999)
    #expect(story.effects == [])
    story.at(11_000)
    #expect(story.effects == [.save(1)])
    story.at(12_000, .checkpointMade(1))
    #expect(story.core.nextDeadline == Now.ms(18_000).boot)
  }

  @Test mutating func `a requested checkpoint is made at once, or after the current one`() {
    run(warning: TimeWarning(signal: 10, before: .seconds(3)))
    story.at(8_000)
    story.at(8_100, .checkpointAsked(1))
    #expect(story.effects == [.save(1)])
    story.at(8_200, .checkpointAsked(1))
    #expect(story.effects == [])
    story.at(8_300, .checkpointMade(1))
    #expect(story.effects == [.save(1)])
    story.at(8_400, .checkpointMade(1))
    story.at(11_000)
    #expect(story.effects == [])
  }

  @Test(arguments: [FailureReason.preempted, .timedOut])
  mutating func `a preempted or timed out task is saved before it is killed`(_ reason: FailureReason) {
    run(limit: reason == .timedOut ? .seconds(5) : nil)
    if reason == .timedOut { story.at(6_000) } else { story.at(6_000, order(reason)) }
    #expect(story.effects == [.save(1)])
    story.at(7_000, .checkpointMade(1))
    #expect(story.effects == [.kill(1, reason, grace: .seconds(2))])
    story.at(100_000)
    #expect(story.effects == [])
  }

  @Test mutating func `another checkpoint is made before the end if one is under way`() {
    run(warning: TimeWarning(signal: 10, before: .seconds(3)))
    story.at(8_000)
    story.at(11_000)
    story.at(11_500, order(.preempted))
    #expect(story.effects == [.warn(1, signal: 10)])
    story.at(12_000, .checkpointMade(1))
    #expect(story.effects == [])
    story.at(14_500)
    #expect(story.effects == [.save(1)])
    story.at(15_000, .checkpointMade(1))
    #expect(story.effects == [.kill(1, .preempted, grace: .seconds(2))])
  }

  @Test mutating func `a preempted task is killed after 60 s without a checkpoint`() {
    run()
    story.at(5_000, order(.preempted))
    #expect(story.effects == [.save(1)])
    story.at(64_999)
    #expect(story.effects == [])
    story.at(65_000)
    #expect(story.effects == [.kill(1, .preempted, grace: .seconds(2))])
    story.at(66_000, .checkpointMade(1))
    #expect(story.effects == [])
  }

  @Test mutating func `a cancelled task is killed at once, even during its last checkpoint`() {
    run()
    story.at(5_000, order(.preempted))
    story.at(5_100, order(.cancelled))
    #expect(story.effects == [.kill(1, .cancelled, grace: .seconds(2))])
    story.at(5_200, .checkpointMade(1))
    #expect(story.effects == [])
  }

  @Test(arguments: [false, true])
  mutating func `a task can request checkpoints during its grace period`(isCancelled: Bool) {
    run()
    story.at(5_000, order(.preempted))
    if isCancelled { story.at(5_050, order(.cancelled)) }
    story.at(5_100, .checkpointMade(1))
    for time: Int64 in [5_200, 5_400] {
      story.at(time, .checkpointAsked(1))
      #expect(story.effects == [.save(1)])
      story.at(time + 100, .checkpointMade(1))
      #expect(story.effects == [])
    }
    story.at(100_000)
    #expect(story.effects == [])
  }

  @Test mutating func `a request outlasts the kill command that a slow checkpoint has delayed`() {
    run()
    story.at(5_000, order(.preempted))
    story.at(6_000, .checkpointAsked(1))
    story.at(65_000)
    #expect(story.effects == [.kill(1, .preempted, grace: .seconds(2))])
    story.at(66_000, .checkpointMade(1))
    #expect(story.effects == [.save(1)])
  }

  @Test mutating func `an ended task isn't saved any more`() {
    run()
    story.at(5_000, .ended(AttemptID(1).end(on: 7)))
    story.at(11_000, .checkpointAsked(1))
    #expect(!story.effects.contains(.save(1)))
    #expect(story.core.nextDeadline == nil)
  }

  @Test func `checkpoints continue after a restart of the agent`() {
    let saved = RecoveredAttempt(
      start: AttemptID(1).start(on: 7),
      resources: .cores(1),
      checkpoint: CheckpointRule(directory: "state", interval: .seconds(10))
    )
    var story = AgentStory.agent(running: [saved])
    story.at(10_000)
    #expect(story.effects == [.save(1)])
  }
}
