import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: preemption by priority") struct PreemptionTests {
  var master = MasterStory()

  init() {
    master.connect()
    _ = master.place("n1")
    master.order(.policy(PolicySetting(.priority, preempts: true)))
  }

  private var ordered: [RackCommands] {
    master.commands.compactMap { if case .order(_, let commands) = $0 { commands } else { nil } }
  }
  private var reservations: [ReservationRequest] { ordered.flatMap(\.reservations) }

  /// Runs four tasks with this priority, which use all four cores.
  private mutating func fill(_ priority: Int32 = 0) {
    master.offer(.cores(4))
    master.submit(.of(4, id: "low", priority: priority))
    full(priority)
    let starts = (1...4).map { master.start($0) }
    master.report {
      $0.started = starts
      $0.nodes = [NodeStatus(number: 1, name: "n1", state: .up, total: .cores(4))]
    }
  }

  /// Reports that all cores are used by tasks with this priority.
  private mutating func full(_ priority: Int32 = 0) {
    var offer = RackOffer(node: 1, free: .zero, total: .cores(4))
    offer.nodes[0].occupants = 4
    offer.lowestPriorities = [RackOffer.RolePriority(role: 1, priority: priority)]
    master.report { $0.offer = offer }
  }

  private mutating func wait(_ ms: Int64) {
    master.time += ms
    master.turn()
  }

  @Test mutating func `a task that doesn't fit preempts lower priorities after 20 ms`() {
    fill()
    master.submit(.of(1, id: "high", cores: 2, priority: 5))
    full()
    #expect(reservations == [])
    wait(20)
    #expect(reservations.map(\.preemption) == [ReservationRequest.Preemption(role: 1, below: 5)])
    #expect(reservations.map(\.suggestedNode) == [1])
    wait(20)
    #expect(reservations == [], "once is enough")
    #expect(explained("high/t0")?.code == .preempting)

    let ends = [3, 4].map { master.end($0, .preempted) }
    let victims = [3, 4].map { PreemptedAttempt(attempt: master.attempt($0), for: 1) }
    master.report { $0.preempted = victims }
    master.report {
      $0.ends = ends
      $0.grantedReservations = [GrantedReservation(id: 1, node: 1)]
    }
    #expect(
      ordered.flatMap(\.reservationUses) == [ReservationUse(attempt: master.attempt(5), reservation: 1)]
    )
    // A preempted task waits in the rack's backlog, behind the reservation.
    #expect((3...5).map { master.state($0) } == [.assigned, .queued, .assigned])
    let retryState = master.core.state.retryStates[4]
    #expect(retryState?.retries == 0 && retryState?.preemptions == 1 && retryState?.preemptor == 5)
    #expect(explained("low/t3")?.sentence.contains("preempted for high/t0 (priority 5)") == true)
    #expect(master.core.violations() == [])
    #expect(master.replayed == master.core.state)
  }

  @Test mutating func `no further victims are chosen while a preempting rack reconnects`() {
    fill()
    master.submit(.of(1, id: "high", cores: 2, priority: 5))
    wait(20)
    #expect(reservations.count == 1)
    var registration = RackReport()
    registration.started = (1...4).map { master.start($0) }
    master.connect(on: SessionNumber(1), registering: registration)
    full()
    #expect(reservations == [])
    wait(1_000)
    #expect(reservations == [])
    wait(4_000)
    #expect(reservations.count == 1)
  }

  private mutating func explained(_ task: String) -> Explanation? {
    let parts = task.split(separator: "/").map(String.init)
    master.turn(.asked(master.request(), .explain(TaskSelector(job: parts[0], task: parts[1]))))
    return master.sent.lazy.compactMap {
      if case .answered(_, .explained(let explanation)) = $0 { explanation } else { nil }
    }.first
  }

  @Test mutating func `tasks don't preempt equal priorities, or any if the policy forbids it`() {
    fill(5)
    master.submit(.of(1, id: "high", priority: 5))
    full(5)
    wait(20)
    #expect(reservations == [])
    master.order(.policy(PolicySetting(.priority)))
    master.order(.priority(9), "high")
    wait(20)
    #expect(reservations == [])
    master.order(.policy(PolicySetting(.priority, preempts: true)))
    wait(20)
    #expect(reservations.map(\.preemption) == [ReservationRequest.Preemption(role: 1, below: 9)])
  }

  @Test mutating func `tasks also preempt with backfilling`() {
    master.order(.policy(PolicySetting(.priority, backfills: true, preempts: true)))
    fill()
    master.submit(.of(1, id: "high", cores: 2, priority: 5))
    full()
    wait(20)
    #expect(reservations.compactMap(\.preemption) == [ReservationRequest.Preemption(role: 1, below: 5)])
  }

  @Test mutating func `several tasks preempt at once, as many as there are resources`() {
    fill()
    master.submit(.of(9, id: "high", priority: 5))
    full()
    wait(20)
    #expect(reservations.map(\.id) == [1, 2, 3, 4])
  }

  @Test mutating func `tasks of several jobs preempt at once, even if the first task fits on no node`() {
    fill()
    master.submit(.of(1, id: "huge", cores: 5, priority: 9))
    for user in 1...3 { master.submit(.of(1, id: "urgent-\(user)", priority: 5)) }
    full()
    wait(20)
    #expect(
      reservations.map(\.preemption)
        == Array(repeating: ReservationRequest.Preemption(role: 1, below: 5), count: 3)
    )
  }

  @Test mutating func `no task is sent to the backlog of a rack that should preempt`() {
    fill()
    // Tasks end often, so a backlog would start soon. But its priority is too low.
    let ends = (1...4).map { master.end($0) }
    master.submit(.of(8, id: "more"))
    master.report { $0.ends = ends }
    full()
    let sent = master.launches.count
    master.submit(.of(1, id: "high", priority: 5))
    full()
    #expect(master.launches.count == sent)
  }

  @Test mutating func `a rack that can't preempt is asked again after a second`() {
    fill()
    master.submit(.of(1, id: "high", cores: 2, priority: 5))
    full()
    wait(20)
    master.report { $0.lostReservations = [1] }
    wait(20)
    #expect(reservations == [])
    wait(1_000)
    #expect(reservations.map(\.id) == [2])
  }

  @Test mutating func `if the preemptor is cancelled, its reservation is released`() {
    fill()
    master.submit(.of(1, id: "high", priority: 5))
    full()
    wait(20)
    let end = master.end(4, .preempted)
    master.order(.cancel, "high")
    #expect(ordered.flatMap(\.releases) == [1])
    master.report {
      $0.ends = [end]
      $0.grantedReservations = [GrantedReservation(id: 1, node: 1)]
    }
    #expect(ordered.flatMap(\.reservationUses) == [])
    #expect(master.core.violations() == [])
  }

  @Test mutating func `a task that was preempted three times is spared`() {
    fill()
    for round in 1...3 {
      var end = master.end(1, .preempted)
      end.preemptor = 9
      master.report { [end] in $0.ends = [end] }
      master.offer(.cores(1), largest: .cores(4))
      #expect(master.state(1) == .assigned)
      let launched = ordered.flatMap(\.launches.launches).map(\.priority)
      if !launched.isEmpty { #expect(launched == [round == 3 ? .max : 0]) }
      let start = master.start(1)
      master.report { $0.started = [start] }
    }
    #expect(master.core.state.retryStates[1]?.preemptions == 3)
  }

  @Test mutating func `a new rack scheduler learns the priorities, and each change`() {
    fill(2)
    let starts = (1...4).map { master.start($0) }
    var registration = RackReport()
    registration.started = starts
    master.connect(on: 2, registering: registration)
    #expect(ordered.flatMap(\.attemptFacts).map(\.priority) == [2, 2, 2, 2])
    master.order(.priority(7), "low/t1")
    #expect(ordered.flatMap(\.attemptFacts).map(\.priority) == [7])
  }
}
