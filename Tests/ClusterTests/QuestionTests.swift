import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import Testing

extension ClusterTests.ParallelTests {
  /// All queries share one connection.
  @Suite("Queries of one client", .timeLimit(.minutes(2))) struct QuestionTests {
    @Test func `each query gets its own answer, even if others are cancelled and the master restarts`()
      async throws
    {
      try await TemporaryCluster.run { cluster in
        try await cluster.withClient { client in
          let ids = (0..<40).map { JobID("job-\($0)") }
          for id in ids {
            var job = JobSpec(id: id)
            job.templates = [TaskTemplate(command: ["true"])]
            job.append(name: "t", template: 0, arguments: [], after: [])
            _ = try await client.submit(job)
          }
          try await askAll(ids, client)
          try await cluster.killRole("master")
          try await waitUntil("the master answers") {
            (try? await client.job(ids[0].text)) != nil
          }
          try await askAll(ids, client)
        }
      }
    }

    private func askAll(_ ids: [JobID], _ client: ClusterClient) async throws {
      try await withThrowingTaskGroup(of: Void.self) { group in
        for id in ids + ids {
          group.addTask { try await ask(id, client) }
        }
        try await group.waitForAll()
      }
    }

    private func ask(_ id: JobID, _ client: ClusterClient) async throws {
      let givenUp = Task { try await client.job(id.text) }
      givenUp.cancel()
      let job = try await client.job(id.text)
      #expect(job.jobID == id.text)
      await #expect(throws: Refusal.self) { try await client.job("no-\(id)") }
      _ = try? await givenUp.value
    }
  }
}
