import Foundation
import Testing

extension ClusterTests {
  @Suite("Web page", .timeLimit(.minutes(3))) struct BrowserTests {
    @Test func `a user can log in, submit, watch, read and cancel in a real browser`() async throws {
      try await TemporaryCluster.run { cluster in
        let file = try cluster.write(
          #"""
          id: graph
          name: "<b onclick=alert(1)>bold</b>"
          tasks:
            - {id: first, command: [echo, "\e[31mred\e[0m \u202e <img src=x onerror=alert(1)>"]}
            - {id: tile, array: 0-29, command: [sh, -c, "test %{index} != 7"], after: [first]}
            - {id: last, command: ["true"], after: [tile]}
            - {id: tidy, command: "true\ntrue", after: [{task: tile, when: ended}]}
          """#,
          to: "graph.yaml"
        )
        _ = try await cluster.reeve("submit", "-f", file, "--wait")
        _ = try await cluster.reeve(
          "submit",
          "--id",
          "waits",
          "--cpus",
          "2",
          "--array",
          "0-99%1",
          "--",
          "sleep",
          "600"
        )
        _ = try await cluster.reeve(
          [
            "pools", "set", "spot", "--provider", "/bin/false", "--cpus", "1", "--memory", "1GiB", "--price",
            "1",
          ]
        )
        let used = try await browse(cluster, "browser.py")
        #expect(used.status == 0, "\(used.stdout)\(used.stderr)")
        let job = try #require(used.stdout.split(separator: "\n").last.map(String.init))
        #expect(try await cluster.reeve("ps", job).stdout.contains("cancelled"))
      }
    }

    @Test func `pages that are opened while the master is away load once it is back`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        _ = try await cluster.reeve("submit", "--id", "sleeper", "--", "sleep", "600")
        let used = try await browse(
          cluster,
          "failover.py",
          "\(try cluster.pid("master"))",
          "\(try cluster.upPID())"
        )
        #expect(used.status == 0, "\(used.stdout)\(used.stderr)")
      }
    }

    /// Runs a script that uses the web page. Attaches its screenshots.
    private func browse(_ cluster: TemporaryCluster, _ script: String, _ more: String...) async throws
      -> Ended
    {
      let link = try await cluster.reeve("ui", "--print").stdout.trimmingCharacters(
        in: .whitespacesAndNewlines
      )
      let path = URL(filePath: #filePath).deletingLastPathComponent().appending(path: script).path
      let pictures = "\(cluster.directory)/pictures"
      try FileManager.default.createDirectory(atPath: pictures, withIntermediateDirectories: true)
      let used = try await cluster.program(
        "/usr/bin/python3",
        ["-B", path, link, pictures] + more,
        // Chromium leaves a directory there.
        environment: ["TMPDIR": cluster.directory]
      )
      .end(within: .seconds(120))
      for name in try FileManager.default.contentsOfDirectory(atPath: pictures).sorted() {
        let picture = FileManager.default.contents(atPath: "\(pictures)/\(name)") ?? Data()
        Attachment.record(Array(picture), named: name)
      }
      return used
    }
  }
}
