import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Queue policies") struct QueuePolicyTests {
  private static let criteria = PriorityCriteria(
    terms: [
      PriorityCriteria.WeightedFactor(.priority, weight: 2), PriorityCriteria.WeightedFactor(.age, weight: 1),
      PriorityCriteria.WeightedFactor(.size, weight: -1, per: 4),
      PriorityCriteria.WeightedFactor(.deadline, weight: 3),
      PriorityCriteria.WeightedFactor(
        .label("team", .init(table: [.init(word: "imaging", value: 5)], otherwise: 1)),
        weight: 10
      ),
      PriorityCriteria.WeightedFactor(.label("urgency", .init())),
    ]
  )
  static let settings =
    QueueOrder.allCases.map { PolicySetting($0) } + [PolicySetting(.priority, criteria: criteria)]

  private static func candidate(_ dice: inout SeededRandom) -> Candidate {
    Candidate(
      priority: Int32.random(in: -3...3, using: &dice),
      submitted: .ms(Int64.random(in: 0...10_000_000, using: &dice)),
      resources: .cores(Int.random(in: 1...16, using: &dice)),
      estimate: Bool.random(using: &dice) ? .seconds(Int64.random(in: 1...9, using: &dice)) : nil,
      deadline: Bool.random(using: &dice) ? .ms(Int64.random(in: 0...10_000_000, using: &dice)) : nil,
      labels: Bool.random(using: &dice) ? [.init(name: "team", value: "imaging")] : []
    )
  }

  @Test(arguments: settings) func `every policy ranks tasks strictly and deterministically`(
    _ setting: PolicySetting
  ) {
    let policy = setting.policy
    #expect(type(of: policy).order == setting.order)
    #expect(QueueOrder(word: setting.order.word) == setting.order)
    var dice = SeededRandom(1)
    let tasks = (0..<30).map { _ in Self.candidate(&dice) }
    for a in tasks {
      #expect(policy.rank(of: a) == policy.rank(of: a))
      for b in tasks {
        let positions = [
          QueuePosition(rank: policy.rank(of: a), task: TaskNumber(1)),
          QueuePosition(rank: policy.rank(of: b), task: TaskNumber(2)),
        ]
        #expect((positions[0] < positions[1]) != (positions[1] < positions[0]))
      }
    }
  }

  @Test func `priority ranks by priority, and fcfs ranks all tasks equally`() {
    let low = Candidate(priority: 4)
    let high = Candidate(priority: 5)
    #expect(PriorityPolicy().rank(of: high) < PriorityPolicy().rank(of: low))
    #expect(FirstComeFirstServed().rank(of: high) == FirstComeFirstServed().rank(of: low))
  }

  @Test func `the shortest task goes first, and tasks without an estimate go last`() {
    let ranks = [.seconds(1), .seconds(60), nil].map { ShortestFirst().rank(of: Candidate(estimate: $0)) }
    #expect(ranks == ranks.sorted() && Set(ranks).count == 3)
  }

  /// Ranks omit the terms that grow equally for all tasks.
  @Test(arguments: [0, 1_000_000, 5_000_000_000] as [Int64])
  func `ranks have the order of the weighted sums at any time`(now: Int64) {
    let policy = PolicySetting(.priority, criteria: Self.criteria).policy
    var dice = SeededRandom(UInt64(now) + 3)
    let tasks = (0..<60).map { _ in Self.candidate(&dice) }
    let points = tasks.map { task in
      policy.terms(of: task, at: .ms(now), share: 0).reduce(0) { $0 + $1.points }
    }
    for i in tasks.indices {
      for j in tasks.indices where points[i] > points[j] + 1e-6 {
        #expect(policy.rank(of: tasks[i]) < policy.rank(of: tasks[j]))
      }
    }
  }

  @Test func `a task's label replaces its job's, and a numeric label counts as its value`() {
    let policy = PolicySetting(.priority, criteria: Self.criteria).policy
    func points(_ labels: [TaskTemplate.Variable], job: [TaskTemplate.Variable]) -> [Double] {
      let task = Candidate(labels: labels, jobLabels: job)
      return policy.terms(of: task, at: .none, share: 0).filter { $0.name.hasPrefix("label") }.map(\.points)
    }
    #expect(points([], job: []) == [10, 0])
    #expect(
      points([.init(name: "team", value: "web")], job: [.init(name: "team", value: "imaging")]) == [10, 0]
    )
    #expect(
      points([.init(name: "urgency", value: "2.5")], job: [.init(name: "team", value: "imaging")]) == [
        50, 2.5,
      ]
    )
    #expect(points([.init(name: "urgency", value: "very")], job: []) == [10, 0])
  }

  @Test func `a limit for reservations is positive and needs backfilling`() throws {
    try PolicySetting(backfills: true, reservationsMax: 1).validateReservations(field: "")
    for setting in [PolicySetting(backfills: true, reservationsMax: 0), PolicySetting(reservationsMax: 1)] {
      #expect(throws: Refusal.self) { try setting.validateReservations(field: "") }
    }
  }
}

@Suite("Fair share between users") struct FairSharesTests {
  /// Fills the cluster and returns the number of tasks that each user got.
  private static func filled(
    _ setting: PolicySetting,
    _ demands: [(UserNumber, Resources)],
    total: Resources = .cores(10),
    dues: [UserNumber: Double] = [:]
  ) -> [UserNumber: Int] {
    var queue = ReadyQueue()
    var shapes = ShapeTable()
    queue.begin(setting)
    for (i, (user, resources)) in demands.enumerated() {
      let run = ReadyTaskRange(
        rank: 0,
        first: TaskNumber(UInt64(i) * 1_000 + 1),
        count: 1_000,
        job: JobNumber(1)
      )
      queue.add(run, shape: shapes.number(of: Shape(resources)), ResourceSet(resources), of: user, limit: nil)
    }
    queue.resetShares(in: ResourceSet(total), weight: { dues[$0] ?? 1 })
    var free = total
    var taken: [UserNumber: Int] = [:]
    while let run = queue.first {
      let (user, resources) = demands[(run.front.first.index - 1) / 1_000]
      guard resources.fits(in: free) else { break }
      free -= resources
      taken[user, default: 0] += queue.accept(run, count: 1) { _, _ in true }.count
    }
    return taken
  }

  @Test func `one user's backlog doesn't keep another user waiting`() {
    let demands = [(UserNumber(1), Resources.cores(1)), (UserNumber(2), Resources.cores(1))]
    #expect(Self.filled(PolicySetting(.fair), demands) == [UserNumber(1): 5, UserNumber(2): 5])
    #expect(Self.filled(PolicySetting(.fcfs), demands) == [UserNumber(1): 10])
    #expect(
      Self.filled(PolicySetting(.fair), demands, dues: [UserNumber(2): 4]) == [
        UserNumber(1): 2, UserNumber(2): 8,
      ]
    )
  }

  /// The example of Ghodsi et al. 2011 (Dominant Resource Fairness), section 4.1.
  @Test func `dominant shares become equal`() {
    let demands = [
      (UserNumber(1), Resources.cores(1, memory: 4)), (UserNumber(2), Resources.cores(3, memory: 1)),
    ]
    let filled = Self.filled(PolicySetting(.fair), demands, total: .cores(9, memory: 18))
    #expect(filled == [UserNumber(1): 3, UserNumber(2): 2])
  }

  @Test func `fair share also works as a term of the priority`() {
    let demands = [(UserNumber(1), Resources.cores(1)), (UserNumber(2), Resources.cores(1))]
    let criteria = PriorityCriteria(terms: [PriorityCriteria.WeightedFactor(.fairShare, weight: 100)])
    let setting = PolicySetting(.priority, criteria: criteria)
    #expect(Self.filled(setting, demands) == [UserNumber(1): 5, UserNumber(2): 5])
  }
}
