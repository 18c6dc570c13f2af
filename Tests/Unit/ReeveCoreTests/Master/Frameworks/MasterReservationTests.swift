import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: reservations") struct MasterReservationTests {
  var master = MasterStory()
  let one = SessionNumber(11)
  let two = SessionNumber(12)

  init() {
    master.connect()
    _ = master.place("n1")
    _ = master.place("n2")
  }

  private var reservations: [ReservationRequest] { ordered.flatMap(\.reservations) }
  private var releases: [ReservationID] { ordered.flatMap(\.releases) }
  private var ordered: [RackCommands] {
    master.commands.compactMap { if case .order(_, let commands) = $0 { commands } else { nil } }
  }

  private mutating func pinned(_ count: Int, of shape: Resources = .cores(2)) {
    master.subscribe("f", on: one)
    master.offer(.cores(8))
    master.say(.demand([ShapeDemand(key: 3, resources: shape, count: count, isPinned: true)]), on: one)
  }

  /// Reports that the rack has granted the reservations `ids` on `nodes`.
  private mutating func hold(on nodes: [NodeNumber], _ ids: [ReservationID]) {
    master.report { $0.grantedReservations = zip(ids, nodes).map { GrantedReservation(id: $0, node: $1) } }
  }

  @Test mutating func `pinned slices are reserved on the rack first, and offered with their node`() {
    pinned(3)
    #expect(reservations.map(\.id) == [1, 2, 3])
    #expect(!reservations.contains { $0.preemption != nil || !$0.reclaimLimits.isEmpty })
    #expect(master.offered(on: one) == [])
    hold(on: [1, 2, 1], [1, 2, 3])
    #expect(master.offered(on: one).map(\.node) == ["n1", "n2"])
    #expect(master.offered(on: one).map(\.count) == [2, 1])
    #expect(master.offered(on: one).map(\.key) == [3, 3])
    #expect(master.core.violations() == [])
  }

  @Test mutating func `accepted tasks use their reservations, which are then released`() {
    pinned(2)
    hold(on: [1, 2], [1, 2])
    let offers = master.offered(on: one).map(\.id)
    master.accept(offers, 2, of: "f", cores: 2, on: one)
    #expect(master.reply == .success(2))
    let commands = ordered.first ?? RackCommands()
    #expect(Set(commands.reservationUses.map(\.reservation)) == [1, 2])
    #expect(commands.reservationUses.map(\.attempt).sorted() == master.launches.map(\.attempt))
    #expect(commands.releases == [1, 2])
    #expect(master.core.violations() == [])
  }

  @Test(.slow) mutating func `an accept that needs several messages to the rack is refused`() {
    pinned(2)
    hold(on: [1, 2], [1, 2])
    let offers = master.offered(on: one).map(\.id)
    var spec = JobSpec.of(0, id: "f", cores: 2)
    spec.addition = "a"
    for i in 0..<2 {
      spec.append(name: "t\(i)", template: 0, arguments: [String(repeating: "x", count: 2 << 20)], after: [])
    }
    master.say(.accept(offers, spec, hasRoom: true), on: one)
    #expect(master.refusal?.code == .tooLarge)
    #expect(master.refusal?.field == "tasks")
    master.accept(offers, 2, of: "f", cores: 2, on: one)
    #expect(master.reply == .success(2))
  }

  @Test mutating func `launches after a change of role count for the new role`() {
    func roles() -> [RoleNumber] { ordered.flatMap { $0.launches.newTemplates.map(\.role) } }
    pinned(1)
    hold(on: [1], [1])
    master.accept(master.offered(on: one).map(\.id), 1, of: "f", cores: 2, on: one)
    let before = roles()
    master.subscribe("f", on: two, role: "guests")
    master.demand(1, of: .cores(2), on: two)
    master.accept(master.offered(on: two).map(\.id), 1, of: "f", cores: 2, named: "b", on: two)
    #expect(master.reply == .success(1))
    #expect(before.count == 1)
    #expect(roles().count == 1)
    #expect(roles() != before)
    #expect(master.core.violations() == [])
  }

  @Test mutating func `running tasks also count for the new role`() {
    pinned(1)
    hold(on: [1], [1])
    master.accept(master.offered(on: one).map(\.id), 1, of: "f", cores: 2, on: one)
    let old = ordered.flatMap { $0.launches.newTemplates.map(\.role) }
    master.subscribe("f", on: two, role: "guests")
    let known = ordered.flatMap(\.attemptFacts)
    #expect(known.map(\.attempt) == [master.attempt(1)])
    #expect(known.map(\.role) != old)
    // The same role again changes nothing.
    master.subscribe("f", on: one, role: "guests")
    #expect(ordered.flatMap(\.attemptFacts) == [])
  }

  @Test mutating func `a demand that becomes pinned replaces its earlier offers`() {
    master.subscribe("f", on: one)
    master.offer(.cores(8))
    master.demand(2, of: .cores(2), on: one)
    let pooled = master.offered(on: one).map(\.id)
    #expect(pooled.count == 1)
    master.say(.demand([ShapeDemand(key: 1, resources: .cores(2), count: 2, isPinned: true)]), on: one)
    #expect(master.rescinded(on: one) == pooled)
    #expect(reservations.count == 2)
    hold(on: [1, 2], reservations.map(\.id))
    #expect(master.offered(on: one).map(\.node) == ["n1", "n2"])
    #expect(master.core.violations() == [])
  }

  @Test mutating func `declined and unwanted reservations are released`() {
    pinned(1)
    hold(on: [1], [1])
    master.say(.decline(master.offered(on: one).map(\.id)), on: one)
    #expect(releases == [1])
    master.time += 101
    master.offer(.cores(8))
    let next = reservations.map(\.id)
    #expect(next == [2])
    master.say(.demand([]), on: one)
    #expect(releases == [2])
    #expect(master.core.violations() == [])
    // The rack grants a reservation that was just released. The master must not offer this reservation.
    hold(on: [1], [2])
    #expect(master.offered(on: one) == [])
  }

  @Test mutating func `a refused reservation is requested again, and the offer of a lost one is rescinded`() {
    pinned(1)
    master.report { $0.lostReservations = [1] }
    #expect(reservations.map(\.id) == [2])
    hold(on: [1], [2])
    let offer = master.offered(on: one).first?.id ?? OfferID(0)
    master.report { $0.lostReservations = [2] }
    #expect(master.rescinded(on: one) == [offer])
    #expect(master.core.violations() == [])
  }

  @Test mutating func `reservations end with the rack's session`() {
    pinned(2)
    hold(on: [1], [1])
    let offer = master.offered(on: one).first?.id ?? OfferID(0)
    master.turn(.rackDisconnected(1))
    #expect(master.rescinded(on: one) == [offer])
    #expect(master.core.violations() == [])
    master.connect(on: 2)
    master.report(on: 2) { $0.grantedReservations = [GrantedReservation(id: 2, node: 2)] }
    #expect(master.offered(on: one) == [])
    #expect(master.core.violations() == [])
  }

  @Test mutating func `a request that was passed over for a second gets a reservation`() {
    master.subscribe("large", on: one)
    master.subscribe("small", on: two)
    master.offer(.cores(8))
    master.demand(8, of: .cores(1), on: two)
    let eight = master.offered(on: two)
    #expect(eight.map(\.count) == [8])
    master.accept(eight.map(\.id), 8, of: "small", on: two)
    master.demand(9, of: .cores(1), on: two)
    master.demand(1, of: .cores(6), on: one)
    master.offer(.cores(0), largest: .cores(8))
    // A single core is free. The small framework gets it, because six cores don't fit.
    master.offer(.cores(1), largest: .cores(8))
    #expect(master.offered(on: two).map(\.count) == [1] && master.closedNodes.isEmpty)
    master.accept(master.offered(on: two).map(\.id), 1, of: "small", named: "b", on: two)
    master.time += 1_001
    master.offer(.cores(1), largest: .cores(8))
    #expect(master.offered(on: two) == [] && master.closedNodes[1] == [1])
    master.offer(.cores(6), largest: .cores(8))
    #expect(reservations.map(\.suggestedNode) == [1])
    #expect(master.core.violations() == [])
    hold(on: [1], reservations.map(\.id))
    #expect(master.offered(on: one).map(\.resources) == [.cores(6)])
    #expect(master.offered(on: one).map(\.node) == ["n1"])
  }

  /// Runs task 1 on half of a node for at most 30 s. Task 2 waits for the whole node.
  private mutating func blockLargeTask() {
    master.order(.policy(PolicySetting(.fcfs, backfills: true)))
    master.offer(.cores(8))
    submit("half", cores: 4, limit: .seconds(30))
    master.report { [start = master.start(1)] in $0.started = [start] }
    master.submit(.of(1, id: "large", cores: 8))
  }

  private mutating func submit(_ id: String, cores: Int = 1, limit: TimeSpan) {
    var spec = JobSpec.of(1, id: id, cores: cores)
    spec.templates[0].timeLimit = limit
    master.submit(spec)
  }

  @Test mutating func `with backfilling, a node is reserved as soon as a later task could pass`() {
    blockLargeTask()
    #expect(master.closedNodes.isEmpty)
    master.submit(.of(1, id: "small"))
    #expect(master.closedNodes[1] == [1] && master.launches.map(\.task) == [1])
    master.offer(.cores(8))
    #expect(master.closedNodes[1] == [] && master.launches.map(\.task) == [1, 2])
    #expect(ordered.flatMap(\.suggestions).map(\.attempt) == [master.attempt(2)])
    #expect(master.core.violations() == [])
  }

  @Test mutating func `only a task that ends in time starts on a reserved node`() {
    blockLargeTask()
    submit("long", limit: .seconds(60))
    submit("short", limit: .seconds(10))
    #expect(master.launches.map(\.task) == [1, 4])
    #expect(ordered.flatMap(\.suggestions).map(\.attempt) == [master.attempt(4)])
  }

  @Test mutating func `a role below its guarantee reclaims resources from roles above their share`() {
    master.order(
      .role(
        RoleChange(name: "gold", guarantee: .amounts(Resources(cpuMillis: 4_000, memory: .max, disk: .max)))
      )
    )
    master.offer(.cores(8))
    master.submit(.of(8))
    master.offer(.cores(8))
    master.offer(.cores(0), largest: .cores(8))
    #expect(master.launches.count == 8)
    master.subscribe("f", on: one, role: "gold")
    master.demand(6, of: .cores(1), on: one)
    master.time += 1_001
    master.turn()
    #expect(reservations == [])
    master.time += 5_001
    master.turn()
    // The guarantee is four cores.
    #expect(reservations.count == 4)
    #expect(
      Set(reservations.map(\.reclaimLimits)) == [[ReservationRequest.ReclaimLimit(role: 1, limit: .cores(4))]]
    )
    // Preempted tasks are queued again and use no retry.
    let ends = (5...8).map { master.end($0, .preempted) }
    master.report { $0.ends = ends }
    #expect((5...8).map { master.state($0) } == [.queued, .queued, .queued, .queued])
    #expect(master.core.state.retryStates[5]?.retries == 0)
    #expect(master.core.violations() == [])
    #expect(master.replayed == master.core.state)
  }

  @Test mutating func `a cancelled task ends as cancelled, even if it was preempted`() {
    master.offer(.cores(8))
    master.submit(.of(1))
    master.order(.cancel, "j")
    let end = master.end(1, .preempted)
    master.report { $0.ends = [end] }
    #expect(master.state(1) == .cancelled)
  }

  @Test mutating func `a new rack scheduler learns the roles of running attempts`() {
    master.offer(.cores(8))
    master.submit(.of(1))
    let start = master.start(1)
    master.report { $0.started = [start] }
    var registration = RackReport()
    registration.started = [start]
    master.connect(on: 2, registering: registration)
    let known = AttemptFacts(attempt: master.attempt(1), role: 1)
    #expect(ordered.flatMap(\.attemptFacts) == [known])
  }
}
