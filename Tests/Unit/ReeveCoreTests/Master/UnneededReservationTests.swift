import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: cancelled and held tasks don't keep others waiting") struct UnneededReservationTests {
  private let long = [TimeSpan.seconds(600)]

  /// A job that is accepted even if it fits no node.
  private func job(_ id: String, _ count: Int = 1, cores: Int = 1) -> JobSpec {
    var spec = JobSpec.of(count, id: id, cores: cores)
    spec.mayWaitForNodes = true
    return spec
  }

  @Test(arguments: [OperatorCommand.cancel, .hold])
  func `a reservation ends when its task is cancelled or held`(_ command: OperatorCommand) {
    var cluster = LivingCluster(racks: 1, nodes: 1, .cores(2))
    // Tasks of several shapes must be queued. Otherwise nothing is reserved.
    cluster.start([job("huge", cores: 5)], for: long)
    cluster.start([job("running")], for: long)
    cluster.start([job("large", cores: 2)], for: long)
    cluster.start([job("small")], for: long)
    #expect(cluster.state("small") == .queued)
    cluster.order(command, "large")
    cluster.run(for: .seconds(1))
    #expect(cluster.state("small") == .running)
  }

  @Test func `no room is kept for a task that was cancelled before`() {
    var cluster = LivingCluster(racks: 1, nodes: 1, .cores(2))
    cluster.start([job("huge", cores: 5)], for: long)
    cluster.order(.cancel, "huge")
    cluster.start([job("running")], for: long)
    cluster.start([job("large", cores: 2)], for: long)
    cluster.order(.cancel, "large")
    cluster.start([job("small")], for: long)
    #expect(cluster.state("small") == .running)
  }

  @Test func `cancelled and held tasks aren't ahead of others`() {
    var cluster = LivingCluster(racks: 1, nodes: 1, .cores(1))
    cluster.start([job("running")], for: long)
    cluster.start([job("a", 3), job("b", 3), job("last")], for: long)
    #expect(cluster.explain(8)?.ahead == 6)
    cluster.order(.cancel, "a")
    #expect(cluster.explain(8)?.ahead == 3)
    cluster.order(.hold, "b")
    #expect(cluster.explain(8)?.ahead == 0)
    cluster.order(.release, "b")
    #expect(cluster.explain(8)?.ahead == 3)
    cluster.order(.priority(1), "b")
    #expect(cluster.explain(8)?.ahead == 3)
  }

  /// The node has three free cores at the end, and no other task waits.
  @Test(.slow, arguments: 1...40 as ClosedRange<UInt64>)
  func `a task that fits starts, whatever was cancelled, held or moved before`(seed: UInt64) {
    var chance = SeededRandom(seed)
    var cluster = LivingCluster(racks: 1, nodes: 1, .cores(4))
    cluster.start([job("running")], for: long)
    for i in 0..<8 {
      let count = Int.random(in: 1...3, using: &chance)
      let cores = Int.random(in: 1...6, using: &chance)
      cluster.submit(job("j\(i)", count, cores: cores), for: long)
      cluster.run(for: .milliseconds(Int64.random(in: 0...300, using: &chance)))
      let commands = [OperatorCommand.cancel, .hold, .release, .priority(1)]
      let id = JobID("j\(Int.random(in: 0...i, using: &chance))")
      cluster.order(commands[Int.random(in: 0..<commands.count, using: &chance)], id)
    }
    for i in 0..<8 { cluster.order(.cancel, JobID("j\(i)")) }
    cluster.start([job("small")], for: long)
    cluster.run(for: .seconds(1))
    #expect(cluster.state("small") == .running, "seed \(seed)")
  }
}
