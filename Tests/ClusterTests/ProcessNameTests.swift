import Testing

extension ClusterTests.ParallelTests {
  @Suite("Names of processes", .timeLimit(.minutes(2))) struct ProcessNameTests {
    @Test func `each process has its role as its name`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let pids = try [cluster.upPID()] + ["master", "rack", "agent"].map { try cluster.pid($0) }
        let names = try await cluster.shell(pids.map { "cat /proc/\($0)/comm" }.joined(separator: "\n"))
        #expect(names.stdout == "reeve-up\nreeve-master\nreeve-rack\nreeve-agent\n")
      }
    }
  }
}
