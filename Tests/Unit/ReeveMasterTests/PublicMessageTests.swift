import ReeveAPI
import ReeveMaster
import ReeveModel
import ReeveRuntime
import ReeveTestSupport
import SwiftProtobuf
import Testing

@Suite("Messages of the public API") struct PublicMessageTests {
  private static func time(_ seconds: Int64) -> WallTime { WallTime(microseconds: seconds * 1_000_000) }

  private func fullTask() throws -> TaskView {
    var view = TaskView(number: TaskNumber(9), name: "tile.0", job: JobID("render"), state: .failed)
    view.index = 0
    view.reason = .signal
    view.status = -9
    view.node = "n1"
    view.rack = "r1"
    view.attempt = AttemptID(term: Term(1), number: 17)
    view.attempts = 2
    view.priority = -3
    view.resources = Resources(cpuMillis: 1_500, memory: 10, disk: 11)
    view.memoryMax = 12
    view.constraints = [AttributeConstraint("zone", in: ["a"], isNegated: true)]
    view.placement.units = [CustomResourceAmount("gpu", 2)]
    view.timeLimit = .milliseconds(1_500)
    view.beginTime = Self.time(4)
    view.isHeld = true
    view.labels = [.init(name: "team", value: "blue")]
    view.inputs = ["secret-in"]
    view.outputs = ["secret-out"]
    view.outputFiles = OutputFiles(stdout: "secret-1", stderr: "secret-2")
    view.submitted = Self.time(1)
    view.started = Self.time(2)
    view.ended = Self.time(3)
    view.usage = TaskEnd.Usage(cpu: .seconds(5), memoryPeak: 6, readBytes: 7, writeBytes: 8)
    let outputs = try TaskOutputs([.init(name: "rows", value: "secret")])
    let end = TaskEnd.Detail(message: "secret", stdoutTail: [1], stderrTail: [2], outputs: outputs)
    var past = AttemptView(attempt: AttemptID(term: Term(1), number: 3), node: "n2", rack: "r2", isOver: true)
    past.started = Self.time(5)
    past.ended = Self.time(6)
    past.reason = .exitCode
    past.status = 3
    view.awaitsNode = true
    past.placement = PlacementReason(.gathered)
    var details = TaskView.Details(
      command: ["secret"],
      environment: [.init(name: "A", value: "secret")],
      after: ["fetch"],
      end: end,
      attempts: [past]
    )
    details.value = "secret"
    details.cancelledBy = "ada"
    details.live = LiveUse(cpuMillis: [500], memory: [9], processes: 2)
    details.live?.checkpoint = CheckpointStatus(
      saved: Self.time(8),
      bytes: 3,
      resumedFrom: Self.time(7),
      problem: "secret"
    )
    details.live?.progress = try TaskProgress(fraction: 0.5, message: "secret")
    view.details = details
    return view
  }

  @Test func `a task has all its values`() throws {
    let expected = """
      {"jobId": "render", "taskId": "tile.0", "arrayIndex": 0, "state": "TASK_STATE_FAILED", "held": true,
       "reason": "FAILURE_REASON_SIGNAL", "signal": 9, "node": "n1", "rack": "r1", "attemptId": "1.17",
       "nodeCount": 1, "attemptCount": 2, "priority": -3, "resources": {"cpus": 1.5, "memoryBytes": 10, "diskBytes": 11},
       "labels": {"team": "blue"}, "createTime": "1970-01-01T00:00:01Z", "startTime": "1970-01-01T00:00:02Z",
       "endTime": "1970-01-01T00:00:03Z", "awaitsNode": true,
       "usage": {"cpuTime": "5s", "peakMemoryBytes": 6, "readBytes": 7, "writeBytes": 8},
       "details": {"command": ["secret"], "env": {"A": "secret"}, "arrayValue": "secret", "results": {"rows": "secret"},
         "parameters": [{"name": "value", "value": "secret"}],
         "message": "secret", "stdoutTail": "AQ==", "stderrTail": "Ag==", "dependencies": ["fetch"],
         "attempts": [{"attemptId": "1.3", "node": "n2", "rack": "r2", "ended": true, "exitCode": 3,
           "reason": "FAILURE_REASON_EXIT_CODE", "startTime": "1970-01-01T00:00:05Z",
           "endTime": "1970-01-01T00:00:06Z", "placementMessage": "resources were reserved for it",
           "placementCause": "gathered", "sendTime": "1970-01-01T00:00:05Z"}],
         "liveUsage": {"cpus": [0.5], "memoryBytes": [9], "processCount": 2},
         "checkpoint": {"saveTime": "1970-01-01T00:00:08Z", "sizeBytes": 3, "resumedSaveTime": "1970-01-01T00:00:07Z",
           "problem": "secret"},
         "progress": 0.5, "progressMessage": "secret", "cancellingUser": "ada", "timeLimit": "1.5s",
         "beginTime": "1970-01-01T00:00:04Z", "maxMemoryBytes": 12, "customResources": {"gpu": 2}, "gpus": 2,
         "constraints": [{"attribute": "zone", "values": ["a"], "negated": true}], "inputs": ["secret-in"],
         "outputs": ["secret-out"], "stdoutPath": "secret-1", "stderrPath": "secret-2"}}
      """
    #expect(try Reeve_Api_V1_Task(fullTask()) == Reeve_Api_V1_Task(jsonString: expected))
  }

  @Test func `a redacted task says so, and has no private value`() throws {
    var view = try fullTask()
    view.redact()
    let task = Reeve_Api_V1_Task(view)
    #expect(task.details.redacted && task.details.stdoutTail.isEmpty && task.details.stderrTail.isEmpty)
    #expect(!task.textFormatString().contains("secret"))
  }

  @Test func `only a command that has exited has an exit code`() throws {
    var view = try fullTask()
    view.state = .succeeded
    view.reason = .none
    view.status = 0
    #expect(Reeve_Api_V1_Task(view).hasExitCode)
    view.state = .failed
    view.reason = .nodeLost
    #expect(!Reeve_Api_V1_Task(view).hasExitCode)
    view.state = .queued
    view.reason = .exitCode
    view.status = 3
    view.isInBackOff = true
    #expect(!Reeve_Api_V1_Task(view).hasExitCode && Reeve_Api_V1_Task(view).pendingPhase == .backingOff)
  }

  @Test func `a task that a power cut has hit says which files may be lost`() throws {
    var view = try fullTask()
    view.isHitByPowerCut = true
    let task = Reeve_Api_V1_Task(view)
    #expect(task.powerCut && task.details.powerCutMessage.hasPrefix(#"node "n1" had a power cut"#))
  }

  @Test func `a restored usage history repeats a load for five minutes, without its ends`() {
    let history = ClusterUsageHistory()
    let stored = [Int64(10), 9_000, 9_990, 20_000].map { seconds in
      Reeve_Api_V1_UsageSample.with {
        $0.sampleTime.seconds = seconds
        $0.runningCount = 4
        $0.endedCount = 1
      }
    }
    history.restore(stored, at: Self.time(10_005))
    let samples = history.message.samples
    #expect(samples.count == 32 && samples.allSatisfy { $0.runningCount == 4 })
    #expect(samples.filter { $0.endedCount > 0 }.map(\.sampleTime.seconds) == [9_000, 9_990])
  }

  @Test func `the usage history has one sample per interval, for an hour`() {
    let history = ClusterUsageHistory()
    var overview = ClusterOverview()
    for seconds: Int64 in [11, 25, 29, 3_612] {
      overview.at = Self.time(seconds)
      overview.tally.ended[.exitCode] += 1
      overview.tally.ended[.cancelled] += 1
      overview.tally.ended[.dependencyFailed] += 1
      history.record(overview)
    }
    let samples = history.message.samples.map { [$0.sampleTime.seconds, $0.endedCount, $0.failedCount] }
    #expect(samples == [[20, 3, 1], [3_610, 6, 2]])
  }

  @Test func `a job has all its values`() throws {
    var job = JobProgress(id: JobID("7"), name: "n", user: "ada", labels: [.init(name: "a", value: "b")])
    job.submitted = Self.time(1)
    job.ended = Self.time(2)
    job.keptUntil = Self.time(3)
    for state in TaskState.allCases { job.counts[state] = 1 << Int(state.rawValue) }
    job.isOpen = true
    job.cancelledBy = ["bob"]
    job.dependencyFailures = 5
    job.locality = LocalityCounts(nodeLocal: 1, rackLocal: 2, remote: 3, remoteBytes: 4_096)
    job.repeats = RepeatCounts(lost: 6, outdated: 7, requeued: 8)
    let expected = """
      {"jobId": "7", "name": "n", "user": "ada", "labels": {"a": "b"}, "state": "JOB_STATE_RUNNING", "open": true,
       "taskCounts": {"total": 255, "pending": 7, "running": 8, "completed": 16, "failed": 32, "cancelled": 192,
         "blocked": 1, "queued": 2, "dependencyFailed": 5, "notNeeded": 128},
       "locality": {"nodeLocalStarts": 1, "rackLocalStarts": 2, "remoteStarts": 3, "remoteBytes": 4096},
       "lostOutputRepeats": 6, "changedInputRepeats": 7, "requeues": 8,
       "createTime": "1970-01-01T00:00:01Z", "endTime": "1970-01-01T00:00:02Z",
       "filesExpireTime": "1970-01-01T00:00:03Z", "cancellingUsers": ["bob"]}
      """
    #expect(try Reeve_Api_V1_Job(job) == Reeve_Api_V1_Job(jsonString: expected))
  }

  @Test func `enums have the same names as in the model`() {
    for reason in FailureReason.allCases where reason != .none {
      #expect("\(Reeve_Api_V1_FailureReason(reason))" == "\(reason)")
    }
    #expect(Reeve_Api_V1_FailureReason.allCases.count == FailureReason.allCases.count)
    for code in Explanation.ReasonCode.allCases {
      #expect("\(Reeve_Api_V1_ExplanationCode(code))" == "\(code)")
    }
    for state in TaskState.allCases {
      #expect("\(Reeve_Api_V1_TaskState(state))" == state.shown)
      var job = JobProgress(id: JobID("a"))
      job.counts[state] = 1
      #expect("\(Reeve_Api_V1_JobState(job))" == job.shown)
    }
  }

  @Test(arguments: [0, 1, -1, 1_999_999, -1_999_999] as [Int64])
  func `times and durations keep their microseconds`(microseconds: Int64) throws {
    let time = WallTime(microseconds: microseconds)
    let span = TimeSpan(microseconds: microseconds)
    #expect(try WallTime(Google_Protobuf_Timestamp(time), field: "") == time)
    #expect(try TimeSpan(Google_Protobuf_Duration(span), field: "") == span)
  }

  @Test func `a page token is valid for a day, and only for its listing and cluster`() throws {
    let tokens = PageTokens(listing: [1], cluster: ClusterID(value: 1))
    let position = ListPosition(key: .max, number: 42)
    let token = tokens.token(for: position, at: Self.time(10))
    #expect(try tokens.position(of: token, at: Self.time(86_410)) == position)
    func problem(_ tokens: PageTokens, _ token: String, at seconds: Int64 = 10) -> String {
      #expect(throws: Refusal.self) { try tokens.position(of: token, at: Self.time(seconds)) }?.description
        ?? ""
    }
    #expect(problem(tokens, token, at: 86_411).hasPrefix("page_token: the page token is older"))
    #expect(problem(PageTokens(listing: [2], cluster: ClusterID(value: 1)), token).contains("other filters"))
    #expect(
      problem(PageTokens(listing: [1], cluster: ClusterID(value: 2)), token).contains("another cluster")
    )
    #expect(
      try tokens.text(of: tokens.token(after: "n-1 é\t", at: Self.time(10)), at: Self.time(10)) == "n-1 é\t"
    )
    #expect(problem(tokens, tokens.token(after: "n-1", at: Self.time(10))).contains("invalid"))
    // The core would overflow with this number.
    #expect(
      problem(tokens, tokens.token(for: ListPosition(number: .max), at: Self.time(10))).contains("invalid")
    )
    for end in token.indices.dropFirst() {
      #expect(problem(tokens, String(token[..<end])).hasPrefix("page_token"))
    }
  }
}
