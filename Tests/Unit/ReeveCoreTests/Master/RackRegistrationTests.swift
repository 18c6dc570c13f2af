import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

private let room = Resources(cpuMillis: 4_000)

@Suite("Master core: registrations of racks") struct RackRegistrationTests {
  var master = MasterStory()

  /// Submits three tasks. Task 1 waits at the rack, tasks 2 and 3 run.
  init() {
    master.connect()
    _ = master.place("n1")
    master.turn(.submitted(master.request(), .of(3)))
    master.offer(room)
    master.report { [starts = [master.start(2), master.start(3)]] in $0.started = starts }
  }

  @Test mutating func `tasks that a registration lacks are queued, and count as lost if they ran`() {
    let running = master.start(2)
    var registration = RackReport()
    registration.started = [running]
    master.connect(on: SessionNumber(2), registering: registration)
    #expect(master.state(1) == .queued)
    #expect(master.state(2) == .running)
    #expect(master.state(3) == .queued)
    #expect((1...3).map { master.losses($0) } == [0, 0, 1])
    #expect(master.core.violations() == [])
  }

  /// Our rack schedulers never send this. The master must not crash if another one does.
  @Test mutating func `a start that is repeated in one message counts once`() {
    let start = master.start(1)
    let before = master.entries.count
    master.report { $0.started = [start, start] }
    #expect(Array(master.entries[before...]) == [.started([start])])
    #expect(master.state(1) == .running)
    #expect(master.core.violations() == [])
  }

  @Test mutating func `attempts in a registration continue`() {
    var registration = RackReport()
    registration.waiting = [master.named(1)]
    registration.started = [master.start(2)]
    registration.ends = [master.end(3)]
    let before = master.entries.count
    master.connect(on: SessionNumber(2), registering: registration)
    #expect(Array(master.entries[before...]) == [.ended(registration.ends)])
    #expect(master.kills == [])
  }

  @Test mutating func `a registration with an old attempt's end still lacks the current attempt`() {
    let old = master.end(1, .exitCode)
    master.report { [lost = master.lost(1)] in $0.lost = [lost] }
    master.offer(room)
    #expect(master.attempt(1) != old.attempt)
    var registration = RackReport()
    registration.started = [master.start(2), master.start(3)]
    registration.ends = [old]
    master.connect(on: SessionNumber(2), registering: registration)
    #expect(master.state(1) == .queued)
  }

  @Test mutating func `a waiting attempt that is over is killed`() {
    let old = master.named(1)
    master.report { $0.returned = [old] }
    var registration = RackReport()
    registration.waiting = [old]
    registration.started = [master.start(2), master.start(3)]
    master.connect(on: SessionNumber(2), registering: registration)
    #expect(master.kills.map(\.attempt) == [old.attempt])
  }

  @Test mutating func `messages from an old session are ignored`() {
    let end = master.end(2)
    master.turn(.rackConnected(SessionNumber(2), RackHello(rack: "r", address: "r", incarnation: 7)))
    #expect(master.sent.first == .refuseRack(SessionNumber(1), "rack r has opened a newer session"))
    master.report(on: SessionNumber(1)) { $0.ends = [end] }
    #expect(master.newEntries == [])
    #expect(master.state(2) == .running)
  }

  @Test mutating func `a new process of a rack gets a higher generation, the same one keeps its own`() {
    let first = master.core.state.registry[RackNumber(1)].generation
    master.connect(on: SessionNumber(2))
    #expect(master.core.state.registry[RackNumber(1)].generation == first)
    master.connect(on: SessionNumber(3), incarnation: 8)
    #expect(master.core.state.registry[RackNumber(1)].generation > first)
  }

  @Test mutating func `a kill is repeated in the rack's next session`() {
    master.turn(.ordered(master.request(), .cancel, [TaskSelector(job: "j", task: "t1")]))
    #expect(master.kills.map(\.attempt) == [master.attempt(2)])
    var registration = RackReport()
    registration.started = [master.start(2), master.start(3)]
    master.connect(on: SessionNumber(2), registering: registration)
    #expect(master.kills.map(\.attempt) == [master.attempt(2)])
  }

  @Test
  mutating func `a new leader has the same state and continues with the running attempts`() {
    var next = MasterStory(after: master.entries)
    let attempts = (1...3).map { master.attempt($0) }
    var registration = RackReport()
    registration.started = [master.start(2), master.start(3)]
    next.connect(on: SessionNumber(1), registering: registration)
    next.offer(room)
    #expect((2...3).map { next.attempt($0) } == Array(attempts.dropFirst()))
    #expect(next.launches.map(\.task) == [1])
    #expect(next.attempt(1) > attempts[2])
    #expect(next.core.state == next.replayed)
  }
}
