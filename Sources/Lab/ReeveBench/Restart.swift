import Glibc
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveMaster
import ReeveModel
import ReeveReplication
import SwiftProtobuf

/// Measures the time from the start of a master with a long history to its first answer, and searches.
struct RestartScenario: Scenario {
  let name = "restart"
  let summary = "Restart and search with --tasks ended and a tenth as many queued"

  private static let timeout = Duration.seconds(900)

  @concurrent func run(_ setting: BenchSetting, report: @Sendable (Figure) -> Void) async throws {
    // The same history is measured with jobs of two sizes, because a job costs more than a task.
    for (name, tasksPerJob) in [("", 1_000), ("_single", 1)] {
      let directory = try TemporaryDirectory("restart")
      defer { directory.remove() }
      let data = "\(directory.path)/data"
      try write(setting.tasks, tasksPerJob: tasksPerJob, to: data)
      // The first start replays the whole history, because there is no snapshot yet. It fills the archive.
      let replaying = try await start(on: data, setting)
      report(Figure("restart.replayed\(name)", replaying.milliseconds, "ms"))
      let compactionStart = ContinuousClock.now
      try files(in: data).compact(warn: { _ in })
      report(Figure("restart.compaction\(name)", (ContinuousClock.now - compactionStart).milliseconds, "ms"))
      var times: [Double] = []
      for _ in 0..<setting.repeats { times.append(try await start(on: data, setting).milliseconds) }
      report(Figure("restart.ready\(name)", Samples(times).median, "ms"))
      report(Figure("restart.ready\(name)_max", Samples(times).maximum, "ms"))
      if tasksPerJob == 1 { _ = try await start(on: data, setting) { try search($0, setting, report) } }
    }
  }

  /// Times whole commands, each in a new process.
  private func search(_ variables: [String: String], _ setting: BenchSetting, _ report: (Figure) -> Void)
    throws
  {
    for (name, words) in [
      ("ps_since", "ps --all --since 200d"), ("ps_period", "ps --all --since 200d --until 100d"),
      ("ps_no_match", "ps --all --name absent"), ("usage", "usage --by user --since 200d"),
    ] {
      let arguments = [setting.executable] + words.split(separator: " ").map(String.init)
      let times = try (0..<setting.repeats).map { _ in
        let start = ContinuousClock.now
        let status = try Program(arguments, variables: variables, log: "/dev/null").wait()
        guard status == 0 else { throw Refusal(.unavailable, "`reeve \(words)` exited with \(status)") }
        return (ContinuousClock.now - start).milliseconds
      }
      report(Figure("restart.\(name)", Samples(times).median, "ms"))
    }
  }

  private func files(in data: String) throws -> MasterFiles {
    try MasterFiles(under: FileLease(taking: data + "/master")) { _ in }
  }

  /// Writes a history of 300 days that a master's core has recorded turn by turn.
  private func write(_ ended: Int, tasksPerJob: Int, to data: String) throws {
    let files = try files(in: data)
    _ = try files.append([.versionSet(ReleaseVersion.current.series)], at: .none)
    let jobs = ended / tasksPerJob
    let days = 300
    var load = MasterLoad()
    load.entries = []
    load.begin()
    for day in 0..<days {
      load.wallOffset = Int64(time(nil) - (days - day) * 86_400) * 1_000_000
      load.submit(jobs: jobs * (day + 1) / days - jobs * day / days, tasksPerJob: tasksPerJob)
      try load.finish()
      try flush(&load, to: files)
    }
    load.disconnect()
    load.submit(jobs: jobs / 10, tasksPerJob: tasksPerJob)
    try flush(&load, to: files)
  }

  /// Writes the entries in groups of 32, as under load.
  private func flush(_ load: inout MasterLoad, to files: MasterFiles) throws {
    let entries = load.entries ?? []
    load.entries = []
    for start in stride(from: 0, to: entries.count, by: 32) {
      let group = Array(entries[start..<min(start + 32, entries.count)])
      _ = try files.append(group, at: load.time.wall)
    }
  }

  /// Starts a master, and calls `body` with the variables that find it.
  /// - Returns: the time until it has answered a query for its jobs.
  @concurrent private func start(
    on data: String,
    _ setting: BenchSetting,
    body: @Sendable ([String: String]) throws -> Void = { _ in }
  ) async throws -> Duration {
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
    let address = readSmallFile("\(data)/address")?.split(separator: "\n").first ?? ""
    let variables = ["REEVE_ADDRESS": String(address), "REEVE_TOKEN_FILE": "\(data)/token"]
    let client = ClusterClient(try ClusterAddress.find { variables[$0] })
    defer { client.close() }
    let jobs = try await client.jobs(.with { $0.recent = true }, limit: 1_000)
    let time = ContinuousClock.now - start
    guard !jobs.isEmpty else { throw Refusal(.unavailable, "the master lost its jobs in the restart") }
    try body(variables)
    return time
  }
}
