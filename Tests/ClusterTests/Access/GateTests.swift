import Foundation
import GRPCCore
import GRPCNIOTransportHTTP2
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
      #"{"id":"files","hold":true,"tasks":[{"id":"task","command":["true"],"outputs":["hunter2"]}]}"#,
    ]

    /// `Tests/Integration/api/test_access.py` calls each method of the public API.
    @Test func `each endpoint allows exactly the right callers, and shows private data only to them`()
      async throws
    {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let web = try await Web(cluster)
        let users = try GateUser.Rank.allCases.map { try GateUser($0, of: cluster) }
        let other = users[1]
        let owner = users[2]
        for job in Self.jobs {
          #expect(try await owner.ask(web, "jobs", ["-d", Web.submission(job)]).status == 200, "\(job)")
        }
        for job in ["done", "broken"] { _ = try await owner.reeve("wait", job) }
        try await waitUntil("busy runs") {
          try await web.ask("jobs/busy/tasks/task").body.contains("TASK_STATE_RUNNING")
        }
        for user in users {
          try await checkPrivacy(for: user, web)
          try await checkCalls(of: user)
          for path in ["/metrics", "openapi.json"] { #expect(try await user.ask(web, path).status == 200) }
        }
        try await checkAttacks(of: other, on: owner, web)
        try await checkAudit(of: cluster)
      }
    }

    private func checkCalls(of user: GateUser) async throws {
      let calls = GateCall.all
      let methods = Reeve_V1_Scheduler.Method.descriptors + Reeve_V1_Foreground.Method.descriptors
      #expect(Set(calls.map(\.method)).isSuperset(of: methods.map(\.method)), "add each method to GateCall")
      try await user.connect { channel in
        for call in calls {
          let isDenied = try await call.isDenied(on: channel)
          #expect(isDenied == !user.isAtLeast(call.needs), "\(user.rank): \(call.method)")
        }
      }
    }

    private func checkPrivacy(for user: GateUser, _ web: Web) async throws {
      let secret = Self.secret
      let mayRead = user.isAtLeast(.owner)
      for path in [
        "jobs/busy/tasks/task", "jobs/broken/tasks/task", "jobs/broken/tasks/task/explanation",
        "jobs/done/tasks/task.0/logs",
      ] {
        let reply = try await user.ask(web, path, ["-H", "Accept: text/plain"])
        #expect(reply.body.contains(secret) == mayRead, "\(user.rank): \(path)")
      }
      let found = try await user.ask(web, "tasks?text=\(secret)").body
      #expect(found.contains("busy") == mayRead, "\(user.rank): \(found)")
      let event = try await user.watch(web, "topics:watch?tasks=broken/task", until: "TASK_STATE_FAILED")
      #expect(event.contains(secret) == mayRead, "\(user.rank): \(event)")
      for (command, job) in [("show", "broken/task"), ("explain", "broken"), ("ps", "files")] {
        let shown = try await user.reeve(command, job, "--json")
        #expect(shown.status == 0 && shown.stdout.contains(secret) == mayRead, "\(user.rank): \(shown)")
      }
    }

    private func checkAttacks(of other: GateUser, on owner: GateUser, _ web: Web) async throws {
      // Without its user, the name would mean a shared directory.
      let input = "\(owner.caller.user)@done:secret"
      let thief = #"{"tasks":[{"id":"a","command":["true"],"inputs":["\#(input)"]}]}"#
      #expect(try await other.ask(web, "jobs", ["-d", Web.submission(thief)]).status == 403)
      #expect(try await other.ask(web, "jobs/done:cancel", ["-X", "POST"]).status == 403)
      #expect(
        try await other.reeve("submit", "--id", "own", "--hold", "--label", "a=b", "--", "true").status == 0
      )
      #expect(
        try await owner.reeve("submit", "--id", "its", "--hold", "--label", "a=b", "--", "true").status == 0
      )
      #expect(try await other.reeve("ps", "last").stdout.contains("own/"))
      #expect(try await other.reeve("cancel", "@a=b", "--json").stdout.contains(#""ordered":1"#))
      let own = try await web.ask("jobs/own").body
      #expect(own.contains(#""user":"nobody""#) && own.contains("JOB_STATE_CANCELLED"), "\(own)")
      #expect(try await web.ask("jobs/its").body.contains("JOB_STATE_PENDING"))
      #expect(try await web.bare("jobs", ["-H", "Authorization: Bearer nope"]).status == 401)
    }

    private func checkAudit(of cluster: TemporaryCluster) async throws {
      try await waitUntil("the rejected login is recorded") {
        cluster.text("data/log/audit.jsonl").contains(#""object":"/v1/jobs","result":"unauthenticated""#)
      }
      let audit = cluster.text("data/log/audit.jsonl")
      for part in [
        #""action":"submit","object":"own","result":"ok""#,
        #""action":"cancel","object":"@a=b","result":"ok""#,
        #""action":"cancel","object":"done.0","result":"denied""#, #""actor":"nobody","peer":"127.0.0.1:"#,
      ] { #expect(audit.contains(part), "\(part)") }
      #expect(!audit.contains(Self.secret) && !audit.contains("reeve1."))
    }

    @Test func `a browser logs in as its user, and its session ends when it logs out`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let web = try await Web(cluster)
        let viewer = try GateUser(.viewer, of: cluster)
        let link = try await viewer.reeve("ui", "--print").stdout.trimmingCharacters(in: .newlines)
        let byLink = try await web.bare(String(link.dropFirst("http://\(web.address)".count)))
        let byToken = try await web.bare("/login", ["-d", #"{"token":"\#(viewer.login.token)"}"#])
        for login in [byLink, byToken] {
          let key = try #require(login.headers["reeve-page-key"] ?? login.headers["location"]).suffix(64)
          let cookie = [
            "-H", "Cookie: \(try #require(login.headers["set-cookie"]).prefix { $0 != ";" })", "-H",
            "Reeve-Page-Key: \(key)",
          ]
          #expect(try await web.bare("caller", cookie).body.contains("ACCESS_LEVEL_VIEWER"))
          #expect(try await web.bare("nodes:drain", cookie + ["-X", "POST"]).status == 403)
          #expect(try await web.bare("login-links", cookie + ["-X", "POST"]).status == 403)
          #expect(try await web.bare("/logout", cookie + ["-X", "POST"]).status == 204)
          #expect(try await web.bare("caller", cookie).status == 401)
        }
      }
    }

    @Test func `the web page leaves loopback only with a certificate`() async throws {
      try await TemporaryCluster.prepare { cluster in
        let open = try await cluster.reeve("master", "--data", cluster.data, "--http", "0.0.0.0:7080")
        #expect(open.status == 2 && open.stderr.contains("ssh -L 7080"), "\(open)")
        let certificate = "\(cluster.directory)/web.pem"
        let key = "\(cluster.directory)/web.key"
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
