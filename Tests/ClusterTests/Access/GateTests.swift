import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
import ReeveClient
import ReeveModel
import ReeveRuntime
import ReeveWire
import SwiftProtobuf
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Gate", .timeLimit(.minutes(3))) struct GateTests {
    private static let secret = "hunter2"
    private static let jobs = [
      #"{"id":"done","tasks":[{"id":"task","array":"0-0","command":["echo","hunter2"]}]}"#,
      #"{"id":"busy","tasks":[{"id":"task","command":["sh","-c","sleep 300 # hunter2"],"env":{"A":"hunter2"}}]}"#,
      #"{"id":"broken","tasks":[{"id":"task","command":["hunter2 | cat"]}]}"#,
    ]

    /// The HTTP endpoints that a viewer may not use. All others must be open to viewers.
    private static func rank(of method: String, _ path: String) -> GateUser.Rank {
      guard method == "post" else { return path.contains("/logs") ? .owner : .viewer }
      return path.hasSuffix("/jobs") ? .other : path.contains("{job}") ? .owner : .operator
    }

    @Test func `each endpoint allows exactly the right callers, and shows private data only to them`()
      async throws
    {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let web = try await Web(cluster)
        let users = try GateUser.Rank.allCases.map { try GateUser($0, of: cluster) }
        let (other, owner) = (users[1], users[2])
        for job in Self.jobs {
          #expect(try await owner.ask(web, "jobs", ["-d", job]).status == 201, "\(job)")
        }
        for job in ["done", "broken"] { _ = try await owner.reeve("wait", job) }
        try await waitUntil("busy runs", within: .seconds(20)) {
          try await web.ask("jobs/busy/tasks/task").body.contains(#""state":"running""#)
        }
        for user in users {
          try await checkPrivacy(for: user, web)
          try await checkCalls(of: user, cluster)
          try await checkRequests(of: user, web)
        }
        try await checkAttacks(of: other, on: owner, web)
        try await checkAudit(of: cluster)
      }
    }

    private func checkCalls(of user: GateUser, _ cluster: TemporaryCluster) async throws {
      let busy = try await cluster.withClient { try await $0.task(TaskSelector(job: "busy"), details: false) }
      let calls = GateCall.all(attempt: busy.attempt)
      let methods =
        Reeve_V1_Scheduler.Method.descriptors + Reeve_V1_Masters.Method.descriptors
      #expect(Set(calls.map(\.method)) == Set(methods.map(\.method)), "add each method to GateCall")
      try await user.connect { channel in
        for call in calls {
          let isDenied = try await call.isDenied(on: channel)
          #expect(isDenied == !user.isAtLeast(call.needs), "\(user.rank): \(call.method) \(call.detail)")
        }
      }
    }

    private func checkRequests(of user: GateUser, _ web: Web) async throws {
      let description = try JSONSerialization.jsonObject(
        with: Data(try await web.ask("openapi.json").body.utf8)
      )
      let paths = try #require((description as? [String: Any])?["paths"] as? [String: [String: Any]])
      let endpoints = paths.flatMap { path, methods in methods.keys.map { ($0, path) } }
      #expect(endpoints.count > 30)
      for (method, path) in endpoints + [("get", "/metrics"), ("get", "/api/v1/openapi.json")] {
        let filled = path.replacing("{job}", with: "done").replacing("{task}", with: "task.0")
          .replacing("{node}", with: "none")
        let status = try await user.ask(web, filled, ["-X", method.uppercased()]).status
        let isAllowed = user.isAtLeast(Self.rank(of: method, path))
        #expect(
          isAllowed ? ![401, 403, 500].contains(status) : status == 403,
          "\(user.rank): \(method) \(path)"
        )
      }
    }

    private func checkPrivacy(for user: GateUser, _ web: Web) async throws {
      let (secret, mayRead) = (Self.secret, user.isAtLeast(.owner))
      for path in [
        "jobs/busy/tasks/task", "jobs/broken/tasks/task", "jobs/broken/tasks/task/explain",
        "jobs/done/tasks/task.0/logs/stdout",
      ] {
        #expect(try await user.ask(web, path).body.contains(secret) == mayRead, "\(user.rank): \(path)")
      }
      let found = try await user.ask(web, "tasks?text=\(secret)").body
      #expect(found.contains("busy/task") == mayRead, "\(user.rank): \(found)")
      let event = try await user.ask(web, "events?task=broken/task", ["-N", "--max-time", "1"]).body
      #expect(event.contains("event: task") && event.contains(secret) == mayRead, "\(user.rank): \(event)")
      let task = TaskSelector(job: "broken", task: "task")
      try await user.connect { channel in
        let scheduler = Reeve_V1_Scheduler.Client(wrapping: channel)
        var messages: [[UInt8]] = []
        for query in [Query.tasks(Query.TaskFilter(what: task, details: true)), .explain(task)] {
          messages.append(try await scheduler.ask(Reeve_V1_Query(query)).serializedBytes())
          messages += try await scheduler.queries(
            requestProducer: { try await $0.write(Reeve_V1_Query(query)) },
            onResponse: {
              try await $0.messages.reduce(into: [[UInt8]]()) { $0.append(try $1.serializedBytes()) }
            }
          )
        }
        messages += try await scheduler.events(.with { $0.tasks = [Reeve_V1_TaskSelector(task)] }) {
          [try await $0.messages.first { _ in true }?.serializedBytes() ?? [UInt8]()]
        }
        let leaks = messages.map { String(decoding: $0, as: UTF8.self).contains(secret) }
        #expect(leaks == Array(repeating: mayRead, count: 5), "\(user.rank)")
      }
    }

    private func checkAttacks(of other: GateUser, on owner: GateUser, _ web: Web) async throws {
      let plain = #"{"tasks":[{"id":"a","command":["true"]}]}"#
      let thief = #"{"tasks":[{"id":"a","command":["true"],"inputs":["done:secret"]}]}"#
      for (path, job) in [("jobs?user=\(owner.caller.user)", plain), ("jobs", thief), ("jobs", Self.jobs[0])]
      {
        #expect(try await other.ask(web, path, ["-d", job]).status == 403, "\(path) \(job)")
      }
      #expect(
        try await other.reeve("submit", "--id", "own", "--hold", "--label", "a=b", "--", "true").status == 0
      )
      #expect(
        try await owner.reeve("submit", "--id", "its", "--hold", "--label", "a=b", "--", "true").status == 0
      )
      #expect(try await other.reeve("ps", "last").stdout.contains("own/"))
      #expect(try await other.reeve("cancel", "@a=b", "--json").stdout.contains(#""ordered":1"#))
      let own = try await web.ask("jobs/own").body
      #expect(own.contains(#""user":"nobody""#) && own.contains(#""state":"cancelled""#), "\(own)")
      #expect(try await web.ask("jobs/its").body.contains(#""state":"pending""#))
      #expect(try await web.bare("jobs", ["-H", "Authorization: Bearer nope"]).status == 401)
    }

    private func checkAudit(of cluster: TemporaryCluster) async throws {
      try await waitUntil("the rejected login is recorded") {
        cluster.text("data/log/audit.jsonl").contains(#""object":"/api/v1/jobs","result":"unauthenticated""#)
      }
      let audit = cluster.text("data/log/audit.jsonl")
      for part in [
        #""action":"submit","object":"own","result":"ok""#,
        #""action":"cancel","object":"@a=b","result":"ok""#,
        #""action":"cancel","object":"done","result":"denied""#, #""actor":"nobody","peer":"127.0.0.1:"#,
      ] { #expect(audit.contains(part), "\(part)") }
      #expect(!audit.contains(Self.secret) && !audit.contains("reeve1."))
    }

    @Test func `a browser logs in as its user, and its session ends when it logs out`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let (web, viewer) = (try await Web(cluster), try GateUser(.viewer, of: cluster))
        let link = try await viewer.reeve("ui", "--print").stdout.trimmingCharacters(in: .newlines)
        let byLink = try await web.bare(String(link.dropFirst("http://\(web.address)".count)))
        let byToken = try await web.bare("login", ["-d", #"{"token":"\#(viewer.login.token)"}"#])
        for login in [byLink, byToken] {
          let key = try #require(login.headers["reeve-page-key"] ?? login.headers["location"]).suffix(64)
          let cookie = [
            "-H", "Cookie: \(try #require(login.headers["set-cookie"]).prefix { $0 != ";" })", "-H",
            "Reeve-Page-Key: \(key)",
          ]
          #expect(try await web.bare("me", cookie).body.hasSuffix(#""access":"viewer"}"#))
          #expect(try await web.bare("nodes/node-0/drain", cookie + ["-X", "POST"]).status == 403)
          #expect(try await web.bare("logout", cookie + ["-X", "POST"]).status == 204)
          #expect(try await web.bare("me", cookie).status == 401)
        }
      }
    }

    @Test func `the web page leaves loopback only with a certificate`() async throws {
      try await TemporaryCluster.prepare { cluster in
        let open = try await cluster.reeve("master", "--data", cluster.data, "--http", "0.0.0.0:7080")
        #expect(open.status == 2 && open.stderr.contains("ssh -L 7080"), "\(open)")
        let (certificate, key) = ("\(cluster.directory)/web.pem", "\(cluster.directory)/web.key")
        let made = try await cluster.shell(
          "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost "
            + "-addext subjectAltName=DNS:localhost,IP:127.0.0.1 -out \(certificate) -keyout \(key)"
        )
        try #require(made.status == 0, "\(made)")
        try await cluster.start(
          ["--http", "0.0.0.0:0", "--http-name", "localhost", "--http-cert", certificate, "--http-key", key]
        )
        let login = try await cluster.shell(#"curl -si --cacert \#(certificate) "$(reeve ui --print)""#)
        #expect(login.stdout.contains(" 303 ") && login.stdout.contains("; Secure"), "\(login)")
      }
    }
  }
}
