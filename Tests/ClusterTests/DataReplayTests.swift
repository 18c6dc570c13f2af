import Foundation
import Testing

extension ClusterTests {
  /// Replays recorded workflows with real files. Results must not depend on the nodes, and locality must save
  /// transfers.
  @Suite(
    "Recorded workflows with real files",
    .timeLimit(.minutes(10)),
    .enabled(if: recordedWorkflows != nil, "the recorded workflows are not on this machine")
  )
  struct DataReplayTests {
    static let files = [
      "montage-chameleon-2mass-01d-001.json", "epigenomics-chameleon-hep-1seq-100k-001.json",
      "1000genome-chameleon-10ch-100k-001.json",
    ]

    /// The result of one run of a workflow.
    private struct Outcome {
      var seconds: Double
      /// Checksums of the files that tasks wrote, by name.
      var outputs: [String: String]
      var local = 0
      var fetched = 0
      var locality: LocalityOfJob
    }

    @Test(arguments: files)
    func `the results are those of one node, and fewer bytes are transferred than at random`(
      _ file: String
    )
      async throws
    {
      let path = try #require(recordedWorkflows).appending(path: file).path
      // Transfers are compared for one workflow only. For the others, two clusters share the machine.
      guard file == Self.files[0] else {
        async let alone = replay(path, nodes: 1, cpus: 32, "prefer")
        let near = try await replay(path, nodes: 8, cpus: 4, "prefer")
        let outputs = try await alone.outputs
        return #expect(!outputs.isEmpty && near.outputs == outputs)
      }
      let alone = try await replay(path, nodes: 1, cpus: 32, "prefer")
      let near = try await replay(path, nodes: 8, cpus: 4, "prefer")
      #expect(!alone.outputs.isEmpty && alone.fetched == 0)
      #expect(near.outputs == alone.outputs)
      let random = try await replay(path, nodes: 8, cpus: 4, "random")
      #expect(random.outputs == alone.outputs && random.fetched > 0)
      // On an idle machine, a quarter of the bytes is transferred.
      #expect(near.fetched * 2 <= random.fetched, "\(near.fetched) bytes of \(random.fetched) at random")
      #expect(near.locality.nodeLocalStarts > random.locality.nodeLocalStarts)
      #expect(near.locality.starts == alone.locality.nodeLocalStarts)
    }

    private func replay(_ path: String, nodes: Int, cpus: Int, _ locality: String) async throws -> Outcome {
      var outcome: Outcome?
      try await TemporaryCluster.prepare(nodes: nodes, cpus: cpus) { cluster in
        try await cluster.start("--locality", locality)
        let start = Date()
        let ended = try await cluster.reeve(
          "workflow",
          "run",
          path,
          "--id",
          "flow",
          "-q",
          "--files",
          "--sleep",
          "--time-scale",
          "0.02",
          "--data-scale",
          "0.0005"
        )
        let seconds = Date().timeIntervalSince(start)
        #expect(ended.status == 0, "\(ended)")
        let counts: LocalityOfJob = try await cluster.reeve("show", "flow", "--json").decoded()
        var all = Outcome(seconds: seconds, outputs: try outputs(in: cluster.data), locality: counts)
        // Nodes report their statistics once a second.
        try await Task.sleep(for: .seconds(2))
        for node in try await cluster.dataOfNodes().values {
          all.local += node.local
          all.fetched += node.fetched
        }
        print(
          "\(path.split(separator: "/").last ?? "") \(nodes) nodes, \(locality): \(all.seconds) s, \(all.local) bytes local, "
            + "\(all.fetched) fetched, \(counts.nodeLocalStarts) of \(counts.starts) starts node-local"
        )
        outcome = all
      }
      return try #require(outcome)
    }

    /// Reads the indices of the nodes: `+ CHECKSUM SIZE own INODE MODIFIED /ATTEMPT/NAME`.
    private func outputs(in data: String) throws -> [String: String] {
      var found: [String: String] = [:]
      for node in try FileManager.default.contentsOfDirectory(atPath: "\(data)/agent") {
        let index = try String(contentsOfFile: "\(data)/agent/\(node)/store/index", encoding: .utf8)
        for line in index.split(separator: "\n") where line.hasPrefix("+ ") {
          let words = line.split(separator: " ", maxSplits: 6).map(String.init)
          if words[3] == "own" { found[String(words[6].split(separator: "/", maxSplits: 1)[1])] = words[1] }
        }
      }
      return found
    }
  }
}
