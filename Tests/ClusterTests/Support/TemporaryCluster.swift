import Dispatch
import Foundation
import Glibc
import ReeveFaults
import ReeveTestSupport
import Synchronization
import Testing

/// A cluster of real processes in its own directory, started with `reeve up`.
final class TemporaryCluster: Sendable {
  private struct State {
    var up: Program?
    var address = ""
    var token = ""
    var programs = 0
    var hasIssue = false
  }

  @TaskLocal private static var current: TemporaryCluster?

  /// A trait that makes a cluster attach its logs after a failed `#expect`, which throws no error.
  static let keepingLogs = IssueHandlingTrait.compactMapIssues { issue in
    current?.state.withLock { $0.hasIssue = true }
    return issue
  }

  /// The directory of the test. `data` belongs to the cluster, and the rest is free for files of the test.
  let directory: String
  private let options: [String]
  private let state = Mutex(State())

  var data: String { "\(directory)/data" }
  var address: String { state.withLock { $0.address } }
  var token: String { state.withLock { $0.token } }

  private init(directory: String, options: [String]) {
    self.directory = directory
    self.options = options
  }

  /// Runs a test with a cluster. Removes all files and processes afterwards, even after an error.
  ///
  /// `virtual` contains the options for virtual nodes. `nil`: the nodes are real.
  static func run(
    nodes: Int = 2,
    racks: Int = 1,
    cpus: Int = 2,
    virtual: [String]? = nil,
    _ body: (TemporaryCluster) async throws -> Void
  ) async throws {
    try await prepare(nodes: nodes, racks: racks, cpus: cpus, virtual: virtual) { cluster in
      try await cluster.start()
      try await body(cluster)
    }
  }

  /// Runs a test with a cluster that hasn't been started.
  static func prepare(
    nodes: Int = 1,
    racks: Int = 1,
    cpus: Int = 2,
    virtual: [String]? = nil,
    _ body: (TemporaryCluster) async throws -> Void
  ) async throws {
    var template = Array("\(FileManager.default.temporaryDirectory.path)/reeve-cluster-XXXXXX".utf8CString)
    guard mkdtemp(&template) != nil else { throw TestFailure("cannot make a temporary directory") }
    let directory = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
    let options =
      [virtual == nil ? "--nodes" : "--virtual", "\(nodes)", "--racks", "\(racks)"]
      + (nodes == 0 ? [] : ["--cpus", "\(cpus)", "--memory", "4GiB"]) + (virtual ?? [])
    let cluster = TemporaryCluster(directory: directory, options: options)
    var failure: (any Error)?
    do { try await $current.withValue(cluster) { try await body(cluster) } } catch { failure = error }
    if failure != nil || cluster.state.withLock({ $0.hasIssue }) { cluster.attachLogs() }
    // Waits on another thread, because tests share a few threads that must not block.
    let left = await withCheckedContinuation { continuation in
      DispatchQueue.global().async { continuation.resume(returning: cluster.endAll()) }
    }
    removeControlGroups(below: directory)
    if left.isEmpty { try? FileManager.default.removeItem(atPath: directory) }
    if let failure { throw failure }
    #expect(left.isEmpty, "processes that do not end")
  }

  // MARK: The cluster

  /// Starts `up` and waits until it prints how to reach the cluster.
  func start(_ more: String..., environment: [String: String] = [:]) async throws {
    try await start(more, environment: environment)
  }

  func start(_ more: [String], environment: [String: String] = [:]) async throws {
    // While a master restarts, the kernel could assign its port to another cluster. Later starts keep the port.
    let isNew = !more.contains("--address") && !FileManager.default.fileExists(atPath: data)
    let port = isNew ? ["--address", "127.0.0.1:\(Loopback.freePorts(1)[0])"] : []
    // The short timeout is for tests that lose nodes. Otherwise they would wait for half a minute.
    let up = try program(
      ["up", "--data", data, "--node-timeout", "10s"] + port + options + more,
      environment: environment
    )
    state.withLock { $0.up = up }
    try await up.says("export REEVE_TOKEN_FILE=")
    let lines = up.stdout.split(separator: "\n")
    func value(_ name: String) throws -> String {
      guard let line = lines.first(where: { $0.hasPrefix("export \(name)=") }) else {
        throw TestFailure("`up` does not say \(name): \(up.stdout)")
      }
      return String(line.dropFirst("export \(name)=".count))
    }
    let address = try value("REEVE_ADDRESS")
    let token = try value("REEVE_TOKEN_FILE")
    state.withLock {
      $0.address = address
      $0.token = token
    }
  }

  /// Ends `up` like Ctrl-C. Its data remains.
  func stop() async throws {
    guard let up = state.withLock({ $0.up.take() }) else { return }
    up.send(SIGINT)
    let ended = try await up.end()
    #expect(ended.status == 0, "`up` ends well: \(ended.stderr)")
  }

  /// Kills `up`, but not its roles.
  func killUp() {
    state.withLock { $0.up.take() }?.endNow()
  }

  /// The process ID of `up`.
  func upPID() throws -> pid_t {
    guard let up = state.withLock({ $0.up }) else { throw TestFailure("the cluster is not up") }
    return up.pid
  }

  /// The process ID of a role, such as `agent` and `node-1`.
  func pid(_ verb: String, _ name: String? = nil) throws -> pid_t {
    let roles = Processes.roles(of: try upPID())
    guard let role = roles.first(where: { $0.verb == verb && (name == nil || $0.name == name) }) else {
      throw TestFailure("no process is the \(verb) \(name ?? "")")
    }
    return role.pid
  }

  /// Kills the process of a role, and waits until another one has replaced it.
  func killRole(_ verb: String, _ name: String? = nil) async throws {
    let old = try pid(verb, name)
    kill(old, SIGKILL)
    try await waitUntil("there is another \(verb)") {
      let new = try? pid(verb, name)
      return new != nil && new != old
    }
  }

  /// The log of a role.
  func log(_ name: String) -> String { text("data/log/\(name).log") }

  /// The processes of a job's tasks.
  func processes(of job: String) -> [pid_t] {
    let own = Set(Processes.mentioning(directory))
    return Processes.mentioning("REEVE_JOB_ID=\(job)").filter(own.contains)
  }

  // MARK: Programs

  /// Runs `reeve` to its end.
  func reeve(_ arguments: String..., environment: [String: String] = [:]) async throws -> Ended {
    try await program(arguments, environment: environment).end(within: .seconds(300))
  }

  func reeve(_ arguments: [String], environment: [String: String] = [:]) async throws -> Ended {
    try await program(arguments, environment: environment).end(within: .seconds(300))
  }

  /// Starts `reeve`.
  func begin(_ arguments: String...) throws -> Program { try program(arguments) }
  func begin(_ arguments: [String]) throws -> Program { try program(arguments) }

  /// Runs a script in bash, in its own directory. `reeve` finds this cluster there.
  func shell(_ script: String, within limit: Duration = patience) async throws -> Ended {
    let work = "\(directory)/work"
    try FileManager.default.createDirectory(atPath: work, withIntermediateDirectories: true)
    let file = try write("cd '\(work)'\n\(script)", to: "script")
    let programs = URL(filePath: try Built.reeve()).deletingLastPathComponent().path
    let environment = ["PATH": "\(programs):/usr/local/bin:/usr/bin:/bin"]
    return try await program("/bin/bash", [file], environment: environment).end(within: limit)
  }

  private func program(_ arguments: [String], environment: [String: String] = [:]) throws -> Program {
    // Tests may run as root, and then they submit the tasks of root.
    let more = arguments.first == "agent" ? ["--allow-root"] : []
    return try program(try Built.reeve(), arguments + more, environment: environment)
  }

  func program(
    _ path: String,
    _ arguments: [String],
    environment: [String: String]
  ) throws -> Program {
    let (number, address, token) = state.withLock { state in
      state.programs += 1
      return (state.programs, state.address, state.token)
    }
    var all = ["PATH": "/usr/local/bin:/usr/bin:/bin", "HOME": directory, "LANG": "C.UTF-8"]
    if !address.isEmpty { all["REEVE_ADDRESS"] = address }
    if !token.isEmpty { all["REEVE_TOKEN_FILE"] = token }
    all.merge(environment) { $1 }
    // Tasks start where they are submitted, and may leave files there.
    let words = ["-C", directory, path] + arguments
    return try Program("/usr/bin/env", words, environment: all, files: "\(directory)/program-\(number)")
  }

  // MARK: Files

  /// Writes a file and returns its path.
  func write(_ text: String, to name: String) throws -> String {
    try Data(text.utf8).write(to: URL(filePath: "\(directory)/\(name)"))
    return "\(directory)/\(name)"
  }

  /// The content of a file. Empty: the file doesn't exist.
  func text(_ name: String) -> String {
    String(decoding: FileManager.default.contents(atPath: "\(directory)/\(name)") ?? Data(), as: UTF8.self)
  }

  func lines(_ name: String) -> [String] { text(name).split(separator: "\n").map(String.init) }

  // MARK: Clean-up

  /// Ends `up` with SIGTERM, and kills all processes that remain. Works in a cancelled task, too.
  private func endAll() -> [String] {
    if let up = state.withLock({ $0.up.take() }) {
      up.send(SIGTERM)
      wait(seconds: 15) { up.hasEnded }
      up.endNow()
    }
    // Tasks outlive agents, and supervisors outlive both. Therefore they are killed here.
    for round in 0..<5 {
      let left = Processes.mentioning(directory)
      if left.isEmpty { return [] }
      for pid in left { kill(pid, SIGKILL) }
      wait(seconds: round + 1) { Processes.mentioning(directory).isEmpty }
    }
    return Processes.mentioning(directory).map(Processes.describe)
  }

  private func wait(seconds: Int, _ condition: () -> Bool) {
    let deadline = ContinuousClock.now + .seconds(seconds)
    while !condition(), .now < deadline { usleep(10_000) }
  }

  private func attachLogs() {
    let logs = (try? FileManager.default.contentsOfDirectory(atPath: "\(data)/log")) ?? []
    for name in logs.sorted() {
      Attachment.record(String(text("data/log/\(name)").suffix(20_000)), named: name)
    }
    guard let up = state.withLock({ $0.up }) else { return }
    Attachment.record(up.stdout + up.stderr, named: "up")
  }
}

enum Built {
  /// The path of `reeve`, which needs `reeve-spawn` beside it.
  static func reeve() throws -> String {
    _ = try builtProgram("reeve-spawn")
    return try builtProgram("reeve")
  }
}
