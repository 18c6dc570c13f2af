import GRPCNIOTransportHTTP2
import Glibc
import ReeveFaults
import ReeveModel
import ReeveRuntime
import ReeveWire
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Channels", .timeLimit(.minutes(2))) struct ChannelTests {
    /// The kernel accepts connections to this socket, and nobody answers.
    private func withSilentServer(_ body: (Address) async throws -> Void) async throws {
      let (listener, port) = try Loopback.listen()
      defer { close(listener) }
      try await body(try Address(parsing: "127.0.0.1:\(port)"))
    }

    @Test func `a dialed channel doesn't reconnect to a restarted server`() async throws {
      try await TemporaryCluster.prepare(nodes: 1, cpus: 1) { cluster in
        try await cluster.start()
        let login = try GateUser(.operator, of: cluster).login
        let opened = try await MasterEndpoints(login.addresses)
          .connect(credentials: Credentials(login), within: .seconds(60)).opened
        defer { opened.close() }
        try await cluster.killRole("master")
        #expect(try await cluster.reeve("run", "--", "true").status == 0)
        let error = try await #require(throws: (any Error).self) {
          try await Reeve_V1_NodeFiles.Client(wrapping: opened.channel)
            .readUse(Reeve_V1_ReadUseRequest(), options: callOptions)
        }
        #expect(MasterEndpoints.isGone(error), "\(error)")
        #expect(!opened.isConnected)
      }
    }

    /// The channel is closed before, during and after its start.
    @Test func `calls that wait for a connection end when their channel is closed`() async throws {
      try await withSilentServer { address in
        let failed = LockedDictionary<Int, Bool>()
        for round in 0..<50 {
          let opened = try openChannel(to: address, security: .plaintext)
          // A call that hangs can't always be cancelled, so the test doesn't wait for this task.
          Task {
            let reply = try? await Reeve_V1_NodeFiles.Client(wrapping: opened.channel)
              .readUse(Reeve_V1_ReadUseRequest(), options: callOptions)
            failed.insert(reply == nil, for: round)
          }
          if round > 10 { try await Task.sleep(for: .microseconds(round * round * 5)) }
          opened.close()
        }
        try await waitUntil("all calls have failed") { failed.all.count { $0.value } == 50 }
      }
    }
  }
}
