import GRPCCore
import ReeveAPI
import ReeveModel
import ReeveWire
import Testing

extension BadRequest {
  static let questions = Array(queries.joined())
  static let orders = Array(commands.joined())

  private static let queries: [[BadRequest]] = [
    cases(
      of: "GetJob",
      [
        ("'jobId': 'a/b'", .invalid, "job_id", "invalid job ID \"a/b\""),
        ("'jobId': '\(long)'", .invalid, "job_id", "1 to 64"),
        ("'jobId': 'nothing'", .notFound, "job_id", "\"nothing\""),
      ]
    ) { api, fields in _ = try await api.jobService.getJob(JobAPI.request(fields)) },
    cases(
      of: "ListJobs",
      [
        ("'user': '\\u001bc'", .invalid, "user", "\\u{1B}"),
        ("'pageToken': 'x'", .invalid, "page_token", "\"x\""),
      ]
    ) { api, fields in _ = try await api.jobService.listJobs(JobAPI.request(fields)) },
    cases(
      of: "BatchGetJobs",
      [
        ("", .invalid, "job_ids", "required"),
        ("'jobIds': ['good', 'a/b']", .invalid, "job_ids", "\"a/b\""),
        ("'jobIds': ['nothing', 'good']", .notFound, "job_ids", "\"nothing\""),
        ("'jobIds': \(Array(repeating: job.id, count: 1_001))", .tooLarge, "job_ids", "at most 1000"),
      ]
    ) { api, fields in _ = try await api.jobService.batchGetJobs(JobAPI.request(fields)) },
    cases(
      of: "WatchJobs",
      [
        ("", .invalid, "job_ids", "required"),
        ("'jobIds': ['good', 'a/b']", .invalid, "job_ids", "\"a/b\""),
        ("'jobIds': ['nothing', 'good']", .notFound, "job_ids", "\"nothing\""),
      ]
    ) { api, fields in
      try await api.jobService.watchJobs(JobAPI.request(fields)) { for try await _ in $0.messages {} }
    },
    cases(
      of: "ListTasks",
      [
        ("'jobId': 'nothing'", .notFound, "job_id", "\"nothing\""),
        ("'jobId': 'a\\u0007'", .invalid, "job_id", "\\u{07}"),
        ("'taskId': 'a'", .invalid, "job_id", "without a job"),
        ("'jobId': 'good', 'taskId': 'z'", .notFound, "task_id", "task \"z\" not found"),
        ("'jobId': 'good', 'taskId': 'a/b'", .invalid, "task_id", "invalid task name"),
        ("'jobId': 'good', 'taskId': 'c.9'", .notFound, "task_id", "index 9"),
        ("'states': [0]", .invalid, "states", "UNSPECIFIED"),
        ("'label': '='", .invalid, "label", "no name"),
        ("'user': '\(long)'", .invalid, "user", "5000 bytes"),
        ("'pageToken': 'x'", .invalid, "page_token", "\"x\""),
      ]
    ) { api, fields in _ = try await api.taskService.listTasks(JobAPI.request(fields)) },
    cases(
      of: "ExplainTask",
      [
        ("'taskId': 'a'", .invalid, "job_id", "required"),
        ("'jobId': 'a/b', 'taskId': 'a'", .invalid, "job_id", "\"a/b\""),
        ("'jobId': 'nothing', 'taskId': 'a'", .notFound, "job_id", "\"nothing\""),
        ("'jobId': 'good', 'taskId': 'c'", .invalid, "task_id", "3 tasks"),
      ]
    ) { api, fields in _ = try await api.taskService.explainTask(JobAPI.request(fields)) },
    cases(
      of: "StreamLogs",
      [
        ("'taskId': 'a'", .invalid, "job_id", "required"),
        ("'jobId': 'a/b', 'taskId': 'a'", .invalid, "job_id", "\"a/b\""),
        ("'jobId': 'nothing', 'taskId': 'a'", .notFound, "job_id", "\"nothing\""),
        ("'jobId': 'good', 'taskId': 'c'", .invalid, "task_id", "3 tasks"),
      ]
    ) { api, fields in
      try await api.taskService.streamLogs(JobAPI.request(fields)) { for try await _ in $0.messages {} }
    },
  ]

  private static let commands: [[BadRequest]] = [
    cases(
      of: "UpdateTasks",
      [
        ("'priority': 1000001", .invalid, "priority", "1000001 is out of range")
      ]
    ) { api, fields in _ = try await api.taskService.updateTasks(JobAPI.request(fields)) },
    cases(
      of: "ResizeTasks",
      [
        ("'change': {'cpus': 1, 'addedCpus': 1}", .invalid, "change.added_cpus", "can't be combined")
      ]
    ) { api, fields in _ = try await api.taskService.resizeTasks(JobAPI.request(fields)) },
    cases(
      of: "UpdatePolicy",
      [
        ("'policy': {'placement': 9}", .invalid, "policy.placement", "9"),
        ("'policy': {'order': 9}", .invalid, "policy.order", "9"),
        (
          "'policy': {'order': 1, 'terms': [{'factor': 2}, {}]}", .invalid, "policy.terms[1].factor",
          "required"
        ),
        (
          "'policy': {'order': 1, 'terms': [{'factor': 2, 'unit': 0}]}", .invalid, "policy.terms[0].unit",
          "can't be 0"
        ),
        (
          "'policy': {'order': 1, 'terms': [{'factor': 2}], 'equalRanks': true}", .invalid,
          "policy.equal_ranks", "terms"
        ),
        (
          "'policy': {'order': 4, 'userShares': {'ada': 0}}", .invalid, "policy.user_shares.ada", "can't be 0"
        ),
      ]
    ) { api, fields in _ = try await api.clusterService.updatePolicy(JobAPI.request(fields)) },
    cases(
      of: "BatchCloseJobs",
      [
        ("", .invalid, "job_ids", "required"),
        ("'jobIds': ['good', 'a/b']", .invalid, "job_ids", "\"a/b\""),
        ("'jobIds': ['nothing', 'good']", .notFound, "job_ids", "\"nothing\""),
        ("'jobIds': ['good']", .conflict, "job_ids", "wasn't submitted with --open"),
      ]
    ) { api, fields in _ = try await api.jobService.batchCloseJobs(JobAPI.request(fields)) },
    cases(
      of: "BatchDeleteJobs",
      [
        ("", .invalid, "job_ids", "required"),
        ("'jobIds': ['good', 'a/b']", .invalid, "job_ids", "\"a/b\""),
        ("'jobIds': ['nothing', 'good']", .notFound, "job_ids", "\"nothing\""),
        ("'jobIds': ['good']", .conflict, "job_ids", "hasn't ended"),
      ]
    ) { api, fields in _ = try await api.jobService.batchDeleteJobs(JobAPI.request(fields)) },
    cases(
      of: "CancelTasks",
      [
        ("", .invalid, "selectors", "required"),
        ("'selectors': [{'jobId': 'good'}, {'jobId': 'no'}]", .notFound, "selectors.job_id", "\"no\""),
        ("'selectors': [{'jobId': 'a/b'}]", .invalid, "selectors[0].job_id", "\"a/b\""),
        ("'selectors': [{'jobId': 'good.7'}]", .notFound, "selectors.task_id", "index 7"),
        ("'selectors': [{'jobId': 'good.3-1'}]", .notFound, "selectors.job_id", "\"good.3-1\""),
        ("'selectors': [{}]", .invalid, "selectors[0].job_id", "empty"),
        ("'selectors': [{'taskId': 'a'}]", .invalid, "selectors[0].job_id", "without a job"),
        ("'selectors': [{'state': 9}]", .invalid, "selectors[0].state", "9"),
        ("'selectors': [{'state': 'TASK_STATE_FAILED'}]", .notFound, "selectors.task_id", "is failed"),
        ("'selectors': [{'label': 'a=b'}]", .notFound, "selectors.task_id", "a=b"),
        ("'selectors': [{'user': 'nobody'}]", .notFound, "selectors.task_id", "nobody"),
        ("'selectors': [{'user': 'a\\nb'}]", .invalid, "selectors[0].user", "one line"),
      ]
    ) { api, fields in _ = try await api.taskService.cancelTasks(JobAPI.request(fields)) },
    cases(
      of: "ForgetNode",
      [
        ("", .invalid, "node", "invalid node name \"\""),
        ("'node': 'a/b'", .invalid, "node", "invalid node name \"a/b\""),
        ("'node': '\(long)'", .invalid, "node", "5000 bytes"),
        ("'node': 'nobody'", .notFound, "node", "\"nobody\""),
        ("'node': 'node-0'", .conflict, "node", "isn't lost"),
      ]
    ) { api, fields in _ = try await api.nodeService.forgetNode(JobAPI.request(fields)) },
  ]

  /// Each row has the fields of a request in JSON, the code, the wrong field, and a part of the message.
  private static func cases(
    of method: String,
    _ rows: [(String, Refusal.Code, String, String)],
    send: @escaping @Sendable (API, String) async throws -> Void
  ) -> [BadRequest] {
    let statuses: [Refusal.Code: Status.Code] = [
      .notFound: .notFound, .conflict: .failedPrecondition, .tooLarge: .resourceExhausted,
    ]
    return rows.map { fields, code, field, text in
      call("\(method) {\(fields.prefix(100))}", statuses[code] ?? .invalidArgument, code, field, text) {
        try await send($0, fields)
      }
    }
  }
}
