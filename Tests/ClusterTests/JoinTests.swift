import Foundation
import GRPCCore
import ReeveModel
import ReeveRuntime
import ReeveWire
import SwiftProtobuf
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Joining and removing nodes", .timeLimit(.minutes(5))) struct JoinTests {
    /// A new machine knows neither the address nor the token of the cluster.
    private static let stranger = ["REEVE_ADDRESS": "", "REEVE_TOKEN_FILE": ""]
    private static let rights = geteuid() == 0 ? ["--allow-root"] : []

    private func invite(_ cluster: TemporaryCluster) async throws -> String {
      let invited = try await cluster.reeve("nodes", "invite")
      #expect(invited.stdout.hasPrefix("reeve agent --join "), "\(invited)")
      #expect(invited.stderr.contains("other machines can't reach it"))
      return String(try #require(invited.stdout.split(whereSeparator: \.isWhitespace).last))
    }

    private func agent(_ name: String, of cluster: TemporaryCluster, join: String? = nil) throws -> Program {
      let words = ["agent", "--name", name, "--data", cluster.data, "--cpus", "1", "--memory", "1GiB"]
      let invitation = join.map { ["--join", $0] } ?? []
      return try cluster.program(
        try Built.reeve(),
        words + Self.rights + invitation,
        environment: Self.stranger
      )
    }

    private func states(_ cluster: TemporaryCluster) async throws -> [String: String] {
      struct Node: Decodable { var name, state: String }
      let nodes: [Node] = try await cluster.reeve("nodes", "--json").decoded()
      return Dictionary(uniqueKeysWithValues: nodes.map { ($0.name, $0.state) })
    }

    @Test func `a node joins, restarts, is removed, and returns only with a new invitation`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let invitation = try await invite(cluster)
        var guest = try agent("guest", of: cluster, join: invitation)
        defer { guest.endNow() }
        try await waitUntil("the node is up") { try await states(cluster)["guest"] == "up" }
        let file = try FileManager.default.attributesOfItem(atPath: "\(cluster.data)/agent/guest/identity")
        #expect(file[.posixPermissions] as? Int == 0o600)
        #expect(
          !guest.stderr.contains(invitation.suffix(32))
            && !cluster.log("master").contains(invitation.suffix(32))
        )

        guest.endNow()
        let unnamed = try await cluster.reeve(["agent", "--data", cluster.data] + Self.rights)
        #expect(unnamed.status != 0 && unnamed.stderr.contains("add --name guest"), "\(unnamed)")
        try await cluster.killRole("master")
        guest = try agent("guest", of: cluster)
        try await waitUntil("the node is up again") { try await states(cluster)["guest"] == "up" }
        let sent = try await cluster.reeve(
          "submit",
          "--id",
          "long",
          "--constraint",
          "node=guest",
          "--",
          "sleep",
          "600"
        )
        #expect(sent.status == 0, "\(sent)")
        try await waitUntil("the task runs") {
          try await cluster.reeve("ps", "long").stdout.contains("running")
        }

        #expect(try await cluster.reeve("nodes", "remove", "guest").stdout.contains("1 task ran there"))
        try await waitUntil("the task is stopped") { cluster.processes(of: "long").isEmpty }
        try await waitUntil("the agent says why") { guest.stderr.contains("run `reeve nodes invite`") }
        #expect(try await cluster.reeve("ps", "long").stdout.contains("pending"))
        #expect(try await states(cluster)["guest"] == nil)

        guest.endNow()
        guest = try agent("guest", of: cluster, join: try await invite(cluster))
        try await waitUntil("the node is back") { try await states(cluster)["guest"] == "up" }
        _ = try await cluster.reeve("cancel", "long")
      }
    }

    @Test func `a bad invitation gets an error with the next step`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        func expect(_ name: String, _ invitation: String, says text: String) async throws {
          let ended = try await agent(name, of: cluster, join: invitation).end()
          #expect(ended.status != 0 && ended.stderr.contains(text), "\(ended.stderr)")
        }
        let text = try await invite(cluster)
        let invitation = try Invitation(parsing: text)
        try await expect("a", String(text.dropLast(3)), says: "incomplete")
        try await expect("b", text.dropLast(32) + String(repeating: "0", count: 32), says: "was changed")
        let other = Token(text: String(repeating: "f", count: 64))
        let foreign = Invitation(id: 1, at: invitation.addresses, signedBy: other)
        try await expect("c", foreign.text, says: "another cluster")

        try await withGRPC(try API.port(cluster.address)) { channel in
          let access = Reeve_V1_Access.Client(wrapping: channel)
          var request = Reeve_V1_JoinRequest()
          request.invitation = invitation.id
          request.secret = invitation.secret
          request.node = "node-0"
          request.publicKey = Data(ProcessKey().publicBytes)
          let taken = await #expect(throws: RPCError.self) { try await access.join(request) }
          #expect(taken?.message.contains("already exists") == true)
          // The second request is one whose first answer was lost.
          request.node = "d"
          for _ in 0..<2 { _ = try await access.join(request) }
        }
        try await expect("e", text, says: "already been used")
      }
    }

    @Test func `a joined node renews its certificate, but only for its own key`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let invitation = try Invitation(parsing: try await invite(cluster))
        let key = ProcessKey()
        let port = try API.port(cluster.address)
        var certificate = try cluster.certificate(ProcessName(.node, "replaced"))
        certificate.key = key.privateBytes
        certificate.bytes = try await withGRPC(port) { channel in
          var request = Reeve_V1_JoinRequest()
          request.invitation = invitation.id
          request.secret = invitation.secret
          request.node = "guest"
          request.publicKey = Data(key.publicBytes)
          return Array(try await Reeve_V1_Access.Client(wrapping: channel).join(request).certificate)
        }
        let first = try invitation.authority.verify(certificate.bytes)
        try await withGRPC(port, as: certificate) { channel in
          let access = Reeve_V1_Access.Client(wrapping: channel)
          let renewed = try await access.renew(.with { $0.publicKey = Data(key.publicBytes) })
          #expect(try invitation.authority.verify(Array(renewed.certificate)) == first)
          await #expect(throws: RPCError.self) {
            try await access.renew(.with { $0.publicKey = Data(ProcessKey().publicBytes) })
          }
        }
      }
    }

    @Test func `a node can neither invent nodes nor speak for another one`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        try await API.run(cluster) { api in
          let directory = Reeve_V1_Directory.Client(wrapping: api.asNode)
          let located = await #expect(throws: RPCError.self) {
            try await directory.locate(.with { $0.node = "node-0" })
          }
          let sought = await #expect(throws: RPCError.self) {
            try await directory.findHolders(
              .with {
                $0.node = "node-0"
                $0.cluster = api.cluster
              }
            )
          }
          #expect(located?.code == .permissionDenied && sought?.code == .permissionDenied)
          let own = try await directory.locate(.with { $0.node = "x" })
          for (name, number) in [("x", UInt32(1)), ("x", 97), ("x", 98), ("invented", own.node)] {
            var up = Reeve_V1_NodeUp()
            up.statement = .with {
              $0.cluster = api.cluster
              $0.rack = own.rack
              $0.ticket = own.ticket
              $0.node = number
              $0.name = name
              $0.address = "127.0.0.1:1"
              $0.total.cpuMillis = 1_000
              $0.total.memory = 1 << 50
            }
            let error = await #expect(throws: RPCError.self) { try await api.open(node: up) }
            #expect(error?.code == .permissionDenied, "\(name) \(number): \(error?.message ?? "")")
          }
        }
        #expect(try await states(cluster).filter { $0.value == "up" }.map(\.key) == ["node-0"])
      }
    }

    @Test(.enabled(if: Network.isAllowed, "this user can't make network namespaces"))
    func `a second machine joins with the printed command`() async throws {
      try await TemporaryCluster.prepare { cluster in
        try await Network.with(["first", "second"], of: cluster) { network in
          let address = "\(network.address("first")):7070"
          let server = try await network.begin(
            ["server", "--data", cluster.data, "--address", address],
            in: "first"
          )
          defer { server.endNow() }
          func reeve(_ words: String...) async throws -> Ended {
            try await network.begin(words, in: "first", environment: ["REEVE_DATA": cluster.data]).end()
          }
          try await waitUntil("the server is up") { !cluster.text("data/address").isEmpty }
          let invited = try await reeve("nodes", "invite")
          #expect(invited.status == 0 && invited.stderr == "", "\(invited)")
          let words = invited.stdout.split(whereSeparator: \.isWhitespace).dropFirst().map(String.init)
          let agent = try await network.begin(words + ["--data", cluster.data], in: "second")
          defer { agent.endNow() }
          try await waitUntil("the node is up") { try await reeve("nodes").stdout.contains(" up ") }
          #expect(try await reeve("nodes", "-o", "name").stdout == "\(Address.machineName)\n")
          // The master reads the output from the agent's own address.
          #expect(try await reeve("run", "-n", "--", "echo", "hello").stdout == "hello\n")
        }
      }
    }
  }
}
