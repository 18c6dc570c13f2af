import Testing

extension ClusterTests.ParallelTests {
  /// Scripts depend on these fields. Add new ones to the manual, too.
  @Suite("Fields of JSON output", .timeLimit(.minutes(2))) struct FieldsTests {
    private let task: Set = [
      "id", "job", "name", "index", "state", "phase", "reason", "node", "rack", "attempts", "exitCode",
      "signal",
      "priority", "cpus", "memory", "disk", "submitted", "started", "ended", "cpuSeconds", "memoryPeak",
      "readBytes", "writeBytes", "labels", "inputs", "outputs", "constraints", "prefer", "placement",
      "exclusive", "apart", "apartBy", "resources", "memoryMax", "reusedFrom", "powerCut", "nodes",
      "sameRack", "shortValue",
    ]
    private let details: Set = [
      "time", "begin", "command", "value", "env", "secrets", "stdoutFile", "stderrFile", "after", "message",
      "stdoutTail", "stderrTail", "outputValues", "durable", "queued", "history", "jobNumber", "comment",
      "submitDirectory", "script", "inheritedPriority",
      "inheritedFrom",
      "cpusUsed", "memoryUsed", "processes", "cpusHistory", "memoryHistory",
      "progress", "progressMessage", "checkpointed", "checkpointBytes", "resumedFrom", "checkpointProblem",
      "container", "perNode", "members", "resourceIds", "gpuLoad", "gpuMemoryPeak",
    ]
    private let job: Set = [
      "id", "name", "user", "labels", "state", "submitted", "ended", "tasks", "pending", "running",
      "completed",
      "failed", "cancelled", "blocked", "queued", "assigned", "open", "reason", "exitCode", "signal",
      "skipped", "keptUntil", "dependencyFailed", "nodeLocalStarts", "rackLocalStarts", "remoteStarts",
      "remoteBytes", "powerCutTasks", "progress", "lostOutputRepeats", "changedInputRepeats", "requeues",
      "role", "dataWarnings", "number", "comment",
    ]
    private let room: Set = ["cpus", "memory", "disk", "cpusFree", "memoryFree", "diskFree"]

    @Test func `tasks and jobs have the documented fields`() async throws {
      try await TemporaryCluster.run { cluster in
        let options = ["--id", "mine", "--label", "team=imaging", "--priority", "3", "--cpus", "0.5"]
        let run = try await cluster.reeve(
          ["run"] + options + ["--env", "MODE=fast", "--time", "1m", "--", "sh", "-c", "exit 3"]
        )
        #expect(run.status == 3)
        #expect(try await cluster.reeve("ps", "mine", "--json").fieldNames() == [task])
        #expect(
          try await cluster.reeve("show", "mine/sh", "--json").fieldNames() == [
            task.union(details).union(["keptUntil"])
          ]
        )
        #expect(try await cluster.reeve("ps", "--json").fieldNames() == [job])
        #expect(try await cluster.reeve("show", "mine", "--json").fieldNames() == [job.union(["failures"])])

        let text = try await cluster.reeve("show", "mine/sh", "--json").stdout
        for field in [
          #""id": "mine/sh""#, #""job": "mine""#, #""state": "failed""#, #""reason": "exit-code""#,
          #""exitCode": 3"#, #""signal": null"#, #""priority": 3"#, #""cpus": 0.5"#, #""memory": 67108864"#,
          #""attempts": 1"#, #""time": 60"#,
        ] { #expect(text.contains(field), "\(field) in \(text)") }
        let time = /"(submitted|started|ended)": "\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z"/
        // Counts the times of the task and of its attempt.
        #expect(text.matches(of: time).count == 3 + 2)
      }
    }

    @Test func `the timeline of a task has all steps in order`() async throws {
      struct Path: Decodable {
        struct Step: Decodable {
          var step: String
          var at: String
        }
        var steps: [Step]
      }
      try await TemporaryCluster.run { cluster in
        let file = try cluster.write(
          "tasks: [{id: a, command: [sleep, 0.1]}, {id: b, command: ['true'], after: [a]}]",
          to: "job.yaml"
        )
        _ = try await cluster.reeve("submit", "--id", "two", "--wait", "-f", file)
        let path: Path = try await cluster.reeve("show", "--timeline", "--json", "two/b").decoded()
        #expect(
          Set(path.steps.map(\.step)) == [
            "submitted", "durable", "queued", "assigned", "sent", "started", "ended",
          ]
        )
        #expect(path.steps.map(\.at) == path.steps.map(\.at).sorted())
        #expect(path.steps[0].step == "submitted" && path.steps.last?.step == "ended")
      }
    }

    @Test func `nodes and racks show their total and free resources`() async throws {
      try await TemporaryCluster.run(nodes: 3, racks: 2) { cluster in
        let node = room.union([
          "name", "rack", "state", "drained", "drainEnds", "running", "attributes", "address", "problem",
          "resources", "resourcesFree", "cpusUsed", "memoryUsed", "diskAvailable", "load", "cpuPressure",
          "memoryPressure", "ioPressure", "bytesReceived", "bytesSent",
          "dataFiles", "dataBytes", "dataCached", "dataLocal", "dataFetched", "dataServed", "plannedFor",
          "drainReason", "drainAuthor", "drainTime", "windows", "version", "outdated",
        ])
        let nodes = try await cluster.reeve("nodes", "--json")
        #expect(try nodes.fieldNames() == [node, node, node])
        let rack = room.union([
          "name", "state", "nodes", "assigned", "generation", "address", "resources", "resourcesFree",
          "version", "outdated",
        ])
        #expect(try await cluster.reeve("racks", "--json").fieldNames() == [rack, rack])
        #expect(try await cluster.reeve("nodes", "-o", "name").stdout == "node-0\nnode-1\nnode-2\n")
        #expect(try await cluster.reeve("racks", "-o", "name").stdout == "rack-0\nrack-1\n")
      }
    }

    @Test func `every format lists the same tasks`() async throws {
      try await TemporaryCluster.run { cluster in
        let job = JobFile((0..<5).map { .init(id: "t\($0)", command: "true") })
        #expect(try await cluster.run(job, id: "five").status == 0)
        let names = (0..<5).map { "five/t\($0)" }
        #expect(
          try await cluster.reeve("ps", "five", "-o", "name").stdout == names.joined(separator: "\n") + "\n"
        )
        let lines = try await cluster.reeve("ps", "five", "-o", "jsonl").stdout.split(separator: "\n")
        #expect(lines.count == 5 && lines.allSatisfy { $0.hasPrefix("{") })
        let csv = try await cluster.reeve("ps", "five", "-o", "csv").stdout.split(whereSeparator: \.isNewline)
        #expect(csv.count == 6 && csv[0].hasPrefix("id,job,name,index,state,"))
        for format in ["table", "wide"] {
          let table = try await cluster.reeve("ps", "five", "-o", format).stdout
          #expect(names.allSatisfy { table.contains($0) })
        }
        #expect(try await cluster.tasks("five").map(\.id) == names)
      }
    }
  }
}
