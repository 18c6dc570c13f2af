import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Cores: requeue, signals and suspension") struct AttemptControlTests {
  private let signal = AttemptControl.Action.signal(TaskSignal(number: 10, to: .all))

  private func runningTask(_ choice: NodeLossChoice = .requeue) -> MasterStory {
    var (master, spec) = (MasterStory(), JobSpec.of(1))
    (spec.templates[0].onNodeLoss, spec.mayWaitForNodes) = (choice, true)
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

  @Test func `an attempt that returns with its lost node is still suspended`() {
    var master = runningTask()
    master.order(.control(.setSuspended(true)), "j")
    master.report { [lost = master.lost(1)] in $0.lost = [lost] }
    master.report { [start = master.start(1)] in $0.started = [start] }
    #expect(master.controls.map(\.action) == [.setSuspended(true)])
    master.order(.control(.setSuspended(false)), "j")
    #expect(master.controls.map(\.action) == [.setSuspended(false)])
  }

  @Test func `a node that reconnects gets missed signals once, and the last suspension each time`() {
    var (rack, commands) = (RackStory.rack([1]), RackCommands())
    let held = [AttemptID(1).held(on: 1, .cores(1))]
    rack.at(1, .nodeConnected(3, .node(1, .cores(2), running: held, serial: 1)), .nodeDisconnected(3, 1))
    commands.controls = [.setSuspended(true), .setSuspended(false), signal].map { AttemptControl($0, for: 1) }
    rack.at(2, .masterOrdered(1, commands))
    rack.at(3, .nodeConnected(4, .node(1, .cores(2), running: held, serial: 2)))
    #expect(rack.commands[1]?.controls.map(\.action) == [.setSuspended(false), signal])
    rack.at(4, .nodeConnected(5, .node(1, .cores(2), running: held, serial: 3)))
    #expect(rack.commands[1]?.controls.map(\.action) == [.setSuspended(false)])
  }

  @Test func `the time limit and its warning stand still during a suspension`() {
    var (agent, template) = (AgentStory.welcomed(), TaskTemplate.needing(.cores(1)))
    (template.timeLimit, template.warning) = (
      .milliseconds(100), TimeWarning(signal: 10, before: .milliseconds(50))
    )
    agent.at(0, .rackOrdered(1, .launch(.of([1], as: 1, carrying: [template.numbered(1)]))))
    agent.at(0, .started(1, .ms(0)))
    var times: [Int64] = []
    for time in Int64(1)...600 {
      var commands = NodeCommands()
      if let isSuspended = [10: true, 110: true, 210: false, 260: true, 460: false][time] {
        commands.controls = [AttemptControl(.setSuspended(isSuspended), for: 1)]
      }
      agent.at(time, .rackOrdered(1, commands))
      for case .warn in agent.effects { times.append(time) }
      for case .kill in agent.effects { times.append(time) }
    }
    #expect(times == [250, 500])
  }
}

extension MasterStory {
  var controls: [AttemptControl] { rackCommands.flatMap(\.controls) }
}
