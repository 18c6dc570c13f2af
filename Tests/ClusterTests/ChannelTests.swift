import GRPCNIOTransportHTTP2
import Glibc
import ReeveModel
import ReeveRuntime
import ReeveWire
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Channels", .timeLimit(.minutes(2))) struct ChannelTests {
    /// The kernel accepts connections to this socket, and nobody answers.
    private func withSilentServer(_ body: (Address) async throws -> Void) async throws {
      let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
      defer { close(listener) }
      var address = sockaddr_in()
      address.sin_family = sa_family_t(AF_INET)
      address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
      var length = socklen_t(MemoryLayout<sockaddr_in>.size)
      let isListening = withUnsafeMutablePointer(to: &address) { pointer in
        pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
          bind(listener, $0, length) == 0 && listen(listener, 128) == 0
            && getsockname(listener, $0, &length) == 0
        }
      }
      try #require(isListening)
      try await body(try Address(parsing: "127.0.0.1:\(address.sin_port.bigEndian)"))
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
