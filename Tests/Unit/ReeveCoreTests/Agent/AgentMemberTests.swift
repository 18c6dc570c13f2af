import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Agent core: members of gangs") struct AgentMemberTests {
  var story = AgentStory.welcomed()

  /// Starts a member. Attempt 1 is the first.
  private mutating func run(_ attempt: AttemptID) {
    var template = TaskTemplate.needing(.cores(1), timeLimit: .seconds(50), grace: .seconds(2)).numbered(1)
    template.template.checkpoint = CheckpointRule(directory: "state")
    var batch = LaunchBatch.of([attempt], as: 1, carrying: [template])
    batch.add(GangLaunch(first: 1, addresses: ["a", "b"]))
    story.at(1_000, .rackOrdered(1, .launch(batch)))
    story.at(1_000, .started(attempt, .ms(1_000)))
  }

  private func kill(_ attempt: AttemptID, _ reason: FailureReason) -> AgentEvent {
    var commands = NodeCommands()
    commands.kills = [KillCommand(attempt: attempt, reason: reason)]
    return .rackOrdered(1, commands)
  }

  @Test(arguments: [1, 2] as [AttemptID])
  mutating func `only the first member has a time limit and saves checkpoints`(attempt: AttemptID) {
    run(attempt)
    story.at(700_000)
    #expect(story.effects == (attempt == 1 ? [.save(1)] : []))
  }

  @Test(arguments: [true, false])
  mutating func `a preempted member waits for the first one's checkpoint, but not for ever`(isSaved: Bool) {
    run(2)
    story.at(2_000, kill(2, .preempted))
    #expect(story.effects == [])
    if isSaved { story.at(3_000, kill(2, .gangStopped)) } else { story.at(62_000) }
    #expect(story.effects == [.kill(2, isSaved ? .gangStopped : .preempted, grace: .seconds(2))])
  }

  @Test mutating func `a member still waits for the checkpoint after a restart of its agent`() {
    let member = RecoveredAttempt(
      start: AttemptID(2).start(on: 7),
      memberRank: 1,
      resources: .cores(1),
      checkpoint: CheckpointRule(directory: "state", interval: .seconds(1))
    )
    story = AgentStory.welcomed(running: [member])
    story.at(2_000, kill(2, .preempted))
    #expect(story.effects == [])
  }

  @Test mutating func `a member can't resize itself`() {
    run(1)
    let change = ResourceChange(cpuMillis: .to(2_000))
    story.at(2_000, .resizeAsked(ResizeRequest(ticket: 1, attempt: 1, change: change, memoryUsed: 0)))
    let isRefused = if case .answer(1, .failure)? = story.effects.first { true } else { false }
    #expect(isRefused)
  }
}
