import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: queue policies") struct PolicyTests {
  private var master = MasterStory()

  private mutating func set(_ setting: PolicySetting) { master.order(.policy(setting)) }

  private mutating func finish(_ task: Int, after seconds: Int64) {
    var end = master.end(task)
    end.started = WallTime(microseconds: 1_000_000)
    end.ended = WallTime(microseconds: 1_000_000 + seconds * 1_000_000)
    master.report { $0.ends = [end] }
  }

  @Test
  mutating func `a new cluster uses priorities and backfilling`() {
    #expect(master.core.state.policy == .ofNewCluster)
    #expect(master.core.state.policy == PolicySetting(.priority, backfills: true))
    #expect(master.newEntries == [.termBegan(1), .policySet(.ofNewCluster)])
    let next = MasterStory(after: master.entries)
    #expect(next.newEntries == [.termBegan(2)] && next.core.state.policy == .ofNewCluster)
  }

  private static func job(_ id: String, named name: String, count: Int = 1, limit: TimeSpan? = nil) -> JobSpec
  {
    var spec = JobSpec.of(count, id: id)
    spec.name = name
    spec.templates[0].timeLimit = limit
    return spec
  }

  @Test mutating func `with sjf, shorter time limits go first, and tasks without one go last`() {
    master.connect()
    set(PolicySetting(.sjf))
    master.submit(Self.job("unknown", named: "a"))
    master.submit(Self.job("long", named: "b", limit: .seconds(600)))
    master.submit(Self.job("short", named: "c", limit: .seconds(60)))
    master.offer(.cores(8, memory: 64))
    #expect(master.launches.map(\.task) == [3, 2, 1])
  }

  @Test mutating func `with sjf, run times of similar tasks are learnt and kept in snapshots`() throws {
    master.connect()
    _ = master.place("n")
    set(PolicySetting(.sjf))
    master.submit(Self.job("first-long", named: "long"))
    master.submit(Self.job("first-short", named: "short"))
    master.offer(.cores(2, memory: 64))
    master.offer(.cores(0), largest: .cores(8, memory: 64))
    // These tasks are queued when similar ones end. None may be lost when the queue is ranked again.
    master.submit(Self.job("long", named: "long", count: 2))
    master.submit(Self.job("short", named: "short", count: 2))
    finish(1, after: 500)
    finish(2, after: 20)
    #expect(master.replayed == master.core.state)
    var restoration = Restoration()
    for part in master.core.state.parts() { try restoration.restore(part) }
    #expect(try restoration.finish().state == master.core.state)
    master.offer(.cores(8, memory: 64))
    #expect(master.launches.map(\.task) == [1, 2, 5, 6, 3, 4])
  }

  @Test mutating func `with fair, one user's backlog doesn't keep another user waiting`() {
    master.connect()
    set(PolicySetting(.fair))
    for (user, id) in [("ada", "a"), ("bob", "b")] {
      var spec = JobSpec.of(10, id: id)
      spec.user = user
      master.submit(spec)
    }
    master.offer(.cores(4, memory: 64))
    #expect(Set(master.launches.map(\.task)) == [1, 2, 11, 12])
    #expect(master.core.state == master.replayed)
  }

  @Test(arguments: [1, 30] as [Int64]) mutating func `past usage counts until it has decayed`(days: Int64) {
    master.connect()
    var spec = JobSpec.of(1, id: "old")
    var setting = PolicySetting(.fair)
    spec.user = "ada"
    setting.halfLife = .seconds(86_400)
    master.submit(spec)
    master.offer(.cores(1, memory: 64))
    finish(1, after: 86_400)
    master = MasterStory(after: master.entries)
    master.time += days * 86_400_000
    master.connect()
    set(setting)
    for user in ["ada", "bob"] {
      spec = JobSpec.of(1, id: "new")
      spec.user = user
      master.submit(spec)
    }
    master.offer(.cores(1, memory: 64))
    #expect(master.launches.first?.task == (days == 1 ? 3 : 2))
  }

  @Test mutating func `explain shows the terms of a priority, also under the next leader`() {
    master.connect()
    let criteria = PriorityCriteria(terms: [
      PriorityCriteria.WeightedFactor(.priority, weight: 2),
      PriorityCriteria.WeightedFactor(.size, weight: -1),
      PriorityCriteria.WeightedFactor(.deadline, weight: 1, per: 60),
    ])
    set(PolicySetting(.priority, backfills: true, criteria: criteria))
    var spec = JobSpec.of(1)
    spec.templates[0].priority = 10
    spec.templates[0].deadline = .seconds(600)
    master.submit(spec)
    var next = MasterStory(after: master.entries)
    #expect(next.core.state.policy == PolicySetting(.priority, backfills: true, criteria: criteria))
    next.turn(.asked(next.request(), .explain(TaskSelector(job: "j", task: "t0"))))
    guard case .answered(_, .explained(let explanation)) = next.sent.first else {
      Issue.record("\(next.sent)")
      return
    }
    #expect(explanation.terms.map(\.name) == ["priority", "size", "deadline"])
    #expect(explanation.terms.map(\.points) == [20, -1, -10])
  }

  @Test mutating func `with a deadline term, nearer deadlines go first`() {
    master.connect()
    set(
      PolicySetting(
        .priority,
        criteria: PriorityCriteria(terms: [PriorityCriteria.WeightedFactor(.deadline)])
      )
    )
    for (id, deadline) in [("none", nil), ("far", .seconds(7_200)), ("near", .seconds(3_600))]
      as [(String, TimeSpan?)]
    {
      var spec = JobSpec.of(1, id: id)
      spec.templates[0].deadline = deadline
      master.submit(spec)
    }
    master.offer(.cores(8, memory: 64))
    #expect(master.launches.map(\.task) == [3, 2, 1])
  }

  @Test mutating func `a long queue is ranked in several turns, and nothing is assigned meanwhile`() {
    var settings = MasterCore.Settings.prompt
    settings.piecesMax = 4
    master = MasterStory(settings: settings)
    master.connect()
    var spec = JobSpec.of(10)
    spec.templates = (0..<10).map { i in
      var template = spec.templates[0]
      template.priority = Int32(i)
      return template
    }
    spec.taskTemplates = Array(0..<10)
    master.submit(spec)
    for _ in 0..<3 { master.turn() }
    set(PolicySetting(.priority))
    #expect(master.core.nextDeadline != nil)
    // The first turn has ranked four tasks. This turn has free resources and ranks four more.
    master.offer(.cores(2, memory: 64))
    #expect(master.launches.isEmpty)
    for _ in 0..<3 { master.turn() }
    #expect(master.launches.map(\.task) == [10, 9])
  }
}
