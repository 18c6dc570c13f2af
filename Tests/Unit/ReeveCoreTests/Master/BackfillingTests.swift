import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Default queue policy: small tasks don't starve a large one") struct BackfillingTests {
  /// Run times of 30 to 84 ms, so that cores become free one by one.
  private let short = (0..<7).map { TimeSpan.milliseconds(30 + $0 * 9) }

  private func sand(_ id: String, _ count: Int, cores: Int = 1) -> JobSpec {
    var spec = JobSpec.of(1, id: id, cores: cores)
    spec.arrays = [TaskArray(entry: 0, runs: [.init(first: 0, count: UInt32(count))])]
    return spec
  }

  /// Returns how many later tasks end before a task that needs a whole node.
  private func overtaken(
    racks: Int = 1,
    nodes: Int = 1,
    sand others: [Int] = [1],
    _ change: (inout LivingCluster) -> Void = { _ in }
  ) -> Int {
    var cluster = LivingCluster(racks: racks, nodes: nodes, .cores(4))
    change(&cluster)
    for cores in others { cluster.submit(sand("early\(cores)", 100, cores: cores), for: short) }
    cluster.run(for: .milliseconds(300))
    cluster.submit(.of(1, id: "large", cores: 4), for: [.milliseconds(10)])
    for cores in others { cluster.submit(sand("late\(cores)", 2_000, cores: cores), for: short) }
    cluster.run(for: .seconds(600)) { $0.state("large") == .succeeded }
    #expect(cluster.state("large") == .succeeded)
    return others.reduce(0) { $0 + cluster.ended(JobID("late\($1)")) }
  }

  @Test(.slow) func `few later tasks overtake a task that needs a whole node`() {
    #expect(overtaken() < 10)
    #expect(overtaken(sand: [1, 2]) < 20)
    #expect(overtaken(sand: [1, 2, 3]) < 30)
    #expect(overtaken(racks: 3, nodes: 2) < 100)
  }

  @Test(.slow) func `few later tasks overtake a task that waits for its role's limit`() {
    let limit = Resources(cpuMillis: 4_000, memory: .max, disk: .max)
    let late = overtaken(nodes: 4) {
      $0.order(.role(RoleChange(name: Role.batchName, limit: .amounts(limit))))
    }
    #expect(late < 10)
  }

  @Test func `under a role's limit, a user overtakes only until both have had the same`() {
    var cluster = LivingCluster(racks: 2, nodes: 2, .cores(4))
    let limit = Resources(cpuMillis: 5_000, memory: .max, disk: .max)
    cluster.order(.role(RoleChange(name: Role.batchName, limit: .amounts(limit))))
    var large = sand("large", 2, cores: 4)
    var small = sand("small", 200, cores: 2)
    large.user = "ann"
    small.user = "bob"
    cluster.submit(large, for: [.seconds(20)])
    cluster.submit(small, for: [.milliseconds(900), .milliseconds(1_100)])
    cluster.run(for: .seconds(600)) { $0.ended("large") == 2 }
    // The first large task has had as much as 40 small ones.
    #expect((40...43).contains(cluster.ended("small")))
  }

  /// Resources of ended tasks must go to the large task first. Without a reservation, later tasks would take
  /// them.
  @Test func `few later tasks overtake a large task in a rack's backlog`() {
    var cluster = LivingCluster(racks: 1, nodes: 2, .cores(4))
    // At first whole nodes become free, so the next task is sent to the backlog. Then only single cores
    // become free.
    cluster.submit(sand("whole", 60, cores: 4), for: [.milliseconds(20)])
    cluster.run(for: .milliseconds(200))
    cluster.submit(sand("late", 3_000), for: short)
    cluster.run(for: .seconds(600)) { $0.ended("whole") == 60 }
    #expect(cluster.ended("whole") == 60)
    #expect(cluster.ended("late") < 300)
  }

  @Test func `tasks of one shape need no reservation`() {
    var master = MasterStory()
    master.connect()
    _ = master.place("n")
    master.submit(sand("j", 100))
    master.offer(.cores(4))
    master.time += 5_000
    master.offer(.zero, largest: .cores(4))
    #expect(master.launches.count == 4 && master.closedNodes.isEmpty)
  }
}
