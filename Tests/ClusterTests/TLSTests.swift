import ReeveTestSupport
import Foundation
import GRPCCore
import Glibc
import ReeveAPI
import ReeveModel
import ReeveRuntime
import ReeveWire
import SwiftProtobuf
import Testing

extension TemporaryCluster {
  /// The ports of the master, the rack schedulers and the agents.
  func ports() async throws -> [Int] {
    struct Listed: Decodable { var address: String }
    let racks: [Listed] = try await reeve("racks", "--json").decoded()
    let nodes: [Listed] = try await reeve("nodes", "--json").decoded()
    return try [API.port(address)] + (racks + nodes).map { try API.port($0.address) }
  }
}

extension ClusterTests.ParallelTests {
  @Suite("TLS", .timeLimit(.minutes(3))) struct TLSTests {
    private func failure(
      _ method: MethodDescriptor,
      _ port: Int,
      token: String? = nil,
      as certificate: TestCertificate? = nil
    ) async throws -> String {
      try await withGRPC(port, token: token, as: certificate) { client in
        let error = await #expect(throws: RPCError.self, "\(method)") {
          try await API.send([[]], to: method, on: client)
        }
        #expect([.permissionDenied, .unauthenticated].contains(error?.code), "\(method): \(error as Any)")
        return error?.message ?? ""
      }
    }

    @Test func `every port speaks TLS, and only the master has the name reeve`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        for (port, name) in zip(try await cluster.ports(), ["reeve", "rack.reeve", "node.reeve"]) {
          for asked in Set([name, "reeve"]) {
            let ended = try await cluster.shell(
              "openssl s_client -brief -connect 127.0.0.1:\(port) -alpn h2 -verify_return_error "
                + "-CAfile '\(cluster.data)/ca.pem' -verify_hostname \(asked)"
            )
            let isVerified = ended.stderr.contains("Verification: OK") && ended.stderr.contains("TLSv1.3")
            #expect(isVerified == (asked == name), "\(name) as \(asked): \(ended.stderr)")
          }
        }
      }
    }

    @Test func `each kind of client can call only its own methods`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let ports = try await cluster.ports()
        let token = cluster.lines("data/token").first
        let node = try cluster.certificate(ProcessName(.node, "node-0"))
        let rack = try cluster.certificate(.rack)
        let ofUsers =
          Reeve_V1_Scheduler.Method.descriptors + Reeve_Api_V1_ClusterService.Method.descriptors
          + Reeve_Api_V1_FrameworkService.Method.descriptors
        let ofRacks = Reeve_V1_RackSession.Method.descriptors
        let ofNodes = Reeve_V1_Directory.Method.descriptors + MethodDescriptor.peerMethods
        for method in ofUsers + ofRacks { _ = try await failure(method, ports[0], as: node) }
        for method in ofUsers + ofNodes { _ = try await failure(method, ports[0], as: rack) }
        for method in ofRacks + ofNodes { _ = try await failure(method, ports[0], token: token) }
        let session = Reeve_V1_NodeSession.Method.Open.descriptor
        #expect(try await failure(session, ports[1], token: token).contains("only for processes"))
        #expect(try await failure(session, ports[1], as: rack).contains("is for a rack scheduler"))
        // Otherwise each node could read the output of all tasks.
        for method in Reeve_V1_NodeFiles.Method.descriptors
        where !["ReadData", "KeepFiles", "ReadAttempts"].contains(method.method) {
          #expect(try await failure(method, ports[2], as: node).contains("is for an agent"))
        }
        let client = try await cluster.reeve("ps", environment: ["REEVE_ADDRESS": "127.0.0.1:\(ports[2])"])
        #expect(client.status == 5 && client.stderr.contains("an agent, not a master"), "\(client)")
      }
    }

    @Test func `a foreign certificate and a clock that is a week ahead get their reason`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let port = try API.port(cluster.address)
        let method = Reeve_V1_RackSession.Method.Open.descriptor
        let foreign = try TestCertificate(.rack, of: Token(text: String(repeating: "f", count: 64)))
        #expect(try await failure(method, port, as: foreign).contains("another cluster"))
        let early = try cluster.certificate(
          .rack,
          at: WallTime(microseconds: WallTime.machine.microseconds + 7 * 86_400_000_000)
        )
        #expect(try await failure(method, port, as: early).contains("check the clocks"))
      }
    }

    @Test func `a program on the master's port learns nothing from racks, agents and clients`() async throws {
      try await TemporaryCluster.prepare { cluster in
        let token = try Token.readOrCreate("\(cluster.directory)/token")
        let ended = try await cluster.shell(
          """
          openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=reeve -keyout key -out cert
          cat > thief.py <<'END'
          import socket, ssl
          context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
          context.load_cert_chain("cert", "key")
          context.set_alpn_protocols(["h2"])
          listener = socket.create_server(("127.0.0.1", 0))
          print(listener.getsockname()[1], file=open("port", "w"), flush=True)
          while True:
              try: print("got", context.wrap_socket(listener.accept()[0], server_side=True).recv(99), flush=True)
              except OSError: print("rejected", flush=True)
          END
          python3 thief.py > loot & thief=$!
          until [ -s port ]; do sleep 0.05; done
          export REEVE_ADDRESS=127.0.0.1:$(cat port) REEVE_TOKEN_FILE=../token
          reeve rack 2> rack.log & rack=$!
          reeve agent --name n --virtual 1 2> agent.log & agent=$!
          reeve ps; echo $?
          until grep -q "t trusted" rack.log && grep -q "t trusted" agent.log; do sleep 0.05; done
          kill $rack $agent $thief; sort -u loot
          """
        )
        #expect(ended.stdout == "5\nrejected\n" && ended.stderr.contains("isn't from Reeve"), "\(ended)")
        #expect(!ended.stderr.contains(token.text))
      }
    }

    @Test func `idle connections without a login keep no client out`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let web = try await Web(cluster)
        let ended = try await cluster.shell(
          """
          prlimit --pid \(try cluster.pid("master")) --nofile=1024:1024
          ulimit -n 2048
          for _ in $(seq 1100); do exec {line}<>/dev/tcp/127.0.0.1/\(try API.port(cluster.address)); done
          for _ in $(seq 500); do exec {line}<>/dev/tcp/127.0.0.1/\(try API.port(web.address)); done
          reeve run -- echo served
          for _ in $(seq 50); do [ $(ls /proc/\(try cluster.pid("master"))/fd | wc -l) -lt 500 ] || sleep 0.1; done
          ls /proc/\(try cluster.pid("master"))/fd | wc -l
          """
        )
        let lines = ended.stdout.split(separator: "\n")
        #expect(
          lines.first == "served" && lines.last.flatMap { Int($0) }.map { $0 < 500 } == true,
          "\(ended)"
        )
      }
    }

    @Test func `a client without a login can't make the master buffer a large message`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let error = try await withGRPC(API.port(cluster.address)) { client in
          await #expect(throws: RPCError.self) {
            let request = Reeve_V1_JoinRequest.with { $0.secret = String(repeating: "x", count: 3 << 20) }
            return try await Reeve_V1_Access.Client(wrapping: client).join(request)
          }
        }
        // The service would reject the secret, but the stream is reset before it is read.
        #expect(error != nil && error?.code != .permissionDenied, "\(error as Any)")
      }
    }

    @Test func `no token is in a log, the journal, a command line or an environment`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let ended = try await cluster.shell(
          """
          reeve submit -q --id waits -- sh -c 'reeve ps && env && touch ready && sleep 600' >/dev/null
          until [ -e ready ]; do sleep 0.05; done
          { cat ../data/token; echo reeve1.; echo PRIVATE KEY; } > secrets
          grep -rlaFf secrets -D skip ../data \(Processes.mentioning(cluster.directory).map { "/proc/\($0)/{cmdline,environ}" }.joined(separator: " "))
          """
        )
        #expect(ended.stdout == "../data/token\n", "\(ended)")
      }
    }
  }
}
