import ReeveModel
import ReeveSimulation
import ReeveTestSupport
import Testing

@Suite("Sharing with a framework that keeps its offers") struct HoardedClusterTests {
  @Test(
    .slow,
    arguments: [
      RunTimes.always(.seconds(2)), .exponential(mean: .seconds(5)), .uniform(.seconds(1) ... .seconds(20)),
    ]
  ) func `the cluster still reaches a utilization of 95 %`(times: RunTimes) {
    var cluster = HoardedCluster(workers: 3, taskTimes: times)
    cluster.run(for: .seconds(120))
    let utilization = cluster.utilization(after: .seconds(20))
    #expect(utilization >= 0.95, "\(utilization)")
    #expect(cluster.hoarded >= 10)
  }

  @Test(.slow) func `one other framework keeps 90 % against the longest time to answer`() {
    var cluster = HoardedCluster(
      workers: 1,
      taskTimes: .always(.seconds(2)),
      answerTime: Limits.defaultAnswerTimeMax
    )
    cluster.run(for: .seconds(115))
    #expect(cluster.utilization(after: .zero) >= 0.9)
  }

  @Test(.slow) func `one other framework keeps 90 % against 256 demands`() {
    var cluster = HoardedCluster(workers: 1, taskTimes: .always(.milliseconds(500)), hoardedDemands: 256)
    cluster.run(for: .seconds(21))
    #expect(cluster.utilization(after: .zero) >= 0.9)
  }
}
