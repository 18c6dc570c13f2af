import GRPCCore
import ReeveAPI
import ReeveModel
import ReeveRuntime
import SwiftProtobuf
import Testing

extension ClusterTests.ParallelTests {
  @Suite("Errors of JobService and TaskService", .timeLimit(.minutes(3))) struct JobServiceErrorTests {
    @Test func `bad input gets the right code, names its field and changes nothing`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        try await JobAPI.run(cluster) { api in
          let tasks = "[{'taskId': 't', 'command': ['true'], 'array': {'count': 3}}]"
          try await api.create("'jobId': 'held', 'spec': {'hold': true, 'tasks': \(tasks)}")
          let before = try await api.list("")
          await checkTaskSpecs(api)
          await checkCreation(api)
          await checkStreams(api)
          try await checkSize(api, Web(cluster), cluster)
          try await checkLists(api)
          await checkTasks(api)
          await checkCommands(api)
          try await checkManySelectors(api)
          await checkLongKey(api)
          #expect(try await api.list("") == before)
          #expect(try await api.jobIDs("") == ["held"])
        }
      }
    }

    private func checkTaskSpecs(_ api: JobAPI) async {
      let invalid = [
        ("'taskId': 'a b'", "task_id"), ("'cpus': 0", "cpus"), ("'memoryBytes': 5", "memory_bytes"),
        ("'memoryBytes': 2097152, 'maxMemoryBytes': 1", "max_memory_bytes"),
        ("'timeLimit': '-1s'", "time_limit"),
        ("'gracePeriod': '9999s'", "grace_period"), ("'priority': 2000000", "priority"),
        ("'directory': 'relative'", "directory"), ("'stdoutPath': ''", "stdout_path"),
        ("'onNodeLoss': 77", "on_node_loss"), ("'apartBy': 'FAILURE_DOMAIN_RACK'", "apart_by"),
        ("'array': {'count': 2, 'values': ['a']}", "array.values"), ("'env': {'A=': 'b'}", "env"),
        ("'retry': {'limit': 1, 'reasons': ['FAILURE_REASON_CANCELLED']}", "retry"),
        ("'dependencies': [{'taskId': 'none'}]", "dependencies"),
        ("'dependencies': [{'taskId': '1'}]", "dependencies"),
        ("'dependencies': [{'jobId': 'none'}]", "dependencies"),
        ("'constraints': [{'attribute': 'a'}]", "constraints"),
      ]
      func create(_ fields: String) async throws -> Reeve_Api_V1_Job {
        try await api.create("'spec': {'tasks': [{'command': ['a']}, {'command': ['b'], \(fields)}]}")
      }
      for (fields, path) in invalid {
        await JobAPI.expect(.invalidArgument, "spec.tasks[1].\(path)") { try await create(fields) }
      }
      await JobAPI.expect(.failedPrecondition, "spec.tasks[1].cpus") { try await create("'cpus': 999") }
    }

    private func checkCreation(_ api: JobAPI) async {
      let spec = "'spec': {'tasks': [{'command': ['true']}]}"
      let long = String(repeating: "x", count: 131_072)
      let requests: [(String, RPCError.Code, String)] = [
        ("", .invalidArgument, "spec"), ("'spec': {}", .invalidArgument, "spec.tasks"),
        ("'spec': {'tasks': [{}]}", .invalidArgument, "spec.tasks[0].command"),
        ("'spec': {'defaults': {'command': ['a']}}", .invalidArgument, "spec.defaults.command"),
        (
          "'spec': {'defaults': {'cpus': 0}, 'tasks': [{'command': ['a'], 'cpus': 1}]}", .invalidArgument,
          "spec.defaults.cpus"
        ),
        (
          "'spec': {'defaults': {'inheritedEnv': {'A=': 'b'}}, 'tasks': [{'command': ['a']}]}",
          .invalidArgument,
          "spec.defaults.inherited_env"
        ),
        ("\(spec), 'jobFile': 'a'", .invalidArgument, "job_file"),
        ("'jobFile': 'tasks: [{command: a, cpu: 1}]'", .invalidArgument, "job_file.tasks[0].cpu"),
        ("\(spec), 'jobId': '12'", .invalidArgument, "job_id"),
        ("\(spec), 'jobId': 'held'", .alreadyExists, "job_id"),
        ("\(spec), 'requestId': '\(long)'", .invalidArgument, "request_id"),
        ("'spec': {'tasks': [{'command': ['a', '\(long)']}]}", .resourceExhausted, "spec.tasks[0].command"),
        (
          "'spec': {'tasks': [{'command': ['a'], 'array': {'indices': '0-20000000'}}]}", .resourceExhausted,
          "spec.tasks"
        ),
      ]
      for (fields, code, path) in requests {
        await JobAPI.expect(code, path) { try await api.create(fields) }
      }
      let tasks = "'tasks': [{'command': ['true']}]"
      let additions: [(String, RPCError.Code, String)] = [
        ("'jobId': 'held'", .invalidArgument, "tasks"),
        ("'jobId': 'held', \(tasks)", .failedPrecondition, "job_id"),
        ("'jobId': 'held', \(tasks), 'requestId': 'a b'", .invalidArgument, "request_id"),
        ("'jobId': 'held', 'hold': true, 'jobFile': 'a'", .invalidArgument, "job_file"),
      ]
      for (fields, code, path) in additions {
        await JobAPI.expect(code, path) { try await api.jobs.addTasks(JobAPI.request(fields)) }
      }
    }

    private func checkSize(_ api: JobAPI, _ web: Web, _ cluster: TemporaryCluster) async throws {
      var request = Reeve_Api_V1_CreateJobRequest()
      request.spec.tasks = Array(repeating: Reeve_Api_V1_TaskSpec(), count: 500_001)
      await JobAPI.expect(.resourceExhausted, "") { [request] in try await api.jobs.createJob(request) }
      let file = try cluster.write(request.jsonString(), to: "large.json")
      let reply = try await web.ask(
        "/v1/jobs",
        "-H",
        "Content-Type: application/json",
        "-H",
        "Expect:",
        "--data-binary",
        "@\(file)"
      )
      #expect(reply.status == 413 && reply.body.contains("nested messages"), "\(reply)")
    }

    private func checkStreams(_ api: JobAPI) async {
      let first = "'spec': {'tasks': [{'command': ['true']}]}"
      let streams = [
        (["'last': true"], "spec"), ([first], "last"), ([first + ", 'last': true", ""], "last"),
        ([first, "'jobId': 'late', 'last': true"], "job_id"),
        ([first, "'tasks': [{}], 'last': true"], "tasks[1].command"),
      ]
      for (messages, path) in streams {
        await JobAPI.expect(.invalidArgument, path) { try await api.create(stream: messages) }
      }
    }

    private func checkLists(_ api: JobAPI) async throws {
      let token = try await api.tasks.listTasks(JobAPI.request("'pageSize': 1")).nextPageToken
      let shared = [
        ("'pageSize': -1", "page_size"), ("'pageToken': 'x'", "page_token"),
        ("'orderBy': 'name'", "order_by"),
        ("'pageToken': '\(token)', 'user': 'ada'", "page_token"), ("'states': [0]", "states"),
        ("'states': [99]", "states"), ("'label': 'team'", "label"),
        ("'since': '2030-01-01T00:00:00Z', 'until': '2020-01-01T00:00:00Z'", "until"),
      ]
      for (fields, path) in shared + [
        ("'pageToken': '\(token)'", "page_token"), ("'orderBy': 'start_time'", "order_by"),
      ] {
        await JobAPI.expect(.invalidArgument, path) { try await api.jobIDs(fields) }
      }
      let ofTasks = [
        ("'taskId': 't'", "job_id"), ("'jobId': 'held', 'taskId': 't', 'text': 'a'", "text"),
        ("'states': ['TASK_STATE_COMPLETED'], 'reasons': ['FAILURE_REASON_SIGNAL']", "reasons"),
        ("'states': ['TASK_STATE_FAILED'], 'node': 'n'", "node"),
      ]
      for (fields, path) in shared + ofTasks {
        await JobAPI.expect(.invalidArgument, path) { try await api.list(fields) }
      }
      await JobAPI.expect(.notFound, "job_id") { try await api.list("'jobId': 'none'") }
      await JobAPI.expect(.notFound, "node") { try await api.list("'node': 'none'") }
    }

    private func checkTasks(_ api: JobAPI) async {
      let names: [(String, RPCError.Code, String)] = [
        ("'taskId': 't.0'", .invalidArgument, "job_id"), ("'jobId': 'held'", .invalidArgument, "task_id"),
        ("'jobId': 'none', 'taskId': 't'", .notFound, "job_id"),
        ("'jobId': 'held', 'taskId': 't.7'", .notFound, "task_id"),
        ("'jobId': 'held', 'taskId': 't'", .invalidArgument, "task_id"),
      ]
      for (fields, code, path) in names {
        await JobAPI.expect(code, path) { try await api.tasks.getTask(JobAPI.request(fields)) }
        await JobAPI.expect(code, path) { try await api.tasks.explainTask(JobAPI.request(fields)) }
        await JobAPI.expect(code, path) { try await api.output(fields) }
        guard code == .notFound else { continue }
        await JobAPI.expect(code, "selector.\(path)") {
          try await api.tasks.resizeTasks(JobAPI.request("'selector': {\(fields)}, 'change': {'cpus': 1}"))
        }
      }
      let task = "'jobId': 'held', 'taskId': 't.0'"
      await JobAPI.expect(.invalidArgument, "attempt_id") {
        try await api.output("\(task), 'attemptId': 'x'")
      }
      await JobAPI.expect(.notFound, "attempt_id") { try await api.output("\(task), 'attemptId': '1.99'") }
      await JobAPI.expect(.invalidArgument, "tail_lines") { try await api.output("\(task), 'tailLines': -1") }
      await JobAPI.expect(.invalidArgument, "change") {
        try await api.tasks.resizeTasks(JobAPI.request("'selector': {\(task)}"))
      }
      await JobAPI.expect(.notFound, "task_id") { try await api.watch("'jobId': 'held', 'taskId': 'none'") }
      await JobAPI.expect(.notFound, "job_id") { try await api.wait("none") }
    }

    private func checkManySelectors(_ api: JobAPI) async throws {
      func hold(_ selectors: [String]) async throws -> Reeve_Api_V1_ChangeTasksResponse {
        try await api.tasks.holdTasks(JobAPI.request("'selectors': [\(selectors.joined(separator: ","))]"))
      }
      _ = try await hold(Array(repeating: "{'jobId': 'held'}", count: 1_000))
      let labels = (0..<100).map { "'label': 'team=\($0)'" }
      await JobAPI.expect(.resourceExhausted, "selectors") { try await hold(labels.map { "{\($0)}" }) }
      await JobAPI.expect(.resourceExhausted, "selectors") {
        try await hold(labels.map { "{'jobId': 'held', \($0)}" })
      }
      // Duplicates, and one filter for many names, pass the limit and reach the core.
      await JobAPI.expect(.notFound, "selectors.task_id") {
        try await hold(Array(repeating: "{'label': 'team=none'}", count: 1_000))
      }
      await JobAPI.expect(.notFound, "selectors.task_id") {
        try await hold((0..<100).map { "{'jobId': 'held', 'taskId': 't.\($0)', 'label': 'team=none'}" })
      }
    }

    private func checkLongKey(_ api: JobAPI) async {
      let key = String(repeating: "x", count: 20_000)
      let error = await #expect(throws: RPCError.self) {
        _ = try await api.create("'spec': {'tasks': [{'command': ['a'], 'customResources': {'\(key)': 1}}]}")
      }
      let size = error.flatMap { Refusal(status: $0) }?.description.utf8.count
      #expect((size ?? .max) < 2_000)
    }

    private func checkCommands(_ api: JobAPI) async {
      // The command line would take this ID for a task of the array.
      await JobAPI.expect(.notFound, "job_id") {
        try await api.jobs.cancelJob(JobAPI.request("'jobId': 'held.1'"))
      }
      await JobAPI.expect(.invalidArgument, "job_id") { try await api.jobs.cancelJob(JobAPI.request("")) }
      await JobAPI.expect(.failedPrecondition, "job_id") {
        try await api.jobs.deleteJob(JobAPI.request("'jobId': 'held'"))
      }
      for fields in ["'jobId': 'held'", "'jobId': 'held', 'priority': 1000001"] {
        await JobAPI.expect(.invalidArgument, "priority") {
          try await api.jobs.updateJob(JobAPI.request(fields))
        }
      }
      let selectors: [(String, RPCError.Code, String)] = [
        ("", .invalidArgument, "selectors"),
        ("{'jobId': 'held'}, {}", .invalidArgument, "selectors[1].job_id"),
        ("{'state': 42}", .invalidArgument, "selectors[0].state"),
        (
          "{'jobId': 'held'}, {'jobId': 'held', 'state': 'TASK_STATE_RUNNING'}", .notFound,
          "selectors.task_id"
        ),
        ("{'user': 'ada'}", .permissionDenied, "selectors.user"),
      ]
      for (list, code, path) in selectors {
        await JobAPI.expect(code, path) {
          try await api.tasks.cancelTasks(JobAPI.request("'selectors': [\(list)]"))
        }
      }
    }
  }
}
