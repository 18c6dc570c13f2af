import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: interrupted nodes") struct InterruptionTests {
  private var master = MasterStory()

  /// Starts a task on node 1.
  private mutating func run(_ choice: NodeLossChoice = .requeue, retry: RetryRule = RetryRule()) {
    master.connect()
    _ = master.place("n1")
    var spec = JobSpec.of(1, id: "j")
    spec.templates[0].onNodeLoss = choice
    spec.templates[0].retry = retry
    master.submit(spec)
    say(.up, nil)
    master.offer(.cores(1))
    master.report { [start = master.start(1)] in $0.started = [start] }
    master.offer(.zero, largest: .cores(4, memory: 64))
  }

  private mutating func say(_ state: NodeStatus.Liveness, _ stage: InterruptionStage?, losing: Bool = false) {
    var status = NodeStatus(number: 1, name: "n1", state: state, total: .cores(4, memory: 64))
    status.health = NodeHealth(problem: stage == nil ? "" : "reclaimed", interruption: stage)
    let lost = losing ? [master.lost(1)] : []
    master.report {
      $0.nodes = [status]
      $0.lost = lost
    }
  }

  private mutating func endAttempt(_ reason: FailureReason = .interrupted) {
    master.report { [end = master.attempt(1)] in
      $0.ends = [TaskEnd(attempt: end, task: 1, node: 1, reason: reason, ended: .ms(0))]
    }
  }

  private var isListed: Bool { master.core.state.registry.has(NodeNumber(1)) }

  private var isRequeuedForFree: Bool {
    let retryState = master.core.state.retryStates[1]
    return master.state(1) == .queued && retryState?.reason == .interrupted && retryState?.retries == 0
      && retryState?.losses == 0
  }

  @Test(arguments: [NodeLossChoice.requeue, .wait])
  mutating func `an interrupted task is requeued without a retry, and explain says why`(
    choice: NodeLossChoice
  ) {
    run(choice)
    say(.up, .draining)
    master.offer(.zero)
    endAttempt()
    #expect(isRequeuedForFree && master.replayed == master.core.state)
    master.turn(.asked(master.request(), .explain(TaskSelector(job: "j", task: "t0"))))
    guard case .answered(_, .explained(let why))? = master.sent.first else { return #expect(Bool(false)) }
    #expect(why.sentence.contains("Node \"n1\" is interrupted.") && !why.sentence.contains("resume"))
    #expect(why.sentence.contains("requeued because its node \"n1\" was interrupted"))
  }

  @Test(arguments: [FailureReason.preempted, .interrupted])
  mutating func `a task that may not run again fails with the reason of its eviction`(reason: FailureReason) {
    run(.fail)
    endAttempt(reason)
    #expect(master.state(1) == .failed && master.core.state.jobs.jobs[0].lastEnd.reason == reason)
  }

  @Test(arguments: [FailureReason.preempted, .interrupted])
  mutating func `the eviction of a task that may not run again uses a retry`(reason: FailureReason) {
    run(.fail, retry: RetryRule(limit: 1, reasons: [.preempted, .nodeLost]))
    endAttempt(reason)
    #expect(master.state(1) == .queued && master.core.state.retryStates[1]?.retries == 1)
    #expect(master.replayed == master.core.state)
  }

  @Test mutating func `a task that may not run again is interrupted by a machine that ends early`() {
    run(.fail)
    say(.lost, .draining, losing: true)
    #expect(master.state(1) == .failed && master.core.state.jobs.jobs[0].lastEnd.reason == .interrupted)
  }

  @Test mutating func `a machine that ends early is no loss, also if a new rack scheduler reports it`() {
    run()
    say(.up, .draining)
    say(.unknown, nil)
    say(.lost, nil, losing: true)
    #expect(isRequeuedForFree && !isListed)
  }

  @Test mutating func `a node whose notice was withdrawn is lost like any other`() {
    run()
    say(.up, .draining)
    say(.up, nil)
    say(.lost, nil, losing: true)
    #expect(master.losses(1) == 1 && isListed)
  }

  @Test mutating func `a silent node leaves at once only if it has handed everything over`() {
    run()
    endAttempt()
    say(.suspect, .draining)
    say(.up, .handedOver)
    #expect(isListed)
    say(.suspect, .handedOver)
    #expect(!isListed)
  }

  @Test mutating func `a task that waits for its node keeps waiting, because it may still run there`() {
    run(.wait)
    say(.lost, .draining, losing: true)
    #expect(master.state(1) == .running && isListed)
  }
}
