import Glibc
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveMaster
import ReeveModel
import ReeveReplication
import SwiftProtobuf

/// Measures the time from the start of a master with a long history to its first answer.
struct RestartScenario: Scenario {
  let name = "restart"
  let summary = "Restart of a master with 1,000,000 ended and 100,000 queued tasks"

  private static let ended = 1_000_000
  private static let queued = 100_000
  private static let timeout = Duration.seconds(120)

  @concurrent func run(_ setting: BenchSetting, report: @Sendable (Figure) -> Void) async throws {
    // The same history is measured with jobs of two sizes, because a job costs more than a task.
    for (name, tasksPerJob) in [("", 1_000), ("_single", 1)] {
      let directory = try TemporaryDirectory("restart")
      defer { directory.remove() }
      let data = "\(directory.path)/data"
      try write(tasksPerJob: tasksPerJob, to: data)
      // The first start replays the whole history, because there is no snapshot yet.
      let replaying = try await start(on: data, setting)
      report(Figure("restart.replayed\(name)", replaying.milliseconds, "ms"))
      let compactionStart = ContinuousClock.now
      try files(in: data).compact(warn: { _ in })
      report(Figure("restart.compaction\(name)", (ContinuousClock.now - compactionStart).milliseconds, "ms"))
      var times: [Double] = []
      for _ in 0..<setting.repeats { times.append(try await start(on: data, setting).milliseconds) }
      report(Figure("restart.ready\(name)", Samples(times).median, "ms"))
      report(Figure("restart.ready\(name)_max", Samples(times).maximum, "ms"))
    }
  }

  private func files(in data: String) throws -> MasterFiles {
    try MasterFiles(under: FileLease(taking: data + "/master")) { _ in }
  }

  /// Writes a history that a master's core has recorded turn by turn.
  private func write(tasksPerJob: Int, to data: String) throws {
    let files = try files(in: data)
    let batch = max(1, 100_000 / tasksPerJob)
    var load = MasterLoad()
    load.entries = []
    load.begin()
    for _ in 0..<Self.ended / 100_000 {
      load.submit(jobs: batch, tasksPerJob: tasksPerJob)
      try load.finish()
      try flush(&load, to: files)
    }
    load.disconnect()
    load.submit(jobs: batch * Self.queued / 100_000, tasksPerJob: tasksPerJob)
    try flush(&load, to: files)
  }

  /// Writes the entries in groups of 32, as under load.
  private func flush(_ load: inout MasterLoad, to files: MasterFiles) throws {
    let entries = load.entries ?? []
    load.entries = []
    for start in stride(from: 0, to: entries.count, by: 32) {
      let group = Array(entries[start..<min(start + 32, entries.count)])
      _ = try files.append(group, at: WallTime(microseconds: 1_000_000_000))
    }
  }

  /// Starts a master.
  /// - Returns: the time until it has answered a query for its jobs.
  @concurrent private func start(on data: String, _ setting: BenchSetting) async throws -> Duration {
    unlink("\(data)/address")
    let start = ContinuousClock.now
    // Snapshots would disturb the measurement.
    let arguments = ["master", "--data", data, "--address", "127.0.0.1:0", "--snapshot-every", "1TiB"]
    let master = try Program([setting.executable] + arguments)
    defer {
      kill(master.pid, SIGTERM)
      master.wait()
    }
    while readSmallFile("\(data)/address") == nil {
      guard master.poll() == nil, ContinuousClock.now - start < Self.timeout else {
        throw Refusal(.unavailable, "the master didn't start on \(data) within \(Self.timeout)")
      }
      try await Task.sleep(for: .milliseconds(2))
    }
    let address = try ClusterAddress.find { name in
      switch name {
      case "REEVE_ADDRESS": readSmallFile("\(data)/address")?.split(separator: "\n").first.map(String.init)
      case "REEVE_TOKEN_FILE": "\(data)/token"
      default: nil
      }
    }
    let client = ClusterClient(address)
    defer { client.close() }
    let jobs = try await client.jobs(.with { $0.recent = true }, limit: 1_000)
    let time = ContinuousClock.now - start
    guard !jobs.isEmpty else { throw Refusal(.unavailable, "the master lost its jobs in the restart") }
    return time
  }
}
