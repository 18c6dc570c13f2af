import Foundation
import Glibc
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf

/// A cluster of processes in a directory of its own.
struct BenchCluster: Sendable {
  let client: ClusterClient
  /// The variables with which other processes find the cluster.
  let variables: [String: String]
  let directory: String
  /// The directory with the journal, or with the leader's copy of it.
  var masterDirectory: String
  let executable: String
  let observations = ClientObservations()
  /// The parent process of the roles.
  let starter: pid_t
  /// The number of nodes with a supervisor.
  private let realNodes: Int
  private let stop: @Sendable () -> Void
  /// The number of bytes that passed through proxies, and were therefore sent twice.
  let relayedBytes: @Sendable () -> Int

  private static let timeout = Duration.seconds(60)

  /// Runs `body` with a new cluster, and removes the cluster afterwards. Its roles get the `variables`.
  static func with<R: Sendable>(
    _ setting: BenchSetting,
    variables: [String: String] = [:],
    body: @Sendable (BenchCluster) async throws -> R
  ) async throws -> R {
    let directory = try TemporaryDirectory("cluster")
    defer { directory.remove() }
    let cluster = try await BenchCluster(setting, directory: directory.path, variables: variables)
    defer { cluster.end() }
    return try await body(cluster)
  }

  /// Runs `body` with a cluster in which all submitted tasks wait, because its only core is busy.
  static func withQueue<R: Sendable>(
    _ setting: BenchSetting,
    body: @Sendable (BenchCluster) async throws -> R
  ) async throws -> R {
    var variedSetting = setting
    variedSetting.nodes = 1
    variedSetting.racks = 1
    variedSetting.cpus = "1"
    return try await with(variedSetting) { cluster in
      _ = try await cluster.client.submit(.bench(["/bin/sleep", "100000"]).ofOne())
      return try await body(cluster)
    }
  }

  /// Starts the cluster with `reeve up`.
  init(_ setting: BenchSetting, directory: String, variables: [String: String] = [:]) async throws {
    var arguments = [setting.executable, "up", "--data", "\(directory)/data"]
    arguments += [
      setting.isVirtual ? "--virtual" : "--nodes", "\(setting.nodes)", "--racks", "\(setting.racks)",
      "--masters", "\(setting.masters)",
    ]
    if let cpus = setting.cpus { arguments += ["--cpus", cpus] }
    if let memory = setting.memory { arguments += ["--memory", memory] }
    if let limits = setting.limits { arguments += ["--limits", limits] }
    if let time = setting.runTime { arguments += ["--run-time", time] }
    let announcement = "\(directory)/up"
    // `reeve up` ends with this process, even if this process is killed.
    let parentDeathPipe = try ParentDeathPipe()
    let upProcess = try Program(
      arguments + ["--exit-with-parent"],
      variables: variables,
      output: announcement,
      parentDeathPipe: parentDeathPipe,
      isPolled: setting.isPolled
    )
    let stop: @Sendable () -> Void = {
      withExtendedLifetime(parentDeathPipe) {
        kill(upProcess.pid, SIGTERM)
        upProcess.wait()
      }
    }
    do {
      let variables = try await Self.announced(in: announcement, by: upProcess)
      try self.init(
        setting,
        directory: directory,
        variables: variables,
        starter: upProcess.pid,
        stop: stop
      )
    } catch {
      stop()
      throw error
    }
  }

  /// Connects to a running cluster.
  ///
  /// - Parameters:
  ///   - setting: the properties of the cluster.
  ///   - directory: the directory with its data and logs.
  ///   - variables: the variables with which programs find it.
  ///   - starter: the parent process of its roles.
  ///   - relayedBytes: the number of bytes that proxies have passed on between the roles.
  ///   - stop: ends the roles, and waits for that.
  /// - Throws: a refusal if the variables name no cluster.
  init(
    _ setting: BenchSetting,
    directory: String,
    variables: [String: String],
    starter: pid_t,
    relayedBytes: @escaping @Sendable () -> Int = { 0 },
    stop: @escaping @Sendable () -> Void
  ) throws(Refusal) {
    client = ClusterClient(try ClusterAddress.find { variables[$0] })
    executable = setting.executable
    realNodes = setting.isVirtual ? 0 : setting.nodes
    self.directory = directory
    self.variables = variables
    masterDirectory = "\(directory)/data/master"
    self.starter = starter
    self.relayedBytes = relayedBytes
    self.stop = stop
  }

  /// Waits for the lines that `upProcess` prints when all nodes are there.
  private static func announced(in path: String, by upProcess: Program) async throws -> [String: String] {
    let deadline = ContinuousClock.now + timeout
    while ContinuousClock.now < deadline {
      var variables: [String: String] = [:]
      for line in (readSmallFile(path) ?? "").split(separator: "\n") where line.hasPrefix("export ") {
        let parts = line.dropFirst("export ".count).split(separator: "=", maxSplits: 1)
        if parts.count == 2 { variables[String(parts[0])] = String(parts[1]) }
      }
      if variables["REEVE_ADDRESS"] != nil, variables["REEVE_TOKEN_FILE"] != nil { return variables }
      if let status = upProcess.poll() {
        throw Refusal(.unavailable, "`reeve up` exited with \(status) before the cluster was up")
      }
      try await Task.sleep(for: .milliseconds(10))
    }
    throw Refusal(.unavailable, "the cluster wasn't up within \(timeout)")
  }

  func end() {
    client.close()
    let supervisors = supervisorPIDs
    stop()
    // Supervisors survive their agents, so they are stopped separately.
    for pid in supervisors { kill(pid, SIGTERM) }
    for pid in supervisors { while kill(pid, 0) == 0 { usleep(1_000) } }
  }

  /// The current processes of the cluster.
  var processes: [ClusterProcess] {
    let supervisors = supervisorPIDs.enumerated().map { node, pid in
      ClusterProcess(name: "supervisor-\(node)", role: "supervisor", pid: pid)
    }
    return ClusterProcess.roles(of: starter) + supervisors
  }

  private var supervisorPIDs: [pid_t] {
    (0..<realNodes).compactMap { node in
      readSmallFile("\(directory)/data/agent/node-\(node)/spawn.pid")
        .flatMap { pid_t($0.prefix { $0.isNumber }) }
    }
  }

  /// Submits jobs in parallel, and waits until their results are known.
  ///
  /// - Throws: a refusal if a task doesn't succeed, unless it `mayFail`.
  func run(_ jobs: [JobSpec], mayFail: Bool = false) async throws -> Duration {
    let start = ContinuousClock.now
    try await withThrowingTaskGroup(of: Void.self) { group in
      for job in jobs { group.addTask { observations.recordAnswer(try await client.submit(job)) } }
      try await group.waitForAll()
    }
    try await waitForEnds(of: jobs, mayFail: mayFail)
    return ContinuousClock.now - start
  }

  /// Submits a job, and waits until its result is known.
  func run(_ job: JobSpec, mayFail: Bool = false) async throws -> Duration {
    try await run([job], mayFail: mayFail)
  }

  /// Waits until the results of jobs are known.
  /// - Throws: a refusal if a task doesn't succeed, unless it `mayFail`.
  func waitForEnds(of jobs: [JobSpec], mayFail: Bool = false) async throws {
    let ends = try await client.watch(jobs.map(\.id))
    observations.recordAnswer(ends)
    for (job, end) in zip(jobs, ends) where !mayFail && end.taskCounts.completed != job.count {
      throw Refusal(
        .unavailable,
        "not all \(job.count) tasks of job \(job.id) completed: \(end.taskCounts.completed) did"
      )
    }
  }

  /// Opens a separate connection, like another program. `nil`: with the variables of the operator.
  func connect(with otherVariables: [String: String]? = nil) throws(Refusal) -> ClusterClient {
    let variables = otherVariables ?? variables
    return ClusterClient(try ClusterAddress.find { variables[$0] })
  }

  /// Opens a connection with a new login of a user.
  func connect(as user: String) async throws -> ClusterClient {
    let connection = try connect(with: await logIn(user))
    // Connects before the measurement.
    _ = try await connection.policy()
    return connection
  }

  /// Creates a login for an ordinary user.
  /// - Returns: the variables with which programs use it.
  func logIn(_ user: String) async throws -> [String: String] {
    let login = try await client.change {
      try await $0.cluster.createToken(.with { $0.user = user }, options: $0.options).login
    }
    let path = "\(directory)/\(user).login"
    try login.write(toFile: path, atomically: false, encoding: .utf8)
    chmod(path, 0o600)
    return variables.merging(["REEVE_TOKEN_FILE": path]) { $1 }
  }

  /// Waits until all tasks have ended.
  func waitUntilIdle() async throws {
    while case let count = (try? await client.overview())?.taskCounts.unfinished ?? 1, count > 0 {
      // An overview visits all nodes, so it is requested often only near the end.
      try await Task.sleep(for: .milliseconds(min(20 + count / 200, 500)))
    }
  }

  /// Runs `reeve` with these arguments to its end.
  func command(_ arguments: [String]) throws -> Duration {
    let start = ContinuousClock.now
    let status = try Program([executable] + arguments, variables: variables).wait()
    let time = ContinuousClock.now - start
    guard status == 0 else {
      throw Refusal(.unavailable, "`reeve \(arguments.joined(separator: " "))` exited with \(status)")
    }
    return time
  }
}

extension BenchCluster {
  /// The memory of all masters, in KiB.
  var masterMemory: Int { processes.filter { $0.role == "master" }.reduce(0) { $0 + $1.memory } }

  /// Measures how long the task counts of a job take to arrive, in milliseconds.
  ///
  /// The query is repeated `times` times, or until the measurement is cancelled.
  func counts(of job: JobID, times: Int = 500) async throws -> Samples {
    var spans: [Double] = []
    while spans.count < times, !Task.isCancelled {
      let start = ContinuousClock.now
      do { _ = try await client.job(job.text) } catch is CancellationError { break }
      spans.append((ContinuousClock.now - start).milliseconds)
    }
    return Samples(spans)
  }

  /// Cancels all tasks, and records how their jobs have ended.
  func cancelRemainingJobs() async throws {
    while try await client.overview().taskCounts.unfinished > 0 {
      for state in ["pending", "running"] { try? await cancelAll(state) }
      try await Task.sleep(for: .milliseconds(200))
    }
    observations.recordAnswer(try await client.jobs())
  }

  /// Cancels all tasks in a state.
  func cancelAll(_ state: String = "pending") async throws {
    _ = try await client.apply(.cancel, to: [TaskSelector(job: "", state: state)])
  }
}
