import Foundation
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Lost data of a master", .timeLimit(.minutes(3))) struct LostStoreTests {
    private func remove(_ name: String, of cluster: TemporaryCluster) throws {
      for file in try FileManager.default.contentsOfDirectory(atPath: "\(cluster.data)/master/\(name)") {
        try FileManager.default.removeItem(atPath: "\(cluster.data)/master/\(name)/\(file)")
      }
    }

    @Test func `a job that exceeds the size of any cluster doesn't stop the master`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        for (id, options) in [
          ("disk", ["--disk", "300PiB"]), ("memory", ["--memory", "1EiB", "--priority", "1000000"]),
        ] {
          let command =
            ["submit", "--allow-pending", "--id", id, "--array", "1-100000"] + options + ["--", "true"]
          let submitted = try await cluster.reeve(command)
          #expect(submitted.status == 0, "\(submitted)")
        }
        try await cluster.killRole("master")
        let jobs: [JobRecord] = try await cluster.reeve("ps", "--json").decoded()
        #expect(jobs.map(\.id) == ["memory", "disk"] && jobs.allSatisfy { $0.pending == 100_000 }, "\(jobs)")
        #expect(try await cluster.reeve("run", "--", "echo", "on").stdout == "on\n")
        for list in ["frameworks", "roles", "nodes"] {
          #expect(try await cluster.reeve(list).status == 0, "\(list)")
        }
        let checked = try await cluster.reeve("store", "check", "--data", cluster.data)
        #expect(checked.status == 0, "\(checked)")
      }
    }

    @Test func `a deleted journal is noticed, and a reset makes a cluster that all nodes join`() async throws
    {
      try await TemporaryCluster.prepare(nodes: 2) { cluster in
        for _ in 0..<3 {
          try await cluster.start()
          #expect(try await cluster.reeve("run", "--", "true").status == 0)
          try await cluster.stop()
        }
        try await cluster.start()
        #expect(try await cluster.reeve("submit", "--id", "long", "--", "sleep", "1000").status == 0)
        try await waitUntil("it runs") { try await cluster.job("long").running == 1 }
        let busy = try await cluster.reeve("store", "reset", "--yes", "--data", cluster.data)
        #expect(busy.status != 0 && busy.stderr.contains("a cluster is already running"), "\(busy)")
        // The task continues without any other process of the cluster.
        cluster.killUp()
        try await waitUntil("the master is gone") {
          let check = try await cluster.reeve("store", "reset", "--data", cluster.data)
          return check.stderr.contains("--yes")
        }
        try remove("journal", of: cluster)
        try remove("snapshots", of: cluster)

        let up = try await cluster.reeve("up", "--data", cluster.data)
        #expect(up.status == 6 && up.stderr.contains("restore the latest files"), "\(up)")
        #expect(up.stderr.contains("reeve store reset --data \(cluster.data)"), "\(up)")
        let reset = try await cluster.reeve("store", "reset", "--yes", "--data", cluster.data)
        #expect(reset.status == 0 && reset.stdout.contains("stopped 1 task"), "\(reset)")

        try await cluster.start()
        #expect(try await cluster.reeve("ps", "--all", "--json").stdout == "[]\n")
        let all = try await cluster.reeve("submit", "--array", "0-7", "--wait", "--", "true")
        #expect(all.status == 0, "\(all)")
      }
    }
  }
}
