import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Cores: requeues and signals") struct AttemptControlTests {
  private let signal = AttemptSignal(TaskSignal(number: 10, to: .all), for: 1)

  private func runningTask(_ choice: NodeLossChoice = .requeue) -> MasterStory {
    var master = MasterStory()
    var spec = JobSpec.of(1)
    spec.templates[0].onNodeLoss = choice
    spec.mayWaitForNodes = true
    master.connect()
    _ = master.place("n1")
    master.submit(spec)
    master = MasterStory(
      after: master.entries + [.assigned(1, first: AttemptID(term: 1, number: 1), tasks: [1])]
    )
    register(&master)
    return master
  }

  private func register(_ master: inout MasterStory) {
    var report = RackReport()
    report.started = [master.start(1)]
    master.connect(registering: report)
  }

  @Test(arguments: [false, true]) func `a requeue outlives its leader and a success, but not a cancel`(
    isCancelled: Bool
  ) {
    var master = runningTask()
    master.order(.requeue(alsoEnded: false), "j")
    if isCancelled { master.order(.cancel, "j") }
    master.order(.requeue(alsoEnded: false), "j")
    master = MasterStory(after: master.entries)
    register(&master)
    #expect(master.kills.map(\.reason) == [isCancelled ? .cancelled : .requeued])
    master.report { [end = master.end(1)] in $0.ends = [end] }
    #expect(master.state(1) == (isCancelled ? .cancelled : .queued))
    #expect(master.core.state.retryStates[1]?.retries == (isCancelled ? nil : 0))
  }

  @Test func `a requeued task that must never run twice at once waits for its lost node`() {
    var master = runningTask(.wait)
    master.order(.requeue(alsoEnded: false), "j")
    master.report { [lost = master.lost(1)] in $0.lost = [lost] }
    #expect(master.state(1) == .running)
  }

  @Test func `a node that reconnects gets missed signals once`() {
    var rack = RackStory.rack([1])
    var commands = RackCommands()
    let held = [AttemptID(1).held(on: 1, .cores(1))]
    rack.at(1, .nodeConnected(3, .node(1, .cores(2), running: held, serial: 1)), .nodeDisconnected(3, 1))
    commands.signals = [signal, signal]
    rack.at(2, .masterOrdered(1, commands))
    rack.at(3, .nodeConnected(4, .node(1, .cores(2), running: held, serial: 2)))
    #expect(rack.commands[1]?.signals == [signal])
    rack.at(4, .nodeConnected(5, .node(1, .cores(2), running: held, serial: 3)))
    #expect(rack.commands.values.flatMap(\.signals).isEmpty)
  }
}
