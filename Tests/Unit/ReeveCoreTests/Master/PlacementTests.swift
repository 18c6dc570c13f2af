import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master core: placement rule") struct PlacementTests {
  var master = MasterStory()

  private var sent: [PlacementRule] {
    master.commands.compactMap { if case .order(_, let commands) = $0 { commands.placement } else { nil } }
  }

  private mutating func connect(_ session: SessionNumber) {
    master.turn(.rackConnected(session, RackHello(rack: "r", address: "r", incarnation: 7)))
  }

  private var assigned: [PlacementRule] {
    master.sent.compactMap { if case .assign(_, let assignment) = $0 { assignment.placement } else { nil } }
  }

  @Test mutating func `the placement rule is journaled and sent to all racks, also to later ones`() {
    connect(1)
    #expect(assigned == [.pack])
    master.turn(.rackRegistered(1, RackReport()))
    master.order(.policyChange(PolicyChange(placement: .spread)))
    let policy = PolicySetting(.priority, backfills: true, placement: .spread)
    #expect(master.newEntries == [.policySet(policy)] && sent == [.spread])
    master.order(.policyChange(PolicyChange(placement: .spread)))
    #expect(master.newEntries == [] && sent == [])
    connect(2)
    #expect(assigned == [.spread])
    #expect(master.replayed == master.core.state)
  }

  @Test mutating func `a policy changes the placement rule only if it contains one`() {
    master.connect()
    master.order(.policyChange(PolicyChange(placement: .spread)))
    master.order(.policy(PolicySetting(.sjf)))
    #expect(master.core.state.policy == PolicySetting(.sjf, placement: .spread))
    master.order(.policy(PolicySetting(.fcfs, placement: .pack)))
    #expect(master.core.state.policy == PolicySetting(.fcfs, placement: .pack) && sent == [.pack])
  }

  @Test mutating func `a task's own placement rule is part of its shape and of its view`() {
    master.connect()
    master.offer(.cores(8, memory: 64))
    var spec = JobSpec.of(1)
    spec.templates[0].placement.rule = .spread
    master.submit(spec)
    #expect(master.definedShapes[1]?.map(\.shape.placement) == [PlacementRequest(rule: .spread)])
    master.turn(.asked(master.request(), .tasks(Query.TaskFilter(selector: TaskSelector(job: spec.id)))))
    let views = master.sent.compactMap { effect -> [TaskView]? in
      if case .answered(_, .tasks(let views, _)) = effect { views } else { nil }
    }
    #expect(views.joined().map(\.placement) == [PlacementRequest(rule: .spread)])
  }
}
