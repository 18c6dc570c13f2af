import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: frameworks") struct FrameworkTests {
  var master = MasterStory()
  let rack = SessionNumber(1)
  let one = SessionNumber(11)
  let two = SessionNumber(12)

  init() {
    master.connect()
    _ = master.place("n1")
  }

  @Test mutating func `a framework gets offers only while it has demand`() {
    master.subscribe("f", on: one)
    master.offer(.cores(8))
    #expect(master.offered(on: one) == [])
    master.demand(3, of: .cores(2), on: one)
    let offers = master.offered(on: one)
    #expect(offers.map(\.count) == [3])
    #expect(offers.map(\.key) == [1])
    #expect(offers.map(\.resources) == [.cores(2)])
    master.turn()
    #expect(master.offered(on: one) == [])
    master.say(.demand([]), on: one)
    #expect(master.rescinded(on: one) == offers.map(\.id))
    #expect(master.core.violations() == [])
  }

  @Test mutating func `accepted tasks are journaled, and launched on the rack of the offer`() {
    let offer = openOffer(3)
    master.accept([offer], 2, of: "f", on: one)
    #expect(master.reply == .success(2))
    #expect(master.launches.map(\.task) == [1, 2])
    #expect(master.newEntries.count == 2)
    #expect(master.replayed == master.core.state)
    // The third slice is offered again, because the demand remains.
    #expect(master.offered(on: one).map(\.count) == [1])
  }

  @Test mutating func `a template is sent to a rack only once`() {
    let first = openOffer(3)
    master.accept([first], 1, of: "f", on: one)
    let second = master.offered(on: one)[0].id
    master.accept([second], 1, of: "f", named: "b", on: one)
    let batches = master.commands.map { effect -> LaunchBatch in
      if case .order(_, let commands) = effect { return commands.launches }
      return LaunchBatch()
    }
    #expect(batches.flatMap(\.newTemplates) == [])
    #expect(batches.flatMap { $0.launches.map(\.template) } == [0])
  }

  @Test mutating func `small tasks share a slice, and a task that doesn't fit is named`() {
    let offer = openOffer(2, of: .cores(4))
    master.accept([offer], 9, of: "f", on: one)
    #expect(master.refusal?.code == .tooLarge)
    #expect(master.refusal?.message.contains("a-0") == true)
    #expect(master.newEntries == [])
    master.accept([offer], 8, of: "f", on: one)
    #expect(master.reply == .success(8))
  }

  @Test mutating func `an offer that was answered or belongs to another framework is refused`() {
    let offer = openOffer(2)
    master.subscribe("g", on: two)
    master.accept([offer], 1, of: "g", on: two)
    #expect(master.refusal?.code == .conflict)
    #expect(master.refusal?.message.contains("\(offer)") == true)
    master.accept([offer, offer], 1, of: "f", on: one)
    #expect(master.refusal?.code == .duplicate)
    master.accept([offer], 1, of: "f", on: one)
    #expect(master.reply == .success(1))
    master.accept([offer], 1, of: "f", named: "b", on: one)
    #expect(master.refusal?.field == "offers[0]")
    master.say(.decline([offer]), on: one)
    #expect(master.reply == .success(0))
  }

  @Test mutating func `a repeated accept gets the first answer`() {
    let offer = openOffer(2)
    master.accept([offer], 2, of: "f", on: one)
    let entries = master.entries.count
    master.accept([offer], 2, of: "f", on: one)
    #expect(master.reply == .success(2))
    #expect(master.entries.count == entries)
    #expect(master.launches.count == 2)
  }

  @Test mutating func `repeated task IDs, dependencies and tasks without resources are refused`() {
    let offer = openOffer(4)
    master.accept([offer], 1, of: "f", on: one)
    let next = master.offered(on: one)[0].id
    var spec = JobSpec.of(1, id: "f")
    spec.addition = "b"
    spec.taskNames = PackedStrings(["a-0"])
    master.say(.accept([next], spec, hasRoom: true), on: one)
    #expect(master.refusal?.code == .duplicate)
    spec = JobSpec.of(2, id: "f", edges: [[], [0]])
    spec.addition = "d"
    master.say(.accept([next], spec, hasRoom: true), on: one)
    #expect(master.refusal?.field == "dependencies")
    spec = JobSpec.of(1, id: "f", cores: 0)
    spec.addition = "e"
    master.say(.accept([next], spec, hasRoom: true), on: one)
    #expect(master.refusal?.field == "tasks[0].resources")
  }

  @Test mutating func `a demand that no node can ever meet is refused`() {
    master.subscribe("f", on: one)
    master.offer(.cores(8))
    master.demand(1, of: .cores(9), on: one)
    #expect(master.refusal?.code == .exceedsLargestNode)
    #expect(master.refusal?.field == "shapes[0].cpus")
    master.say(.demand([ShapeDemand(key: 1, resources: .cores(1), count: 1, racks: ["nowhere"])]), on: one)
    #expect(master.refusal?.code == .notFound)
  }

  @Test mutating func `each decline delays the next offer for longer, until the demand changes`() {
    let first = openOffer(4)
    master.say(.decline([first]), on: one)
    master.offer(.cores(8))
    #expect(master.offered(on: one) == [])
    master.time += 101
    master.turn()
    let second = master.offered(on: one)[0].id
    master.say(.decline([second]), on: one)
    master.time += 101
    master.turn()
    #expect(master.offered(on: one) == [])
    master.time += 100
    master.turn()
    let third = master.offered(on: one)[0].id
    master.say(.decline([third]), on: one)
    master.demand(5, of: .cores(1), on: one)
    #expect(master.offered(on: one).map(\.count) == [5])
  }

  @Test mutating func `an offer expires after 30 s, or after 1 s if another framework waits`() {
    let hoarded = openOffer(8)
    master.time += 29_000
    master.turn()
    #expect(master.rescinded(on: one) == [])
    master.subscribe("g", on: two)
    // The offer is older than a second.
    master.demand(1, of: .cores(1), on: two)
    #expect(master.rescinded(on: one) == [hoarded])
    #expect(master.offered(on: two).map(\.count) == [1])
    let next = master.offered(on: two)[0].id
    master.time += 30_001
    master.turn()
    #expect(master.rescinded(on: two) == [next])
  }

  @Test mutating func `offered resources are not given to others`() {
    _ = openOffer(6)
    master.submit(.of(4, id: "batch-job"))
    #expect(master.launches.count == 2)
  }

  @Test mutating func `updates are repeated until they are acknowledged`() {
    let offer = openOffer(2)
    master.accept([offer], 2, of: "f", on: one)
    master.report { [master] in $0.started = [master.start(1)] }
    #expect(master.updates(on: one).map(\.state) == [.running])
    master.report { [master] in $0.ends = [master.end(1)] }
    let sent = master.updates(on: one)
    #expect(sent.map(\.state) == [.succeeded])
    #expect(master.core.state.frameworks.unacknowledged.keys.sorted() == [1])
    // The next session gets the end again.
    master.subscribe("f", on: two)
    #expect(master.updates(on: two).map(\.task) == ["a-0"])
    master.say(.acknowledge(master.updates(on: two).map(\.id)), on: two)
    #expect(master.newEntries == [.endsAcknowledged([1])])
    #expect(master.core.state.frameworks.unacknowledged.isEmpty)
    #expect(master.replayed == master.core.state)
    master.subscribe("f", on: one)
    #expect(master.updates(on: one) == [])
  }

  @Test mutating func `the end of a task without a reported start names its node`() {
    let offer = openOffer(1)
    master.accept([offer], 1, of: "f", on: one)
    master.report { [master] in $0.ends = [master.end(1)] }
    #expect(master.updates(on: one).map(\.node) == ["n1"])
  }

  @Test mutating func `an acknowledgement counts only for its own update`() {
    let offer = openOffer(1)
    master.accept([offer], 1, of: "f", on: one)
    master.report { [master] in $0.started = [master.start(1)] }
    let running = master.updates(on: one).map(\.id)
    master.report { [master] in $0.ends = [master.end(1)] }
    master.say(.acknowledge(running), on: one)
    #expect(master.core.state.frameworks.unacknowledged.count == 1)
  }

  @Test
  mutating func `reconcile reports the state of some or all tasks, also of unknown ones`() {
    let offer = openOffer(2)
    master.accept([offer], 2, of: "f", on: one)
    master.say(.reconcile([]), on: one)
    #expect(master.reply == .success(2))
    #expect(master.updates(on: one).map(\.state) == [.assigned, .assigned])
    master.say(.reconcile(["a-1", "lost"]), on: one)
    let sent = Dictionary(uniqueKeysWithValues: master.updates(on: one).map { ($0.task, $0.state) })
    #expect(sent == ["a-1": .assigned, "lost": nil])
  }

  @Test mutating func `a kill stops running tasks, and repeats the updates of ended ones`() {
    let offer = openOffer(2)
    master.accept([offer], 2, of: "f", on: one)
    master.report { [master] in $0.ends = [master.end(1)] }
    master.say(.kill(["a-0", "a-1"]), on: one)
    #expect(master.reply == .success(1))
    #expect(master.kills.map(\.attempt) == [master.attempt(2)])
    #expect(master.updates(on: one).contains { $0.task == "a-0" && $0.state == .succeeded })
  }

  @Test mutating func `a disconnected framework's tasks are killed after its fail-over time`() {
    master.subscribe("f", on: one, failover: .seconds(5))
    master.demand(2, of: .cores(1), on: one)
    master.offer(.cores(8))
    let offer = master.offered(on: one)[0].id
    master.accept([offer], 1, of: "f", on: one)
    master.turn(.frameworkDisconnected(one))
    #expect(master.kills == [])
    master.time += 4_999
    master.turn()
    #expect(master.kills == [])
    master.time += 1
    master.turn()
    #expect(master.kills.count == 1)
    master.report { [master] in $0.ends = [master.end(1, .signal)] }
    #expect(master.state(1) == .cancelled)
    #expect(master.replayed == master.core.state)
    master.turn(.frameworkSubscribed(two, FrameworkInfo(id: "f"), resuming: "f"))
    guard case .refuseFramework(two, let refusal)? = master.sent.first else {
      Issue.record("\(master.sent)")
      return
    }
    #expect(refusal.code == .conflict)
  }

  @Test mutating func `offers of a disconnected framework are free again`() {
    _ = openOffer(8)
    master.turn(.frameworkDisconnected(one))
    master.subscribe("g", on: two)
    master.demand(8, of: .cores(1), on: two)
    #expect(master.offered(on: two).map(\.count) == [8])
  }

  @Test mutating func `offers are rescinded when their rack disconnects`() {
    let offer = openOffer(8)
    master.turn(.rackDisconnected(rack))
    #expect(master.rescinded(on: one) == [offer])
    master.accept([offer], 1, of: "f", on: one)
    #expect(master.refusal?.code == .conflict)
  }

  @Test mutating func `a returned task is placed again without a new offer`() {
    let offer = openOffer(1)
    master.accept([offer], 1, of: "f", on: one)
    let first = master.attempt(1)
    master.report { [master] in
      $0.returned = [master.named(1)]
      $0.offer = RackOffer(node: 1, free: .cores(8), total: .cores(8))
    }
    #expect(master.attempt(1) != first)
    #expect(master.state(1) == .assigned)
  }

  @Test mutating func `the newest session of a framework wins`() {
    master.subscribe("f", on: one)
    master.subscribe("f", on: two)
    #expect(master.sent.contains { if case .refuseFramework(one, _) = $0 { true } else { false } })
    master.demand(1, of: .cores(1), on: one)
    #expect(master.refusal?.code == .conflict)
  }

  @Test mutating func `jobs and frameworks can't share an ID, and users can't change a framework's job`() {
    master.submit(.of(1, id: "job"))
    master.subscribe("job", on: one)
    #expect(master.sent.contains { if case .refuseFramework(one, _) = $0 { true } else { false } })
    master.subscribe("f", on: one)
    var spec = JobSpec.of(1, id: "f")
    spec.addition = "x"
    master.submit(spec)
    guard case .submitted(_, .failure(let refusal))? = master.sent.first else {
      Issue.record("\(master.sent)")
      return
    }
    #expect(refusal.code == .conflict)
    master.order(.close, "f")
    #expect(master.core.state.jobs.open(2)?.isOpen == true)
  }

  @Test mutating func `removing a framework kills its tasks and closes its job`() {
    let offer = openOffer(2)
    master.accept([offer], 2, of: "f", on: one)
    master.say(.tearDown(nil), on: one)
    #expect(master.kills.count == 2)
    #expect(master.core.state.frameworks[FrameworkNumber(1)].isRemoved)
    #expect(master.core.state.frameworks.live == [.batch, FrameworkNumber(1)])
    master.report { [master] in $0.ends = [master.end(1, .signal), master.end(2, .signal)] }
    #expect(master.core.state.frameworks.live == [.batch])
    #expect(master.core.state.jobs.isOver(1))
    #expect(master.replayed == master.core.state)
  }

  @Test mutating func `a framework can wait for its preferred racks`() {
    master.connect("s", on: SessionNumber(2))
    master.subscribe("f", on: one)
    let wanted = ShapeDemand(key: 1, resources: .cores(1), count: 1, racks: ["s"], wait: .seconds(2))
    master.say(.demand([wanted]), on: one)
    master.offer(.cores(8))
    master.offer(.zero, on: SessionNumber(2), largest: .cores(8))
    #expect(master.offered(on: one) == [])
    master.time += 2_000
    master.offer(.cores(8))
    #expect(master.offered(on: one).map(\.rack) == ["r"])
  }

  /// Offers `count` slices on a rack with eight cores to framework `f`.
  private mutating func openOffer(_ count: Int, of shape: Resources = .cores(1)) -> OfferID {
    master.subscribe("f", on: one)
    master.demand(count, of: shape, on: one)
    master.offer(.cores(8))
    let offers = master.offered(on: one)
    #expect(offers.map(\.count) == [count])
    return offers.first?.id ?? OfferID(0)
  }
}
