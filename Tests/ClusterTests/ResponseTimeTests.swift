import Foundation
import Testing

extension ClusterTests {
  @Suite("Response times", .timeLimit(.minutes(3))) struct ResponseTimeTests {
    /// The next launch comes after the replay of the journal and the registration of the racks.
    @Test func `after the death of the master, the next task starts within a second`() async throws {
      try await TemporaryCluster.run(nodes: 4, racks: 2, cpus: 2) { cluster in
        let clock = ContinuousClock()
        var spans: [Duration] = []
        for round in 0..<3 {
          // `up` waits longer after each death of a role. Another `up` starts with a short pause.
          if round > 0 {
            try await cluster.stop()
            try await cluster.start()
          }
          #expect(try await cluster.reeve("run", "--", "true").status == 0)
          let path = "\(cluster.directory)/started-\(round)"
          let died = clock.now
          try await cluster.killRole("master")
          try await waitUntil("it takes jobs again") {
            try await cluster.reeve("submit", "--id", "next-\(round)", "--", "touch", path).status == 0
          }
          try await waitUntil("the job starts") { FileManager.default.fileExists(atPath: path) }
          spans.append(clock.now - died)
        }
        print(
          "crashes: \(spans.sorted()[1]) from a death of the master to the next start of a task (\(spans))"
        )
        #expect(spans.sorted()[1] < .seconds(1), "\(spans)")
      }
    }

    @Test func `without a cluster, a new user is told at once how to start one`() async throws {
      try await TemporaryCluster.prepare { cluster in
        func nodes() async throws -> (Ended, Duration) {
          let environment = ["REEVE_ADDRESS": "", "REEVE_TOKEN_FILE": "", "REEVE_DATA": cluster.data]
          let start = ContinuousClock.now
          return (try await cluster.reeve("nodes", environment: environment), ContinuousClock.now - start)
        }
        let (never, _) = try await nodes()
        #expect(never.status == 6 && never.stderr.contains("reeve up"), "\(never)")
        try await cluster.start()
        #expect(try await nodes().0.status == 0)
        try await cluster.stop()
        let (ended, time) = try await nodes()
        #expect(ended.status == 6 && ended.stderr.contains("reeve up"), "\(ended)")
        #expect(time < .seconds(1) && ended.stderr.split(separator: "\n").count == 2, "\(ended)")
        // The command waits for a cluster that is starting.
        let early = try await cluster.shell(
          """
          export REEVE_ADDRESS= REEVE_TOKEN_FILE= REEVE_DATA='\(cluster.data)'
          reeve up >/dev/null & up=$!
          while flock -n "$REEVE_DATA/up.lock" true; do :; done
          reeve nodes -o name; echo $?
          kill $up; wait $up
          """
        )
        #expect(early.stdout == "node-0\n0\n", "\(early)")
        let before = cluster.address
        try await cluster.start()
        #expect(cluster.address == before)
      }
    }
  }
}
