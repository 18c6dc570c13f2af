import ReeveCore
import ReeveModel
import ReeveSimulation
import ReeveTestSupport
import Testing

@Suite("Cluster in virtual time") struct VirtualClusterTests {
  @Test(
    .slow,
    arguments: [TimeSpan.milliseconds(5), .milliseconds(50), .milliseconds(100)],
    [
      RunTimes.always(.seconds(1)), .uniform(.milliseconds(500) ... .milliseconds(1_500)),
      .exponential(mean: .seconds(1)),
    ]
  ) func `at least 97 % of the cores are busy with a distant master`(latency: TimeSpan, times: RunTimes)
    throws
  {
    let cluster = VirtualCluster(try (NodeBlueprint(cpus: 16) * 10).inRacks(2), linkDelay: latency)
    cluster.drawRunTimes(from: times)
    cluster.submit(JobSpec("bag", count: 8_000, of: TaskTemplate(command: ["run"])))
    cluster.run(for: .seconds(20))
    // Ignores the first 5 s, because the cluster starts empty and the pace of tasks is unknown.
    #expect(cluster.cpuUse(during: .seconds(5)..<cluster.now) >= 0.97)
  }

  @Test func `a time limit of a year kills only the task that runs longer`() {
    let year = TimeSpan.seconds(365 * 86_400)
    let cluster = VirtualCluster([NodeBlueprint(cpus: 2)])
    for (name, time) in [("exact", year), ("endless", nil)] {
      var template = TaskTemplate.sleeping(time)
      template.timeLimit = year
      cluster.submit(JobSpec(name, of: template))
    }
    cluster.run(for: year + year)
    #expect(cluster.attempts.map(\.reason) == [.none, .timedOut])
    #expect(cluster.attempts.allSatisfy { $0.end == $0.start + year })
  }

  @Test func `a job that arrives at the instant of an end competes for its CPU`() throws {
    let cluster = VirtualCluster([NodeBlueprint(cpus: 1)], policy: PolicySetting(.priority))
    var template = TaskTemplate.sleeping(.seconds(100))
    cluster.submit(JobSpec("plain", count: 2, of: template))
    cluster.run(for: .seconds(1))
    template.priority = 1
    cluster.submit(
      JobSpec("urgent", of: template),
      at: try #require(cluster.attempts.first).start + .seconds(100)
    )
    try cluster.finish()
    #expect(cluster.attempts.map(\.spawn.job.text) == ["plain", "urgent", "plain"])
  }

  @Test func `an endless task keeps the cluster from finishing, and a cancel stops it`() {
    let cluster = VirtualCluster([NodeBlueprint(cpus: 1)])
    cluster.submit(JobSpec("endless", of: .sleeping(nil)))
    #expect(throws: Refusal.self) { try cluster.finish() }
    cluster.execute(.cancel, [TaskSelector(job: "endless")])
    cluster.run(for: .seconds(1))
    #expect(cluster.attempts.map(\.reason) == [.cancelled])
  }

  @Test func `a task starts after its input has arrived from another rack`() throws {
    var nodes = [NodeBlueprint(cpus: 1), NodeBlueprint(cpus: 2, rack: 1)]
    nodes[0].files = [DataItem(name: try DataName(parsing: "set:file"), size: 1, checksum: .zero)]
    let cluster = VirtualCluster(nodes)
    cluster.transferTime = { _ in .seconds(20) }
    var template = TaskTemplate.sleeping(.zero, cpus: 2)
    template.inputs = ["set:file"]
    cluster.submit(JobSpec("read", of: template))
    try cluster.finish()
    #expect(cluster.transfers.map { [$0.source, $0.target] } == [[0, 1]] && cluster.now >= .seconds(20))
  }
}
