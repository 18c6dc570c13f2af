import Foundation
import GRPCCore
import Glibc
import ReeveAPI
import ReeveFaults
import ReeveModel
import ReeveRuntime
import ReeveTestSupport
import ReeveWire
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Hostile connections", .timeLimit(.minutes(2))) struct StrangerTests {
    private func works(_ cluster: TemporaryCluster, _ pids: [pid_t]) async throws {
      #expect(try await cluster.reeve("run", "--", "echo", "well").stdout == "well\n")
      #expect(pids.allSatisfy(Processes.isAlive), "nobody died of it")
    }

    private func pids(_ cluster: TemporaryCluster) throws -> [pid_t] {
      try ["master", "rack", "agent"].map { try cluster.pid($0) }
    }

    /// The error of a call. `nil`: it succeeded.
    private func failure(_ body: () async throws -> Void) async -> RPCError? {
      do {
        try await body()
        return nil
      } catch {
        return error as? RPCError
      }
    }

    @Test func `a call without a valid token is rejected at every port`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let pids = try pids(cluster)
        for port in try await cluster.ports() {
          for token in [nil, "", "0123456789abcdef0123456789abcdef"] {
            let error = await failure {
              try await withGRPC(port, token: token) { client in
                _ = try await Reeve_Api_V1_ClusterService.Client(wrapping: client).getPolicy(.init())
              }
            }
            // A port without this service may also answer that it doesn't implement the call.
            #expect([.unauthenticated, .unimplemented].contains(error?.code), "\(port): \(error as Any)")
          }
        }
        let error = await failure {
          try await withGRPC(try API.port(cluster.address)) { client in
            _ = try await Reeve_Api_V1_ClusterService.Client(wrapping: client).getPolicy(.init())
          }
        }
        #expect(error?.code == .unauthenticated)
        try await works(cluster, pids)
      }
    }

    @Test func `garbage and oversized frames end only their own connection`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let pids = try pids(cluster)
        let preface = Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8)
        let settings: [UInt8] = [0, 0, 0, 4, 0, 0, 0, 0, 0]
        let oversized: [UInt8] = [0xff, 0xff, 0xff, 0, 0, 0, 0, 0, 1] + [UInt8](repeating: 7, count: 100_000)
        let noise = Array(try noise(bytes: 50_000))
        for port in try await cluster.ports() {
          for bytes in [
            noise, Array("GET / HTTP/1.1\r\nHost: x\r\n\r\n".utf8), preface + noise,
            preface + settings + oversized,
          ] {
            #expect(try await isClosed(after: bytes, to: port), "port \(port), \(bytes.prefix(30))")
          }
        }
        try await works(cluster, pids)
      }
    }

    @Test func `a message above the size limit is refused`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let pids = try pids(cluster)
        let token = cluster.text("data/token").trimmingCharacters(in: .whitespacesAndNewlines)
        let error = await failure {
          try await withGRPC(try API.port(cluster.address), token: token) { client in
            var request = Reeve_V1_SubmitRequest()
            request.job.name = String(repeating: "x", count: 70 << 20)
            _ = try await Reeve_V1_Scheduler.Client(wrapping: client).submit(request)
          }
        }
        // The transport gives this error, because the stream is reset before it is read.
        #expect([.resourceExhausted, .unavailable].contains(error?.code), "\(error as Any)")
        try await works(cluster, pids)
      }
    }

    @Test func `a stream that begins with the wrong message is closed`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let pids = try pids(cluster)
        let ports = try await cluster.ports()
        var up = Reeve_V1_RackUp()
        up.heartbeat = Reeve_V1_Heartbeat()
        let rack = await failure {
          try await withGRPC(ports[0], as: cluster.certificate(.rack)) { [up] client in
            try await Reeve_V1_RackSession.Client(wrapping: client).open(
              requestProducer: { [up] in try await $0.write(up) },
              onResponse: { response in for try await _ in response.messages {} }
            )
          }
        }
        #expect(rack?.code == .invalidArgument, "\(rack as Any)")
        var nodeUp = Reeve_V1_NodeUp()
        nodeUp.heartbeat = Reeve_V1_Heartbeat()
        let node = await failure {
          try await withGRPC(ports[1], as: cluster.certificate(ProcessName(.node, "x"))) { [nodeUp] client in
            try await Reeve_V1_NodeSession.Client(wrapping: client).open(
              requestProducer: { [nodeUp] in try await $0.write(nodeUp) },
              onResponse: { response in for try await _ in response.messages {} }
            )
          }
        }
        #expect(node?.code == .invalidArgument, "\(node as Any)")
        try await works(cluster, pids)
      }
    }

    /// All messages are well-formed, but they describe things that don't exist.
    @Test func `a rack that reports impossible values harms nothing`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let pids = try pids(cluster)
        var hello = Reeve_V1_RackUp()
        hello.hello.rack = "stranger"
        hello.hello.address = "127.0.0.1:1"
        hello.hello.incarnation = .max
        let most: UInt64 = 1 << 62 - 1
        var report = Reeve_V1_RackReport()
        report.countedIn = most
        report.waiting.attempts = [.max, .max]
        report.waiting.tasks = [most, 0]
        report.returned.attempts = [.max, 0]
        report.returned.tasks = [most, most]
        report.lost.attempts = [.max]
        report.lost.tasks = [most]
        report.lost.nodes = [.max]
        report.running.attempts = [.max, .max]
        report.running.tasks = [most, most]
        report.running.nodes = [.max, 0]
        report.running.startedMicros = [0, 1 << 57]
        report.ends.attempts = [.max]
        report.ends.tasks = [most]
        report.ends.nodes = [.max]
        report.ends.reasons = [0]
        report.ends.statuses = [.min]
        report.ends.startedMicros = [1 << 57]
        report.ends.endedMicros = [0]
        var node = NodeOffer(node: NodeNumber(.max), free: .zero, occupants: .max)
        node.free.memory = -1 << 58
        node.extras.wholeGPUs = .max
        node.profile = NodeProfile(name: "", total: .zero)
        let backlog = RackOffer.ShapeBacklog(shape: ShapeNumber(.max), count: .max)
        report.offer = Reeve_V1_RackOffer(RackOffer(nodes: [node, node], backlog: [backlog, backlog]))
        report.offer.roles = [.max]
        report.offer.lowestPriorities = [.min]
        var state = Reeve_V1_NodeState()
        state.number = .max
        state.state = "up"
        state.running = .max
        report.nodes = [state, state]
        var statement = Reeve_V1_RackUp()
        var difference = Reeve_V1_RackUp()
        statement.statement = report
        difference.report = report
        let messages = [hello, statement, difference, difference]
        try await API.run(cluster) { try await $0.open(rack: messages) }
        try await works(cluster, pids)
      }
    }

    /// A rack is created for the first node that names it, and stays in the journal.
    @Test func `an invalid name creates no rack`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        for (node, rack) in [
          ("n", String(repeating: "x", count: 257)), ("n", "a\nb"), ("n", " "), ("a/b", "r"), ("", "r"),
        ] {
          let error = await failure {
            try await withGRPC(
              try API.port(cluster.address),
              as: cluster.certificate(ProcessName(.node, "n"))
            ) { client in
              var request = Reeve_V1_LocateRequest()
              request.node = node
              request.rack = rack
              _ = try await Reeve_V1_Directory.Client(wrapping: client).locate(request)
            }
          }
          #expect(error?.code == .invalidArgument, "\(node.prefix(9)), \(rack.prefix(9)): \(error as Any)")
        }
        for arguments in [
          ["rack", "--name", "a", "--name", "a"], ["rack", "--name", ""],
          ["agent", "--name", "n", "--rack", "a b"], ["agent", "--name", "n", "--memory", "900TiB"],
          ["agent", "--name", "n", "--disk", "1PiB"], ["agent", "--name", "n", "--cpus", "100000"],
        ] {
          let ended = try await cluster.reeve(arguments)
          #expect(ended.status == 2 && ended.stderr.contains("--"), "\(arguments): \(ended)")
        }
        #expect(try await cluster.reeve("racks", "-o", "name").stdout == "rack-0\n")
      }
    }

    /// A process may serve another rack at the address that a node was given. If that rack accepted the node,
    /// all its tasks would be given up.
    @Test func `a node is rejected by a rack that isn't its own`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let id = cluster.text("data/master/cluster").trimmingCharacters(in: .whitespacesAndNewlines)
        let own = ClusterID(value: try #require(UInt128(id, radix: 16)))
        let token = try Token.read(cluster.token)
        let port = try await cluster.ports()[1]
        func answer(toRack rack: UInt32) async -> RPCError? {
          var up = Reeve_V1_NodeUp()
          up.statement.cluster = Data(own.bytes)
          up.statement.node = 9
          up.statement.name = "stranger"
          up.statement.address = "127.0.0.1:1"
          up.statement.rack = rack
          let ticket = PlacementTicket(
            cluster: own,
            rack: RackNumber(rack),
            node: NodeNumber(up.statement.node),
            name: "stranger"
          )
          up.statement.ticket = ticket.signature(by: token)
          return await failure {
            try await withGRPC(port, as: cluster.certificate(ProcessName(.node, "stranger"))) { [up] client in
              try await Reeve_V1_NodeSession.Client(wrapping: client).open(
                requestProducer: { [up] in
                  try await $0.write(up)
                  try await Task.sleep(for: .seconds(1))
                },
                onResponse: { response in for try await _ in response.messages {} }
              )
            }
          }
        }
        let wrong = await answer(toRack: 2)
        #expect(wrong?.code == .unavailable && wrong?.message.contains("doesn't serve rack 2") == true)
        #expect(await answer(toRack: 1) == nil)
      }
    }

    /// Whether the other end closes the connection after these bytes.
    private func isClosed(after bytes: [UInt8], to port: Int) async throws -> Bool {
      let socket = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
      defer { close(socket) }
      let status = Loopback.withAddress(port: port) { connect(socket, $0, $1) }
      guard status == 0 else { throw TestFailure("nobody listens at \(port)") }
      _ = bytes.withUnsafeBytes { send(socket, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL)) }
      var isClosed = false
      try? await waitUntil("the connection is closed") {
        var buffer = [UInt8](repeating: 0, count: 1 << 16)
        let count = recv(socket, &buffer, buffer.count, Int32(MSG_DONTWAIT))
        isClosed = count == 0 || count < 0 && errno != EAGAIN
        return isClosed
      }
      return isClosed
    }
  }
}
