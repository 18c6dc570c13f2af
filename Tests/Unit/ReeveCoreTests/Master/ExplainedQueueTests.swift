import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: explanations of queued tasks") struct ExplainedQueueTests {
  private func array(_ id: String, _ count: Int, cores: Int = 1) -> JobSpec {
    var spec = JobSpec.of(1, id: id, cores: cores)
    spec.arrays = [TaskArray(entry: 0, runs: [.init(first: 0, count: UInt32(count))])]
    return spec
  }

  private let twoCores = RoleChange.Quota.amounts(Resources(cpuMillis: 2_000, memory: .max, disk: .max))

  @Test func `a reached limit of the role explains why its tasks wait`() {
    var cluster = LivingCluster(racks: 1, nodes: 2, .cores(4))
    cluster.order(.role(RoleChange(name: Role.batchName, limit: twoCores)))
    cluster.start([array("j", 4)], for: [.seconds(60)])
    #expect((1...4).map { cluster.explain(TaskNumber($0))?.code } == [.running, .running, .limit, .limit])
    #expect(
      cluster.explain(3)?.sentence
        == #"Role "batch" is limited to 2 CPUs and uses 2 CPUs. Change the limit with `reeve roles set batch --limit`."#
    )
    cluster.start([array("larger", 1, cores: 3)], for: [.seconds(60)])
    #expect(cluster.explain(5)?.sentence.contains("but role \"batch\" is limited to 2 CPUs") == true)
  }

  @Test func `the rest of a role's limit is reserved for the first task`() {
    var cluster = LivingCluster(racks: 1, nodes: 2, .cores(4))
    cluster.order(.role(RoleChange(name: Role.batchName, limit: twoCores)))
    cluster.start([array("running", 1)], for: [.seconds(60)])
    cluster.start([array("first", 1, cores: 2)], for: [.seconds(60)])
    cluster.start([array("next", 1)], for: [.seconds(60)])
    #expect(cluster.explain(2)?.code == .limit)
    #expect(cluster.explain(3)?.code == .reserved)
    #expect(cluster.explain(3)?.sentence.contains("first/t0.0") == true)
  }

  @Test func `small tasks wait while a large one has a reservation`() {
    var cluster = LivingCluster(racks: 1, nodes: 1, .cores(4))
    cluster.start([array("running", 2)], for: [.seconds(60)])
    cluster.start([array("large", 1, cores: 4), array("small", 9)], for: [.seconds(60)])
    cluster.run(for: .seconds(1))
    #expect(cluster.explain(3)?.code == .gathering)
    let small = cluster.explain(12)
    #expect(small?.code == .behindOthers || small?.code == .reserved, "\(small?.sentence ?? "")")
  }

  @Test func `explain names the framework whose offer has the free resources`() {
    var cluster = LivingCluster(racks: 1, nodes: 1, .cores(4))
    cluster.join("hoarder", wants: 4, of: .cores(1), hoards: true)
    // The framework is offered all free resources.
    cluster.run(for: .milliseconds(100))
    cluster.start([array("j", 1)], for: [.seconds(60)])
    #expect(cluster.explain(1)?.code == .offered)
    #expect(cluster.explain(1)?.sentence.contains("framework \"hoarder\"") == true)
  }

  @Test func `explain names the framework with the oldest offer`() {
    var cluster = LivingCluster(racks: 1, nodes: 1, .cores(8))
    for i in 0..<8 { cluster.join("f\(i)", wants: 1, of: .cores(1), hoards: true) }
    cluster.run(for: .milliseconds(100))
    cluster.start([array("j", 1)], for: [.seconds(60)])
    #expect(cluster.explain(1)?.sentence.contains("framework \"f0\"") == true)
  }

  /// All messages have arrived and the allocator has run, so each queued task must have a reason to wait.
  @Test(.slow, arguments: 1...60 as ClosedRange<UInt64>)
  func `every queued task has a reason to wait`(_ seed: UInt64) {
    var chance = SeededRandom(seed)
    var cluster = LivingCluster(
      racksOf: (0..<Int.random(in: 1...3, using: &chance)).map { _ in Int.random(in: 1...3, using: &chance) },
      .cores(Int.random(in: 2...6, using: &chance))
    )
    for i in 0..<30 {
      change(&cluster, i, &chance)
      cluster.run(for: .milliseconds(Int64.random(in: 0...800, using: &chance)))
      for job in cluster.master.state.jobs.jobs {
        for index in 0..<job.count where job.states[index] == .queued {
          let why = cluster.explain(job.task(index))
          #expect(
            why?.code != .notYetConsidered,
            "seed \(seed), step \(i), \(job.spec.id): \(why?.sentence ?? "")"
          )
        }
      }
    }
  }

  private func change(_ cluster: inout LivingCluster, _ i: Int, _ chance: inout SeededRandom) {
    switch Int.random(in: 0..<10, using: &chance) {
    case 0:
      let cores = Int64.random(in: 2...8, using: &chance) * 1_000
      let limit = Resources(cpuMillis: cores, memory: .max, disk: .max)
      let quota = Bool.random(using: &chance) ? RoleChange.Quota.none : .amounts(limit)
      cluster.order(.role(RoleChange(name: Role.batchName, limit: quota)))
    case 1:
      let order = QueueOrder.allCases.randomElement(using: &chance) ?? .fcfs
      cluster.order(.policy(PolicySetting(order, backfills: .random(using: &chance))))
    case 2:
      cluster.join("f\(i)", wants: 3, of: .cores(1), hoards: .random(using: &chance))
    default:
      var spec = array(
        "j\(i)",
        .random(in: 1...6, using: &chance),
        cores: .random(in: 1...3, using: &chance)
      )
      spec.templates[0].priority = .random(in: -2...2, using: &chance)
      if Bool.random(using: &chance) {
        spec.templates[0].timeLimit = .seconds(.random(in: 1...4, using: &chance))
      }
      if Int.random(in: 0..<4, using: &chance) == 0 { spec.templates[0].placement.isExclusive = true }
      if Int.random(in: 0..<4, using: &chance) == 0 { spec.templates[0].placement.antiAffinity = "a" }
      cluster.submit(spec, for: [.milliseconds(300), .seconds(1), .seconds(3)])
    }
  }
}
