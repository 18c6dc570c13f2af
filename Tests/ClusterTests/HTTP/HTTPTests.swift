import Foundation
import Testing

extension ClusterTests.ParallelTests {
  /// `Tests/Integration/api` tests the methods and their errors.
  @Suite("HTTP API", .timeLimit(.minutes(3))) struct HTTPTests {
    @Test func `a browser can log in at a name of --http-name, and at no other`() async throws {
      try await TemporaryCluster.prepare { cluster in
        let wrong = try await cluster.reeve("up", "--http-name", "https://reeve.example")
        #expect(wrong.status == 2 && wrong.stderr.contains("invalid host name"), "\(wrong)")
        try await cluster.start("--http-name", "Reeve.example")
        let web = try await Web(cluster)
        for (host, status) in ["reeve.example": 204, "reeve.example:8443": 204, "a.reeve.example": 403] {
          let headers = ["-H", "Host: \(host)", "-H", "Origin: https://\(host)"]
          let reply = try await web.bare("/login", headers + ["-d", #"{"token":"\#(web.token)"}"#])
          #expect(reply.status == status, "\(host)")
        }
      }
    }

    @Test func `requests without the token or from another site are rejected`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let web = try await Web(cluster)
        for path in ["jobs", "/metrics", "openapi.json", "topics:watch?overview=true"] {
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
        #expect(try await web.bare("/login", ["-d", #"{"token":"nope"}"#]).status == 401)
        #expect(try await web.bare("/login", ["-d", #"{"token":"\#(web.token)"}"#]).status == 204)
      }
    }

    @Test func `lists are sent only if they have changed, and compressed if the client accepts that`()
      async throws
    {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        let web = try await Web(cluster)
        _ = try await cluster.reeve("submit", "--id", "many", "--hold", "--array", "0-899", "--", "true")
        let first = try await web.ask("tasks?jobId=many")
        let tag = try #require(first.headers["etag"])
        #expect(try await web.ask("tasks?jobId=many", "-H", "If-None-Match: \(tag)").status == 304)
        let packed = try await web.ask(
          "tasks?jobId=many",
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
        #expect(try await web.ask("tasks?jobId=many", "-H", "If-None-Match: \(tag)").status == 200)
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
          try await waitUntil("\(master.http) answers again") {
            (try? await Web(cluster, at: master.http).ask("nodes").status) == 200
          }
        }
      }
    }
  }
}
