import ReeveAPI
import ReeveMaster
import ReeveModel
import ReeveOutput
import ReeveTestSupport
import Testing

@Suite("Output for people") struct SummaryTests {
  private static func time(_ seconds: Int64) -> WallTime { WallTime(microseconds: seconds * 1_000_000) }

  private var job: JobProgress {
    var counts = TaskCounts()
    counts[.succeeded] = 58
    counts[.failed] = 2
    return JobProgress(
      id: JobID("pack"),
      name: "gzip",
      user: "ada",
      submitted: Self.time(1),
      ended: Self.time(3),
      counts: counts
    )
  }

  @Test func `only a job with inputs shows their sources`() {
    var job = job
    #expect(!Summary(.init(job)).text.contains("node-local"))
    job.locality = LocalityCounts(nodeLocal: 1, rackLocal: 2, remote: 3, remoteBytes: 4_096)
    #expect(Summary(.init(job)).text.contains(" 1 node-local, 2 rack-local, 3 remote\n"))
    #expect(Summary(.init(job)).text.contains(" 4KiB from other racks or storage\n"))
  }

  @Test func `only a job with repeats shows them`() {
    var job = job
    #expect(!Summary(.init(job)).text.contains("repeats"))
    job.repeats.lost = 1
    #expect(Summary(.init(job)).text.contains(" 1 task ran again because an output was lost\n"))
    job.repeats.outdated = 3
    #expect(Summary(.init(job)).text.contains("lost, and 3 tasks ran again because an input had changed\n"))
  }

  @Test func `a wide task shows the member at fault among its first nodes`() {
    var task = TaskView(number: TaskNumber(1), name: "mpi", job: JobID("pack"), state: .failed)
    task.nodes = 20
    task.node = "n0"
    task.details = TaskView.Details(command: ["mpi"], environment: [], after: [], end: nil)
    task.details?.members = (0..<20).map { rank in
      var result = MemberResult(node: NodeNumber(1))
      result.reason = rank == 17 ? .outOfMemory : .gangStopped
      return MemberView(result, attempt: .none, node: "n\(rank)", rack: "east", isOver: true)
    }
    let text = Summary(.init(task), of: .init(job), at: Self.time(3)).text
    for part in ["0: n0 (east)\n", "17: n17 (east), out of memory\n", "and 12 more", "20 nodes, each with"] {
      #expect(text.contains(part), "\(text)")
    }
    #expect(TaskRow(.init(task)).cells(at: Self.time(3))[2] == "n0+19")
  }

  @Test func `a failed task shows its state first, each attempt, and its last lines without escapes`() {
    var task = TaskView(number: TaskNumber(1), name: "gzip.8", job: JobID("pack"), state: .failed)
    task.reason = .exitCode
    task.status = 2
    task.attempts = 2
    task.node = "n1"
    task.rack = "east"
    task.resources = Resources(cpuMillis: 1_000, memory: 64 << 20, disk: 0)
    task.submitted = Self.time(1)
    task.started = Self.time(2)
    task.ended = Self.time(3)
    var end = TaskEnd.Detail(message: "")
    end.stderrTail = Array("first\n\u{1b}[31mred\u{1b}[0m\n".utf8)
    let attempts = [
      AttemptView(attempt: AttemptID(1), node: "n0", rack: "east", reason: .nodeLost, isOver: true),
      AttemptView(
        attempt: AttemptID(2),
        node: "n1",
        rack: "east",
        started: Self.time(2),
        reason: .exitCode,
        status: 2,
        isOver: true
      ),
    ]
    task.details = TaskView.Details(
      command: ["gzip", "a b"],
      environment: [],
      after: [],
      end: end,
      attempts: attempts
    )
    #expect(
      Summary(.init(task), of: .init(job), at: Self.time(9)).text == """
        task       pack/gzip.8
        state      failed (exit code 2)
        command    gzip 'a b'
        node       n1 (east)
        resources  1 CPU, 64MiB memory
        attempts   1. lost on n0
                   2. failed (exit code 2) on n1
        submitted  1970-01-01T00:00:01.000Z
        started    1970-01-01T00:00:02.000Z
        ended      1970-01-01T00:00:03.000Z (after 1s)
        stderr     first
                   red

        """
    )
  }

  @Test func `a job shows only the states that its tasks have`() {
    #expect(Summary(.init(job)).text.contains("state      failed\ntasks      58 completed, 2 failed\n"))
    #expect(
      JobRow(.init(job)).cells(at: Self.time(11)) == ["pack", "gzip", "failed", "58/60", "2", "10s", "2s"]
    )
  }

  @Test func `a part of a size repeats the unit only if it differs`() {
    #expect(Amounts.size(3 << 29, of: 2 << 30) == "1.5/2GiB")
    #expect(Amounts.size(512 << 20, of: 2 << 30) == "512MiB/2GiB")
    #expect(Amounts.size(0, of: 2 << 30) == "0/2GiB")
  }
}
