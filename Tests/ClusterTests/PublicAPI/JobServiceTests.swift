import Foundation
import GRPCCore
import ReeveAPI
import SwiftProtobuf
import Testing

extension ClusterTests.ParallelTests {
  @Suite("JobService and TaskService", .timeLimit(.minutes(3))) struct JobServiceTests {
    @Test func `programs can submit, follow, list and control jobs`() async throws {
      try await TemporaryCluster.run(nodes: 1) { cluster in
        try await JobAPI.run(cluster) { api in
          try await checkArray(api)
          try await checkTaskLists(api)
          try await checkRetries(api)
          try await checkOpenJob(api)
          try await checkCommands(api)
          try await checkRunningTask(api)
          try await checkJobLists(api)
          try await checkRepeats(api, cluster)
          try await checkLargeLists(api)
          try await checkBatches(api)
        }
      }
    }

    private func checkBatches(_ api: JobAPI) async throws {
      for id in ["b1", "b2"] {
        _ = try await api.create(
          "'jobId': '\(id)', 'spec': {'open': true, 'tasks': [{'command': ['echo', 'a']}]}"
        )
      }
      await JobAPI.expect(.notFound, "job_ids") {
        _ = try await api.jobs.batchCloseJobs(JobAPI.request("'jobIds': ['b1', 'none']"))
      }
      let both = Reeve_Api_V1_BatchJobsRequest.with { $0.jobIds = ["b2", "b1"] }
      #expect(try await api.jobs.batchGetJobs(both).jobs.filter(\.open).map(\.jobID) == ["b2", "b1"])
      #expect(try await api.jobs.batchCloseJobs(both).taskCount == 2)
      let ended = try await api.jobs.watchJobs(both) { response in
        try await response.messages.reduce(into: Set<String>()) { if $1.hasExitCode { $0.insert($1.jobID) } }
      }
      #expect(ended == ["b1", "b2"])
      #expect(try await api.jobs.batchDeleteJobs(.with { $0.jobIds = both.jobIds }).taskCount == 2)
    }

    private func checkArray(_ api: JobAPI) async throws {
      let script = "echo out %{index}; echo err >&2; reeve task output n=%{index}; exit $((%{index} % 2))"
      let job = try await api.create(
        """
        'jobId': 'array', 'spec': {'labels': {'team': 'blue'}, 'tasks': [
          {'taskId': 'join', 'command': ['true'], 'dependencies': [{'taskId': 't.2'}]},
          {'taskId': 't', 'shellCommand': '\(script)', 'array': {'count': 4}}]}
        """
      )
      #expect(job.jobID == "array" && job.taskCounts.total == 5)
      let ended = try await api.watch(
        "'jobId': 'array', 'states': ['TASK_STATE_COMPLETED'], 'includeDetails': true"
      )
      #expect(ended.map(\.taskID).sorted() == ["join", "t.0", "t.2"])
      #expect(ended.first { $0.taskID == "t.2" }?.details.results == ["n": "2"])
      let last = try await api.wait("array")
      #expect(last.state == .failed && last.taskCounts.failed == 2 && last.hasEndTime)
      let failed = try await api.task("array", "t.3")
      #expect(failed.exitCode == 1 && failed.reason == .exitCode && failed.arrayIndex == 3)
      #expect(try await api.output("'jobId': 'array', 'taskId': 't.3'") == "out 3\nerr\n")
      #expect(
        try await api.output("'jobId': 'array', 'taskId': 't.3', 'stream': 'LOG_STREAM_STDERR'") == "err\n"
      )
    }

    private func checkTaskLists(_ api: JobAPI) async throws {
      let all = try await api.list("")
      let submitted = try all[0].createTime.jsonString()
      let lists = [
        ("'states': ['TASK_STATE_FAILED']", ["t.1", "t.3"]),
        ("'states': ['TASK_STATE_COMPLETED', 'TASK_STATE_RUNNING']", ["join", "t.0", "t.2"]),
        ("'reasons': ['FAILURE_REASON_EXIT_CODE'], 'includeDetails': true", ["t.1", "t.3"]),
        ("'jobId': 'array', 'taskId': 't.1-2'", ["t.1", "t.2"]), ("'text': 'ARRAY/T.3'", ["t.3"]),
        ("'jobId': 'array', 'text': 'echo'", ["t.0", "t.1", "t.2", "t.3"]),
        ("'label': 'team=red'", []), ("'user': 'nobody'", []), ("'until': \(submitted)", []),
        ("'label': 'team=blue', 'since': \(submitted)", ["join", "t.0", "t.1", "t.2", "t.3"]),
        ("'orderBy': 'create_time desc'", ["t.3", "t.2", "t.1", "t.0", "join"]),
      ]
      for (filter, expected) in lists {
        for size in [1, 2, 100] {
          #expect(try await api.taskIDs("\(filter), 'pageSize': \(size)") == expected, "\(filter)")
        }
      }
      let ends = all.map { [$0.endTime.seconds, Int64($0.endTime.nanos)] }.sorted {
        $1.lexicographicallyPrecedes($0)
      }
      let sorted = try await api.list("'orderBy': 'end_time desc', 'pageSize': 2")
      #expect(sorted.map { [$0.endTime.seconds, Int64($0.endTime.nanos)] } == ends)
    }

    private func checkRetries(_ api: JobAPI) async throws {
      let first = try await api.task("array", "t.1").attemptID
      var attempts: [String] = []
      for id in ["a", "a", "b"] {
        _ = try await api.jobs.retryJob(JobAPI.request("'jobId': 'array', 'requestId': '\(id)'"))
        try await api.wait("array")
        attempts.append(try await api.task("array", "t.1").attemptID)
      }
      #expect(first != attempts[0] && attempts[0] == attempts[1] && attempts[1] != attempts[2])
      let retry = "'selectors': [{'jobId': 'array', 'taskId': 't.3'}]"
      await JobAPI.expect(.failedPrecondition, "request_id") {
        try await api.tasks.retryTasks(JobAPI.request("\(retry), 'requestId': 'a'"))
      }
      #expect(try await api.tasks.retryTasks(JobAPI.request(retry)).changedCount == 1)
      try await api.wait("array")
      #expect(try await api.jobs.deleteJob(JobAPI.request("'jobId': 'array'")).state == .failed)
      #expect(try await api.output("'jobId': 'array', 'taskId': 't.0'") == "")
    }

    private func checkOpenJob(_ api: JobAPI) async throws {
      #expect(try await api.create("'jobId': 'open', 'spec': {'open': true}").open)
      async let watched = api.watch("'jobId': 'open', 'states': ['TASK_STATE_COMPLETED']")
      let addition = "'jobId': 'open', 'requestId': 'one', 'tasks': [{'command': ['true']}]"
      for _ in 1...2 {
        let added = try await api.jobs.addTasks(JobAPI.request(addition))
        #expect(added.taskIds == ["0-one"] && added.job.taskCounts.total == 1)
      }
      // This stream ends with its task, although the job is open.
      #expect(try await api.watch("'jobId': 'open', 'taskId': '0-one'").last?.state == .completed)
      let file = "tasks: [{id: two, command: exit 0, after: [0-one]}]"
      _ = try await api.jobs.addTasks(JobAPI.request("'jobId': 'open', 'jobFile': '\(file)'"))
      #expect(try await !api.jobs.closeJob(JobAPI.request("'jobId': 'open'")).open)
      #expect(try await watched.map(\.taskID) == ["0-one", "two"])
    }

    private func checkCommands(_ api: JobAPI) async throws {
      let job = "'jobId': 'later'"
      let tomorrow = try Google_Protobuf_Timestamp(date: .now + 86_400).jsonString()
      let task = "{'command': ['true'], 'array': {'count': 3}, 'beginTime': \(tomorrow)}"
      try await api.create("\(job), 'spec': {'tasks': [\(task)]}")
      let two = "'selectors': [{\(job), 'taskId': '0.0'}, {\(job), 'taskId': '0.2'}]"
      _ = try await api.jobs.holdJob(JobAPI.request(job))
      #expect(try await api.tasks.explainTask(JobAPI.request("\(job), 'taskId': '0.1'")).code == .held)
      #expect(try await api.tasks.releaseTasks(JobAPI.request(two)).changedCount == 2)
      #expect(try await api.list(job).map(\.held) == [false, true, false])
      _ = try await api.jobs.releaseJob(JobAPI.request(job))
      #expect(try await api.tasks.holdTasks(JobAPI.request(two)).changedCount == 2)
      #expect(try await api.list(job).map(\.held) == [true, false, true])
      _ = try await api.jobs.updateJob(JobAPI.request("\(job), 'priority': 5"))
      _ = try await api.tasks.updateTasks(JobAPI.request("\(two), 'priority': 0"))
      #expect(try await api.list(job).map(\.priority) == [0, 5, 0])
      #expect(try await api.tasks.cancelTasks(JobAPI.request(two)).changedCount == 2)
      #expect(try await api.jobs.cancelJob(JobAPI.request(job)).state == .cancelled)
    }

    private func checkRunningTask(_ api: JobAPI) async throws {
      try await api.create("'jobFile': 'id: busy\\ntasks: [{command: echo up && sleep 300}]'")
      let task = "'jobId': 'busy', 'taskId': '0'"
      async let followed = api.output("\(task), 'follow': true")
      try await waitUntil("the task has written its line") { try await api.output(task) == "up\n" }
      let node = try await api.task("busy", "0").node
      #expect(try await api.list("'node': '\(node)'").map(\.jobID) == ["busy"])
      let resized = try await api.tasks.resizeTasks(
        JobAPI.request("'selector': {\(task)}, 'change': {'addedCpus': 0.5}")
      )
      #expect(resized.resources.cpus == 1.5)
      await JobAPI.expect(.failedPrecondition, "change.cpus") {
        try await api.tasks.resizeTasks(JobAPI.request("'selector': {\(task)}, 'change': {'cpus': 999}"))
      }
      _ = try await api.jobs.cancelJob(JobAPI.request("'jobId': 'busy'"))
      let lines = try await followed.split(separator: "\n")
      let notice = "reeve: error: *** JOB busy ON \(node) CANCELLED AT "
      #expect(lines.count == 2 && lines[0] == "up" && lines[1].hasPrefix(notice), "\(lines)")
      #expect(try await api.wait("busy").state == .cancelled)
    }

    private func checkJobLists(_ api: JobAPI) async throws {
      let later = try await api.jobs.getJob(JobAPI.request("'jobId': 'later'")).createTime.jsonString()
      let lists = [
        ("'orderBy': ''", ["busy", "later", "open", "array"]),
        ("'orderBy': 'create_time'", ["array", "open", "later", "busy"]),
        (
          "'orderBy': 'endTime desc', 'states': ['JOB_STATE_FAILED', 'JOB_STATE_COMPLETED']",
          ["open", "array"]
        ),
        ("'since': \(later)", ["busy", "later"]), ("'until': \(later)", ["open", "array"]),
        ("'label': 'team=blue'", ["array"]), ("'text': 'USY'", ["busy"]), ("'user': 'nobody'", []),
      ]
      for (filter, expected) in lists {
        for size in [1, 100] {
          #expect(try await api.jobIDs("\(filter), 'pageSize': \(size)") == expected, "\(filter)")
        }
      }
    }

    private func checkRepeats(_ api: JobAPI, _ cluster: TemporaryCluster) async throws {
      let spec = "'spec': {'hold': true, 'tasks': [{'command': ['true'], 'dependencies': [{'taskId': 'b'}]}"
      let second = "{'taskId': 'b', 'command': ['true']}"
      let request = "'requestId': 'r 1', \(spec), \(second)]}"
      let id = try await api.create(request).jobID
      #expect(try await api.create(request).jobID == id)
      // The master only recognises the stream as a repeat if it describes the same job.
      let stream = ["'requestId': 'r 1', \(spec)]}", "'tasks': [\(second)]", "'last': true"]
      #expect(try await api.create(stream: stream).jobID == id)
      await JobAPI.expect(.alreadyExists, "request_id") {
        try await api.create("'requestId': 'r 1', 'spec': {'tasks': [\(second)]}")
      }
      await JobAPI.expect(.alreadyExists, "request_id") {
        try await api.create("'jobId': 'again', \(request)")
      }
      try await JobAPI.run(cluster, as: .other) { other in
        #expect(try await other.create(request).jobID != id)
        #expect(try await other.task("array", "t.0").details.redacted)
        let seen = try await other.watch("'jobId': 'array', 'includeDetails': true")
        #expect(seen.count == 5 && seen.allSatisfy { $0.details.redacted && $0.details.results.isEmpty })
        #expect(try await other.taskIDs("'text': 'echo'") == [])
      }
    }

    private func checkLargeLists(_ api: JobAPI) async throws {
      try await api.create(
        "'jobId': 'many', 'spec': {'hold': true, 'tasks': [{'command': ['true'], 'array': {'count': 30000}}]}"
      )
      let pages = try await api.tasks.streamTasks(JobAPI.request("'jobId': 'many', 'pageSize': 99999")) {
        try await JobAPI.all($0)
      }
      #expect(pages.map(\.tasks.count) == [10_000, 10_000, 10_000])
      #expect(pages.flatMap(\.tasks).map(\.arrayIndex).elementsEqual(0..<30_000))
      // Each task has 16 KB of labels. Clients accept only 4 MiB per message.
      let labels = (0..<64).map { "'k\($0)': '\(String(repeating: "x", count: 250))'" }.joined(separator: ",")
      let task = "{'command': ['true'], 'labels': {\(labels)}, 'array': {'count': 400}}"
      try await api.create("'jobId': 'wide', 'spec': {'hold': true, 'tasks': [\(task)]}")
      for details in [false, true] {
        let request = "'jobId': 'wide', 'includeDetails': \(details)"
        let page = try await api.tasks.listTasks(JobAPI.request(request))
        #expect(try (page.serializedBytes() as [UInt8]).count < 4 << 20)
        #expect(try await api.list(request).map(\.arrayIndex).elementsEqual(0..<400))
      }
    }
  }
}
