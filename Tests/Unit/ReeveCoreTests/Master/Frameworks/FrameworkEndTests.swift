import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: the end of a framework") struct FrameworkEndTests {
  var master = MasterStory.withFourNodes()

  private mutating func firstJob() -> JobProgress? {
    master.turn(.asked(master.request(), .jobs(Query.JobFilter(all: true, before: 2))))
    if case .answered(_, .jobs(let jobs, _))? = master.sent.first { return jobs.first }
    return nil
  }

  private mutating func launch(_ count: Int, on session: SessionNumber = 11) {
    master.demand(count, of: .cores(1), on: session)
    master.accept(master.offered(on: session).map(\.id), count, of: "f", on: session)
  }

  @Test(arguments: [nil] + FrameworkEnd.Outcome.allCases, [FailureReason.none, .signal])
  mutating func `the outcome decides the state of the job and of its dependents`(
    outcome: FrameworkEnd.Outcome?,
    firstEnd: FailureReason
  ) {
    launch(2)
    var dependent = JobSpec.of(1)
    dependent.externalDependencies = [
      ExternalDependency(entry: 0, job: "f", task: "", DependencyKind(.succeeded, isEach: false))
    ]
    master.submit(dependent)
    master.report { [end = master.end(1, firstEnd)] in $0.ends = [end] }
    let progress = FrameworkProgress(unit: "calls", total: 9, completed: 9)
    master.say(.progress(progress), on: 11)
    #expect(firstJob()?.work == progress && master.state(3) == .blocked)
    master.say(.tearDown(outcome), on: 11)
    master.report { [end = master.end(2, .signal)] in $0.ends = [end] }
    let expected = outcome ?? (firstEnd == .none ? .completed : .failed)
    #expect(master.state(3) == (expected == .completed ? .assigned : .failed))
    master = MasterStory(after: master.entries)
    let job = firstJob()
    #expect(job?.shown == expected.rawValue && job?.work == progress && master.core.violations() == [])
  }

  @Test mutating func `a framework that vanishes with unfinished work is cancelled`() {
    master.subscribe("f", on: 11, failover: .zero)
    master.say(.progress(FrameworkProgress(unit: "calls", total: 9)), on: 11)
    master.turn(.frameworkDisconnected(11))
    #expect(firstJob()?.shown == "cancelled")
  }

  @Test(arguments: [0, 1]) mutating func `cancelling the job ends its framework`(tasks: Int) {
    if tasks > 0 { launch(tasks) }
    master.order(.cancel, "f")
    #expect(master.sent.contains { if case .refuseFramework(11, _) = $0 { true } else { false } })
    #expect(
      master.kills.count == tasks
        && master.core.state.frameworks[FrameworkNumber(1)].end?.outcome == .cancelled
    )
  }

  @Test mutating func `an ID starts a new job after its end, and the old framework can't take that over`() {
    launch(1)
    master.say(.tearDown(nil), on: 11)
    master.subscribe("f", on: 12)
    #expect(
      master.sent == [
        .welcomed(12, FrameworkWelcome(framework: "f", job: "2", term: Term(1), isResumed: false))
      ]
    )
    launch(1, on: 12)
    master.turn(.frameworkSubscribed(13, FrameworkInfo(id: "f"), resuming: "f"))
    #expect(master.sent.contains { if case .refuseFramework(13, _) = $0 { true } else { false } })
    #expect(master.core.state.jobs.jobs.map(\.spec.id) == ["1", "1", "f", "f"])
    #expect(master.core.state.jobs.jobs.map(\.spec.fileID) == ["f", "f", "2", "2"])
    master.say(.kill(["a-0"]), on: 12)
    #expect(master.kills.map(\.attempt) == [master.attempt(2)])
    master.order(.cancel, "f")
    #expect(master.core.state.frameworks[FrameworkNumber(2)].end?.outcome == .cancelled)
    #expect(master.replayed == master.core.state && master.core.violations() == [])
  }

  @Test mutating func `the owner of an open job can close it as completed, like a framework`() {
    var spec = JobSpec.of(1, id: "j")
    spec.isOpen = true
    master = MasterStory()
    master.connect()
    _ = master.place("n")
    master.submit(spec)
    master.offer(.cores(9, memory: 64))
    var dependent = JobSpec.of(1, id: "later")
    dependent.externalDependencies = [ExternalDependency(entry: 0, job: "j", task: "")]
    master.order(.complete, "j")
    #expect(firstJob()?.isOpen == true)
    master.report { [end = master.end(1, .exitCode)] in $0.ends = [end] }
    master.order(.complete, "j")
    master.submit(dependent)
    #expect(firstJob()?.shown == "completed" && master.state(2) == .assigned)
    #expect(master.replayed == master.core.state && master.core.violations() == [])
  }
}
