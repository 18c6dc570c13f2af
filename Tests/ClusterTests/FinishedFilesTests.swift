import Foundation
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Files of finished jobs", .timeLimit(.minutes(2))) struct FinishedFilesTests {
    private func files(_ cluster: TemporaryCluster) -> [String] {
      (FileManager.default.subpaths(atPath: cluster.data) ?? []).filter { $0.contains("/finished/") }
    }

    @Test func `small tasks leave few files, which are removed when they expire`() async throws {
      try await TemporaryCluster.prepare(nodes: 1) { cluster in
        try await cluster.start("--keep-finished", "6s")
        let options = [
          "-q", "--array", "0-199", "--cpus", "0.01", "--memory", "1MiB", "--wait", "--sandbox", "--",
        ]
        #expect(try await cluster.reeve(["submit", "--id", "lines"] + options + ["echo", "a"]).status == 0)
        #expect(files(cluster).count < 20)
        #expect(try await cluster.reeve("logs", "lines.7").stdout == "a\n")
        #expect(
          try await cluster.reeve(["submit", "--id", "made"] + options + ["touch", "made"]).status == 0
        )
        #expect(files(cluster).count < 450)
        var late = try await cluster.reeve("logs", "lines.7")
        try await waitUntil("they are removed") {
          late = try await cluster.reeve("logs", "lines.7")
          return late.status != 0 && !files(cluster).contains { $0.hasSuffix("/made") }
        }
        #expect(late.status == 4 && late.stderr.contains("removed after 6s"), "\(late)")
        #expect(try await cluster.reeve("run", "--", "echo", "on").stdout == "on\n")
      }
    }

    @Test func `files of a job can be deleted when it has ended`() async throws {
      try await TemporaryCluster.run { cluster in
        let script = "echo a; touch made; while [ ! -e \(cluster.directory)/go ]; do sleep 0.05; done"
        #expect(
          try await cluster.reeve("submit", "--id", "one", "--sandbox", "--", "sh", "-c", script).status == 0
        )
        let early = try await cluster.reeve("delete", "one")
        #expect(early.status == 3 && early.stderr.contains("reeve cancel one"), "\(early)")
        _ = try cluster.write("", to: "go")
        #expect(try await cluster.reeve("wait", "one").status == 0)
        #expect(files(cluster).contains { $0.hasSuffix("/made") })
        let deleted = try await cluster.reeve("delete", "one")
        #expect(deleted.status == 0 && deleted.stdout == "deleted the files of 1 task\n", "\(deleted)")
        let logs = try await cluster.reeve("logs", "one")
        #expect(logs.status == 4 && logs.stderr.contains("deleted"), "\(logs)")
        let list = try await cluster.reeve("ls", "one")
        #expect(list.status == 4 && list.stderr.contains("deleted"), "\(list)")
        #expect(try await cluster.reeve("delete", "one").status == 0)
      }
    }
  }
}
