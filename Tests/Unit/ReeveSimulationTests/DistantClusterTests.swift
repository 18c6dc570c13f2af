import ReeveModel
import ReeveSimulation
import Testing

@Suite("Rack backlog with a distant master") struct DistantClusterTests {
  @Test(
    arguments: [TimeSpan.milliseconds(5), .milliseconds(50), .milliseconds(100)],
    [
      RunTimes.always(.seconds(1)), .uniform(.milliseconds(500) ... .milliseconds(1_500)),
      .exponential(mean: .seconds(1)),
    ]
  ) func `at least 97 % of the cores are busy`(latency: TimeSpan, times: RunTimes) {
    var cluster = DistantCluster(
      racks: 2,
      nodesPerRack: 5,
      coresPerNode: 16,
      latency: latency,
      taskTimes: times
    )
    cluster.submit(8_000)
    // Ignores the first 5 s, because the cluster starts empty and the pace of tasks is unknown.
    cluster.run(for: .seconds(5))
    cluster.forget()
    cluster.run(for: .seconds(30))
    #expect(cluster.utilization >= 0.97, "\(cluster.utilization)")
  }
}
