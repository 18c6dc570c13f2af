import ReeveAPI
import ReeveMaster
import ReeveModel
import ReeveOutput
import ReeveTestSupport
import Testing

@Suite("Rows") struct RowTests {
  private static let second = WallTime(microseconds: 1_000_000)

  private var task: TaskView {
    var task = TaskView(number: TaskNumber(1), name: "tile", job: JobID("j"), state: .failed)
    task.reason = .signal
    task.status = -9
    task.node = "node-1"
    task.attempts = 2
    task.resources = Resources(cpuMillis: 500, memory: 64 << 20, disk: 0)
    task.submitted = Self.second
    task.started = Self.second
    task.ended = WallTime(microseconds: 3_500_000)
    return task
  }

  @Test func `a task has the documented fields in their order`() {
    let names =
      "id job name index state phase reason node rack attempts exitCode signal priority cpus memory disk "
      + "submitted started ended cpuSeconds memoryPeak readBytes writeBytes labels inputs outputs constraints "
      + "prefer placement exclusive apart apartBy resources memoryMax reusedFrom powerCut nodes sameRack"
      + " shortValue"
    #expect(TaskRow(.init(task)).fields.map(\.name).joined(separator: " ") == names)
    #expect(
      JSON.line(.object(TaskRow(.init(task), labels: ["team": "x"]).fields))
        == #"{"id":"j/tile","job":"j","name":"tile","index":null,"state":"failed","phase":"failed","#
        + #""reason":"signal","node":"node-1","rack":null,"attempts":2,"exitCode":null,"signal":9,"#
        + #""priority":0,"cpus":0.5,"memory":67108864,"disk":0,"submitted":"1970-01-01T00:00:01.000Z","#
        + #""started":"1970-01-01T00:00:01.000Z","ended":"1970-01-01T00:00:03.500Z","cpuSeconds":null,"#
        + #""memoryPeak":null,"readBytes":null,"writeBytes":null,"#
        + #""labels":{"team":"x"},"inputs":[],"outputs":[],"constraints":[],"prefer":[],"#
        + #""placement":null,"exclusive":null,"apart":null,"apartBy":null,"resources":{},"memoryMax":null,"reusedFrom":null,"powerCut":null,"#
        + #""nodes":1,"sameRack":null,"shortValue":null}"#
    )
  }

  @Test(arguments: FailureReason.allCases)
  func `only a completed task has the exit code 0`(reason: FailureReason) {
    var task = task
    task.state = reason.outcome
    task.reason = reason
    task.status = 0
    #expect(TaskRow(.init(task)).exit == (reason == .none ? "0" : "-"))
    #expect(
      JSON.line(.object(TaskRow(.init(task)).fields)).contains(#""exitCode":null"#) == (reason != .none)
    )
    task.status = 3
    #expect(TaskRow(.init(task)).exit == "3")
  }

  @Test func `a list of files shows directories, links and unreadable names`() {
    let files = [
      TaskFile(path: "out", kind: .directory), TaskFile(path: "out/a b", kind: .file, size: 2_048),
      TaskFile(path: "latest", kind: .link, target: "out"),
      TaskFile(path: "a\u{1b}", kind: .other, problem: "its name isn't UTF-8"),
    ]
    let cells = files.map { TaskFileRow($0).cells(at: .none) }
    #expect(cells.map { $0[0] } == ["-", "2KiB", "-", "-"])
    #expect(
      cells.map { $0[2] } == ["out/", "out/a b", "latest -> out", "\"a\\u{1B}\" (its name isn't UTF-8)"]
    )
  }

  @Test(arguments: TaskState.allCases)
  func `the phase is the one of the model`(state: TaskState) {
    var task = TaskView(number: TaskNumber(1), name: "t", job: JobID("j"), state: state)
    if state == .skipped { task.reason = .notNeeded }
    let row = TaskRow(.init(task))
    #expect(row.fields.contains(Field("phase", .text(state.phase))))
  }

  @Test func `the history has a line per attempt in text and an object per attempt in JSON`() {
    var shown = task
    let placed = AttemptView(
      attempt: AttemptID(1 << 40 | 7),
      node: "node-1",
      rack: "r",
      placement: PlacementReason(.bestFit, choices: 3, lead: 250),
      started: Self.second,
      ended: WallTime(microseconds: 2_000_000),
      reason: .exitCode,
      status: 1,
      isOver: true
    )
    let waiting = AttemptView(attempt: AttemptID(1 << 40 | 8), node: "", rack: "r", isOver: false)
    shown.details = TaskView.Details(
      command: ["x"],
      environment: [],
      after: [],
      end: nil,
      attempts: [placed, waiting]
    )
    let fields = TaskRow(.init(shown)).fields
    #expect(
      Sheet.text(fields).hasSuffix(
        """
        history    attempt=1.7 node=node-1 rack=r cause=best-fit choices=3 why="best fit of 3 nodes with enough free resources" \
        sent=1970-01-01T00:00:00.750Z started=1970-01-01T00:00:01.000Z ended=1970-01-01T00:00:02.000Z outcome=failed \
        reason=exit-code exitCode=1
                   attempt=1.8 rack=r outcome=assigned

        """
      )
    )
    let names =
      "attempt node rack cause choices why assigned sent started ended outcome reason exitCode signal driver digest"
    let history = fields.first { $0.name == "history" }?.value
    guard case .list(let all)? = history, case .object(let first)? = all.first else {
      return #expect(Bool(false), "no history")
    }
    #expect(first.map(\.name).joined(separator: " ") == names)
  }

  @Test func `a job has the documented fields in their order`() {
    let names =
      "id name user labels state submitted ended tasks pending running completed failed cancelled "
      + "blocked queued assigned open reason exitCode signal skipped keptUntil dependencyFailed "
      + "nodeLocalStarts rackLocalStarts remoteStarts remoteBytes powerCutTasks progress "
      + "lostOutputRepeats changedInputRepeats requeues role dataWarnings number comment"
    #expect(JobRow(.init(JobProgress(id: JobID("j")))).fields.map(\.name).joined(separator: " ") == names)
  }

  @Test func `every format lists the same tasks`() {
    var text: [Format: String] = [:]
    for format in Format.allCases {
      var listing = Listing<TaskRow>(format, colours: false, now: Self.second)
      var bytes: [UInt8] = []
      for _ in 0..<2 { listing.page([TaskRow(.init(task))], into: &bytes) }
      listing.end(into: &bytes)
      text[format] = String(decoding: bytes, as: UTF8.self)
    }
    #expect(text[.name] == "j/tile\nj/tile\n")
    #expect(text[.jsonl]?.split(separator: "\n").count == 2)
    #expect(text[.json]?.hasPrefix("[\n  {\n    \"id\": \"j/tile\"") == true)
    #expect(text[.json]?.hasSuffix("\n  }\n]\n") == true)
    #expect(
      text[.table] == """
        TASK    STATE   NODE        EXIT  TIME  CPU  MEMORY  REASON
        j/tile  failed  node-1  signal 9  2.5s    -       -  signal
        j/tile  failed  node-1  signal 9  2.5s    -       -  signal

        """
    )
  }

  @Test func `a JSON list is indented and escapes special characters`() {
    var task = task
    task.name = "a\"\\\u{1b}ü"
    task.inputs = ["x y", "z"]
    var listing = Listing<TaskRow>(.json, colours: false, now: Self.second)
    let labels = ["team": "x"]
    var bytes: [UInt8] = []
    listing.page([TaskRow(.init(task, withSettings: true), labels: labels)], into: &bytes)
    listing.page([], into: &bytes)
    listing.end(into: &bytes)
    #expect(
      String(decoding: bytes, as: UTF8.self) == #"""
        [
          {
            "id": "j/a\"\\\u001bü",
            "job": "j",
            "name": "a\"\\\u001bü",
            "index": null,
            "state": "failed",
            "phase": "failed",
            "reason": "signal",
            "node": "node-1",
            "rack": null,
            "attempts": 2,
            "exitCode": null,
            "signal": 9,
            "priority": 0,
            "cpus": 0.5,
            "memory": 67108864,
            "disk": 0,
            "submitted": "1970-01-01T00:00:01.000Z",
            "started": "1970-01-01T00:00:01.000Z",
            "ended": "1970-01-01T00:00:03.500Z",
            "cpuSeconds": null,
            "memoryPeak": null,
            "readBytes": null,
            "writeBytes": null,
            "labels": {
              "team": "x"
            },
            "inputs": ["x y","z"],
            "outputs": [],
            "constraints": [],
            "prefer": [],
            "placement": null,
            "exclusive": null,
            "apart": null,
            "apartBy": null,
            "resources": {},
            "memoryMax": null,
            "reusedFrom": null,
            "powerCut": null,
            "nodes": 1,
            "sameRack": null,
            "shortValue": null
          }
        ]

        """#
    )
  }

  @Test func `an empty list is an empty JSON array, or only the head of a table`() {
    var json = Listing<JobRow>(.json, colours: false, now: Self.second)
    var bytes: [UInt8] = []
    json.page([], into: &bytes)
    json.end(into: &bytes)
    #expect(String(decoding: bytes, as: UTF8.self) == "[]\n")
    bytes = []
    var table = Listing<NodeRow>(.table, colours: false, now: Self.second)
    table.page([], into: &bytes)
    table.end(into: &bytes)
    #expect(bytes.starts(with: "NODE  RACK  STATE".utf8))
  }
}

@Suite("Progress") struct ProgressTests {
  @Test func `the rate ignores tasks that completed before the display`() {
    var progress = Progress(at: Instant(microseconds: 0))
    progress.recordProgress(.init(job(completed: 100, running: 10, queued: 390)))
    progress.start()
    progress.recordProgress(.init(job(completed: 300, running: 10, queued: 190)))
    let now = Instant(microseconds: 2_000_000)
    #expect(
      progress.plainLine(at: now) == "300/500  100/s  10 running, 190 pending, 300 completed"
    )
    #expect(progress.line(at: now, width: 60).hasPrefix("[######----] 300/500"))
    #expect(progress.line(at: now, width: 30).count <= 29)
  }

  @Test func `tasks that never ran because of others count as skipped, not as failed`() {
    var job = job(completed: 2, running: 0, queued: 0)
    job.counts[.failed] = 5
    job.dependencyFailures = 4
    job.counts[.skipped] = 1
    job.counts[.cancelled] = 3
    var progress = Progress(at: Instant(microseconds: 0))
    progress.recordProgress(.init(job))
    let line = progress.plainLine(at: Instant(microseconds: 0))
    #expect(line == "11/11  2 completed, 1 failed, 5 skipped, 3 cancelled")
  }

  private func job(completed: Int, running: Int, queued: Int) -> JobProgress {
    var counts = TaskCounts()
    counts[.succeeded] = completed
    counts[.running] = running
    counts[.queued] = queued
    return JobProgress(id: JobID("j"), counts: counts)
  }
}
