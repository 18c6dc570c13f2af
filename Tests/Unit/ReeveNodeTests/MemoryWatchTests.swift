import ReeveNode
import Testing

@Suite("Memory without control groups") struct MemoryWatchTests {
  private static let mebibyte: Int64 = 1 << 20

  private func task(_ attempt: UInt64, _ used: Int64, of limit: Int64? = nil) -> WatchedTask {
    WatchedTask(
      attempt: attempt,
      pid: Int32(attempt) * 100,
      limit: limit.map { $0 * Self.mebibyte },
      used: used * Self.mebibyte
    )
  }

  private func selected(_ tasks: WatchedTask...) -> [[UInt64]] {
    MemoryWatch.selection(from: tasks, total: 512 * Self.mebibyte).map { [$0.attempt, UInt64($0.reason)] }
  }

  private let own = UInt64(ProcessEnd.outOfMemory)
  private let node = UInt64(ProcessEnd.machineFull)

  @Test func `a task that uses more than it has requested must end`() {
    #expect(selected(task(1, 100, of: 100), task(2, 101, of: 100)) == [[2, own]])
    #expect(selected(task(1, 7, of: 1)) == [])
    #expect(selected(task(1, 512)) == [])
  }

  @Test func `if the node is full, the largest task without a limit must end`() {
    #expect(selected(task(1, 300, of: 300), task(2, 100), task(3, 120)) == [[3, node]])
    #expect(selected(task(1, 300, of: 300), task(2, 200), task(3, 250)) == [[3, node]])
    #expect(selected(task(1, 500, of: 500), task(2, 20), task(3, 30)) == [[3, node], [2, node]])
    #expect(selected(task(1, 700, of: 600), task(2, 500)) == [[1, own]])
  }

  /// The second process of task 1 belongs to its session. Process 300 belongs to no task.
  private static let processes = [
    "proc/100/stat": "100 (sh) S 1 100 100 0 -1\n", "proc/100/status": "Name:\tsh\nRssAnon:\t  102400 kB\n",
    "proc/101/stat": "101 (a) b) R 100 101 100 0 -1\n",
    "proc/101/status": "RssAnon:\t12345678 kB\nRssFile:\t99999999 kB\nRssShmem:\t  102400 kB\n",
    "proc/300/stat": "300 (other) R 1 300 300 0 -1\n", "proc/300/status": "RssAnon:\t99999999 kB\n",
  ]

  private func excess(_ files: [String: String]) async throws -> [SupervisorKill] {
    var kills: [SupervisorKill] = []
    try await TestNode.run { node in
      try node.write(Self.processes.merging(files) { $1 })
      let watch = MemoryWatch(offered: 512 * Self.mebibyte, root: node.directory)
      kills = watch.excess(of: [task(1, 0), task(2, 0)])
    }
    return kills
  }

  @Test func `all processes of a task count, and files in memory don't`() async throws {
    let kill = SupervisorKill(attempt: 1, reason: ProcessEnd.machineFull, grace: .zero)
    #expect(try await excess([:]) == [kill])
    #expect(try await excess(["proc/101/status": "RssAnon:\t 102400 kB\nRssFile:\t99999999 kB\n"]) == [])
  }

  @Test func `memory that processes share counts once`() async throws {
    let shares = "Rss:  12448078 kB\nPss_Anon:     102400 kB\nPss_File:  99999 kB\nPss_Shmem:    0 kB\n"
    #expect(try await excess(["proc/101/smaps_rollup": shares]) == [])
  }
}
