import Foundation
import Testing

extension ClusterTests.ParallelTests {
  @Suite("HTTP API", .timeLimit(.minutes(3))) struct HTTPTests {
    private struct List<Item: Decodable>: Decodable {
      var items: [Item]
      var next: String?
    }
    private struct Task: Decodable {
      var id: String
      var state: String
    }

    private static let file = #"""
      {"tasks": [
        {"id": "first", "command": ["sh", "-c", "echo out; echo err >&2"]},
        {"id": "tile", "array": "0-4", "command": ["sh", "-c", "exit 3"], "after": ["first"]},
        {"id": "last", "command": ["true"], "after": ["tile"]}
      ]}
      """#

    @Test func `a job can be submitted, viewed, explained and retried`() async throws {
      try await TemporaryCluster.run { cluster in
        let web = try await Web(cluster)
        let made = try await web.ask("jobs?id=pictures", "--data-binary", Self.file)
        #expect(made.status == 201, "\(made)")
        #expect(made.body == #"{"id":"pictures","tasks":7,"known":false}"#)
        let again = try await web.ask("jobs?id=pictures", "--data-binary", Self.file)
        #expect(again.status == 200 && again.body.contains(#""known":true"#), "\(again)")
        _ = try await cluster.reeve("wait", "pictures")

        // All fields are those of `reeve --json`.
        let task = try await web.ask("jobs/pictures/tasks/first")
        let shown = try await cluster.reeve("show", "pictures/first", "--json")
        // `show` adds a field of the job, so that one call tells all about the task.
        let fields = try #require(try Self.object(shown.stdout).mutableCopy() as? NSMutableDictionary)
        #expect(fields["keptUntil"] != nil)
        fields.removeObject(forKey: "keptUntil")
        #expect(try Self.object(task.body) == fields)
        #expect(try await web.ask("jobs/pictures/tasks/first/logs/stdout").body == "out\n")
        let part = try await web.ask("jobs/pictures/tasks/first/logs/stderr", "-r", "1-")
        #expect(part.status == 206 && part.body == "rr\n" && part.headers["content-range"] == "bytes 1-3/4")
        #expect(try await web.ask("jobs/pictures/tasks/first/logs/stdout", "-r", "9-").status == 416)
        let most = "0-18446744073709551615"
        #expect(try await web.ask("jobs/pictures/tasks/first/logs/stdout", "-r", most).body == "out\n")
        let why = try await web.ask("jobs/pictures/tasks/last/explain")
        #expect(why.body.contains(#""code":"ended""#), "\(why)")

        let failed: List<Task> = try await web.ask(
          "jobs/pictures/tasks?state=failed&reason=exit-code&limit=3"
        ).decoded()
        #expect(failed.items.map(\.id) == (0..<3).map { "pictures/tile.\($0)" })
        let next = try #require(failed.next)
        let rest: List<Task> = try await web.ask("tasks?reason=exit-code&after=\(next)").decoded()
        #expect(rest.items.map(\.id) == ["pictures/tile.3", "pictures/tile.4"] && rest.next == nil)
        let found: List<Task> = try await web.ask("tasks?text=TILE.3").decoded()
        #expect(found.items.map(\.id) == ["pictures/tile.3"])
        // The last batch of matches fills the page, and another match follows.
        let full: List<Task> = try await web.ask(
          "jobs/pictures/tasks?text=pictures&reason=exit-code&limit=4"
        ).decoded()
        #expect(full.items.count == 4 && full.next != nil)
        #expect(try await web.ask("jobs/pictures/states").body == #"{"tasks":7,"from":0,"states":"sffffff"}"#)
        #expect(try await web.ask("jobs/pictures/retry", "-X", "POST").body == #"{"tasks":6}"#)
        #expect(try await web.ask("nodes/node-0/drain", "-X", "POST").status == 200)
        #expect(try await cluster.reeve("nodes").stdout.contains("drain"))
      }
    }

    @Test func `an error names its field and changes nothing`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let web = try await Web(cluster)
        for (path, options, status, field) in [
          ("jobs?colour=red", [], 400, "colour"), ("jobs?limit=0", [], 400, "limit"),
          ("jobs?limit=1&limit=2", [], 400, "limit"), ("jobs?after=x", [], 400, "after"),
          ("jobs?after=99999999999999999999", [], 400, "after"), ("jobs?state=red", [], 400, "state"),
          ("jobs?label=red", [], 400, "label"), ("jobs/nope", [], 404, "job"),
          ("tasks?node=nope", [], 404, "node"),
          ("jobs/%FF%FE", [], 400, "job"),
          ("jobs/a/tasks/..%2F..%2Fetc%2Fpasswd/logs/stdout", [], 400, "task"),
          ("jobs/../../../etc/passwd", [], 404, nil), ("nope", [], 404, nil),
          ("jobs", ["-d", "tasks: ["], 400, nil),
          ("jobs", ["-d", #"{"tasks":[{"id":"a"}]}"#], 400, "tasks[0].command"),
          ("jobs", ["-d", #"{"tasks":[{"id":"a","command":["a"],"cpus":-1}]}"#], 400, "tasks[0].cpus"),
          ("jobs", ["-d", #"{"tasks":[{"id":"a","command":["a"],"cpus":900}]}"#], 422, "tasks[0].cpus"),
          ("jobs", ["-d", "x", "-H", "Content-Type: image/png"], 415, nil),
          ("policy?order=red", ["-X", "POST"], 400, "order"), ("events", [], 400, "job"),
          ("jobs/a/cancel", ["-X", "POST"], 404, "job"),
        ] as [(String, [String], Int, String?)] {
          let type =
            options.contains("-d") && !options.contains("-H") ? ["-H", "Content-Type: application/json"] : []
          let reply = try await web.bare(path, ["-H", "Authorization: Bearer \(web.token)"] + options + type)
          let problem: Web.Problem = try reply.decoded()
          #expect(reply.status == status && problem.status == status, "\(path) \(options): \(reply)")
          #expect(reply.headers["content-type"] == "application/problem+json")
          if let field { #expect(problem.field == field, "\(path) \(options): \(reply.body)") }
          #expect(problem.detail.count > 10)
        }
        let large = try cluster.write(String(repeating: "#", count: 65 << 20), to: "large")
        #expect(
          try await web.ask("jobs", "-d", "@\(large)", "-H", "Content-Type: application/yaml").status == 413
        )
        #expect(try await cluster.reeve("ps", "--all", "--json").stdout == "[]\n")
      }
    }

    @Test func `a browser can log in at a name of --http-name, and at no other`() async throws {
      try await TemporaryCluster.prepare { cluster in
        let wrong = try await cluster.reeve("up", "--http-name", "https://reeve.example")
        #expect(wrong.status == 2 && wrong.stderr.contains("invalid host name"), "\(wrong)")
        try await cluster.start("--http-name", "Reeve.example")
        let web = try await Web(cluster)
        for (host, status) in ["reeve.example": 204, "reeve.example:8443": 204, "a.reeve.example": 403] {
          let headers = ["-H", "Host: \(host)", "-H", "Origin: https://\(host)"]
          let reply = try await web.bare("login", headers + ["-d", #"{"token":"\#(web.token)"}"#])
          #expect(reply.status == status, "\(host)")
        }
      }
    }

    @Test func `requests without the token or from another site are rejected`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let web = try await Web(cluster)
        for path in ["jobs", "/metrics", "openapi.json", "events?cluster=true"] {
          #expect(try await web.bare(path).status == 401)
          #expect(try await web.bare(path, ["-H", "Authorization: Bearer nope"]).status == 401)
        }
        // The link of `reeve ui` logs in one browser once. The cookie is valid for this cluster only.
        let link = try await cluster.reeve("ui", "--print").stdout.trimmingCharacters(
          in: .whitespacesAndNewlines
        )
        let path = String(link.dropFirst("http://\(web.address)".count))
        let login = try await web.bare(path)
        let location = try #require(login.headers["location"])
        #expect(login.status == 303 && location.hasPrefix("/#key="))
        let jobs = "jobs?pageKey=\(location.dropFirst("/#key=".count))"
        let cookie = try #require(login.headers["set-cookie"])
        #expect(cookie.contains("HttpOnly") && cookie.contains("SameSite=Strict"))
        let pass = String(cookie.split(separator: ";")[0])
        #expect(try await web.bare(jobs, ["-H", "Cookie: a=b; \(pass)"]).status == 200)
        #expect(try await web.bare(jobs, ["-H", "Cookie: \(pass.dropLast())"]).status == 401)
        // A server on another port of this host gets the cookie, too.
        #expect(try await web.bare("jobs", ["-H", "Cookie: \(pass)"]).status == 401)
        #expect(try await web.bare(jobs).status == 401)
        for header in [
          "Host: evil.example", "Origin: http://evil.example", "Origin: null", "Sec-Fetch-Site: cross-site",
        ] {
          #expect(
            try await web.bare(jobs, ["-H", "Cookie: \(pass)", "-H", header]).status == 403,
            "\(header)"
          )
        }
        let own = ["-H", "Cookie: \(pass)", "-H", "Origin: http://\(web.address)"]
        #expect(try await web.bare(jobs, own).status == 200)
        #expect(try await web.bare(path).headers["set-cookie"] == nil)
        #expect(try await web.bare("login", ["-d", #"{"token":"nope"}"#]).status == 401)
        #expect(try await web.bare("login", ["-d", #"{"token":"\#(web.token)"}"#]).status == 204)
      }
    }

    @Test func `lists are sent only if they have changed, and compressed if the client accepts that`()
      async throws
    {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let web = try await Web(cluster)
        _ = try await cluster.reeve("submit", "--id", "many", "--hold", "--array", "0-999", "--", "true")
        let first = try await web.ask("jobs/many/tasks")
        let tag = try #require(first.headers["etag"])
        #expect(try await web.ask("jobs/many/tasks", "-H", "If-None-Match: \(tag)").status == 304)
        let packed = try await web.ask(
          "jobs/many/tasks",
          "-H",
          "Accept-Encoding: gzip, zstd",
          "-o",
          "/dev/null",
          "-D",
          "-"
        )
        #expect(packed.headers["content-encoding"] == "zstd")
        #expect(Int(packed.headers["content-length"] ?? "")! * 20 < first.body.utf8.count)
        _ = try await cluster.reeve("cancel", "many.7")
        #expect(try await web.ask("jobs/many/tasks", "-H", "If-None-Match: \(tag)").status == 200)
      }
    }

    @Test func `every master answers, even a standby, and again after another master took over`() async throws
    {
      try await TemporaryCluster.prepare(nodes: 1) { cluster in
        try await cluster.start("--masters", "2")
        struct Master: Decodable {
          var http: String
          var pid: Int32
        }
        let masters: [Master] = try await cluster.reeve("masters", "--json").decoded()
        #expect(Set(masters.map(\.http)).count == 2)
        for master in masters { #expect(try await Web(cluster, at: master.http).ask("nodes").status == 200) }
        kill(masters[0].pid, SIGKILL)
        for master in masters {
          try await waitUntil("\(master.http) answers again", within: .seconds(30)) {
            (try? await Web(cluster, at: master.http).ask("nodes").status) == 200
          }
        }
      }
    }

    private static func object(_ text: String) throws -> NSDictionary {
      try #require(try JSONSerialization.jsonObject(with: Data(text.utf8)) as? NSDictionary)
    }
  }
}
