import Foundation
import ReeveTestSupport
import Testing

extension ClusterTests.ParallelTests {
  @Suite("OpenAPI description", .timeLimit(.minutes(25))) struct DescriptionTests {
    /// Submits the jobs of `existing_jobs.py`. Then it drains the nodes, so that no random command runs.
    private func submitJobs(to cluster: TemporaryCluster) async throws {
      let ended = try await cluster.shell(
        """
        submit() { echo "tasks: [{id: task, command: '$2'}]" > job.yaml; reeve submit --id $1 -f job.yaml $3; }
        cd '\(cluster.directory)'
        submit running 'sleep 3600'
        submit completed 'echo hello' --wait
        submit failed 'exit 3' --wait
        until reeve show running/task | grep -q '^state.*running'; do sleep 0.1; done
        reeve nodes drain node-0 node-1 && submit pending true
        """
      )
      try #require(ended.status == 0, "\(ended)")
    }

    /// Schemathesis generates requests from the description, and compares the answers with it.
    @Test func `every answer conforms to the description`() async throws {
      try await TemporaryCluster.run { cluster in
        let web = try await Web(cluster)
        try await submitJobs(to: cluster)
        let tools = try PythonTools.schemathesis.directory()
        // The stream of topics never ends. The schema can't express all rules for names, and protobuf's JSON
        // accepts more forms than it lists.
        let ended = try await cluster.shell(
          """
          cd '\(cluster.directory)'
          export PYTHONPATH='\(Repository.root.path)/Tests/ClusterTests/HTTP' PYTHONDONTWRITEBYTECODE=1
          SCHEMATHESIS_HOOKS=existing_jobs '\(tools)/schemathesis' run 'http://\(web.address)/v1/openapi.json' \\
            --header 'Authorization: Bearer \(web.token)' --phases fuzzing --max-examples 15 --seed 1 --no-color \\
            --exclude-path /v1/topics:watch --exclude-checks positive_data_acceptance,negative_data_rejection \\
            --suppress-health-check all --warnings off --continue-on-failure
          """,
          // Schemathesis computes for minutes, and shares the CPUs with all other tests.
          within: .seconds(1_200)
        )
        #expect(ended.status == 0, "\(ended.stdout.suffix(8_000))\(ended.stderr.suffix(1_000))")
        let succeeded = cluster.text("succeeded").split(separator: "\n")
        for method: Substring in [
          "GetJob", "GetJobGraph", "GetJobStateMap", "GetTask", "ExplainTask", "StreamLogs", "GetNode",
        ] {
          #expect(succeeded.contains(method), "\(method)")
        }
        // The cluster still works afterwards.
        _ = try await web.ask("tasks:cancel", "-d", #"{"selectors": [{"state": "TASK_STATE_PENDING"}]}"#)
        _ = try await cluster.reeve("nodes", "resume", "node-0", "node-1")
        #expect(try await cluster.reeve("run", "--", "echo", "well").stdout == "well\n")
      }
    }
  }
}
