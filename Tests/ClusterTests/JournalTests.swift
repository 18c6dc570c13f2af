import Foundation
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Damaged journal", .timeLimit(.minutes(2))) struct JournalTests {
    /// Creates three completed jobs, and stops the cluster.
    private func prepare(_ cluster: TemporaryCluster) async throws {
      try await cluster.start()
      for id in ["first", "second", "third"] {
        #expect(try await cluster.reeve("submit", "--id", id, "--wait", "--", "true").status == 0)
      }
      try await cluster.stop()
    }

    /// The newest segment with entries, its bytes, and the end of the written part.
    private func segment(_ cluster: TemporaryCluster) throws -> (path: String, bytes: Data, end: Int) {
      let folder = "\(cluster.data)/master/journal"
      let names = try FileManager.default.contentsOfDirectory(atPath: folder).filter {
        $0.hasSuffix(".segment")
      }
      for name in names.sorted().reversed() {
        let bytes = try Data(contentsOf: URL(filePath: "\(folder)/\(name)"))
        if let last = bytes.lastIndex(where: { $0 != 0 }), last > 4_096 {
          return ("\(folder)/\(name)", bytes, last + 1)
        }
      }
      throw TestFailure("no segment in \(folder) holds anything: \(names)")
    }

    private func rewrite(_ path: String, _ bytes: Data) throws {
      try bytes.write(to: URL(filePath: path))
    }

    @Test func `after a clean stop, all jobs are still there`() async throws {
      try await TemporaryCluster.prepare { cluster in
        try await prepare(cluster)
        try await cluster.start()
        let jobs: [JobRecord] = try await cluster.reeve("ps", "--json").decoded()
        #expect(
          jobs.map(\.id) == ["third", "second", "first"] && jobs.allSatisfy { $0.state == "completed" }
        )
        #expect(!cluster.log("master").contains("warning"), "\(cluster.log("master"))")
      }
    }

    @Test(arguments: ["zeroed", "garbled", "cut off"])
    func `a torn end is cut off with a warning, and everything before it stays`(how: String) async throws {
      try await TemporaryCluster.prepare { cluster in
        try await prepare(cluster)
        let (path, bytes, end) = try segment(cluster)
        var torn = bytes
        switch how {
        case "zeroed": torn.replaceSubrange(end - 5..<end, with: Data(count: 5))
        case "garbled": torn.replaceSubrange(end - 5..<end, with: Data([1, 2, 3, 4, 5]))
        default: torn = torn[..<(end - 5)]
        }
        try rewrite(path, torn)
        try await cluster.start()
        #expect(cluster.log("master").contains("warning"), "\(cluster.log("master"))")
        let jobs: [JobRecord] = try await cluster.reeve("ps", "--json").decoded()
        #expect(jobs.map(\.id) == ["third", "second", "first"], "\(jobs)")
        // The last entry was the end of a task. The master asks again what became of that task.
        #expect(try await cluster.reeve("wait", "first", "second", "third").status == 0)
        #expect(try await cluster.reeve("run", "--", "echo", "on").stdout == "on\n")
      }
    }

    @Test func `damage in the middle prevents the start, and the message says where it is`() async throws {
      try await TemporaryCluster.prepare { cluster in
        try await prepare(cluster)
        let (path, bytes, end) = try segment(cluster)
        var harmed = bytes
        harmed[4_096 + (end - 4_096) / 2] ^= 0xff
        try rewrite(path, harmed)
        let up = try await cluster.reeve("up", "--data", cluster.data)
        #expect(up.status == 6 && up.stdout.isEmpty, "\(up)")
        for words in ["is damaged at byte", path, "nothing was changed", "reeve store repair"] {
          #expect(up.stderr.contains(words), "\(words): \(up.stderr)")
        }
        #expect(try Data(contentsOf: URL(filePath: path)) == harmed)
        // The cluster starts again after the repair.
        try rewrite(path, bytes)
        try await cluster.start()
        #expect(try await cluster.reeve("wait", "first", "second", "third").status == 0)
      }
    }
  }
}
