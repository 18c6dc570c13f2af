import Foundation
import ReeveModel
import ReeveProcess

/// A behaviour of a driver that agents don't expect.
struct BrokenRule: Error, CustomStringConvertible {
  let description: String

  init(_ description: String) { self.description = description }
}

/// Calls a driver as an agent does, with all files in a temporary directory.
final class DriverUnderTest {
  /// The options of a task.
  struct Options {
    var variables: [String: String] = [:]
    /// Mounts besides the working directory, as lines of `REEVE_DRIVER_MOUNTS`.
    var mounts: [String] = []
    var network = "host"
    var input = ""
  }

  let image: String
  /// The last result of `fetch`.
  var digest = ""
  /// The directory for all files of the test.
  let root: String
  private let command: [String]
  private let limit: TimeSpan
  private var calls = 0

  /// The working directory of tasks.
  var work: String { "\(root)/work" }

  init(command: [String], image: String, limit: TimeSpan) throws {
    self.command = command
    self.image = image
    self.limit = limit
    let name = "reeve-driver-test-\(UInt32.random(in: 0 ... .max))"
    root = FileManager.default.temporaryDirectory.resolvingSymlinksInPath().appending(path: name).path
    for path in [root, "\(root)/cache", work] {
      try FileManager.default.createDirectory(
        atPath: path,
        withIntermediateDirectories: false,
        attributes: [.posixPermissions: 0o700]
      )
    }
  }

  func removeFiles() {
    // Images can have directories without the right to write.
    let script = "chmod -R u+rwX \"$0\"; rm -rf \"$0\""
    _ = HelperProgram(
      ["/bin/sh", "-c", script, root],
      inheritsVariables: true,
      timeLimit: .total(.seconds(600))
    ).run()
  }

  /// Calls a verb other than `run`, and waits for its end.
  func call(_ arguments: String...) throws -> DriverProcess.CallResult {
    try start(arguments, variables: [:], input: "").finish()
  }

  /// Runs a command to its end, and cleans up after it.
  func run(_ command: [String], _ options: Options = Options()) throws -> DriverProcess.CallResult {
    try withTask(command, options) { task, _ in try task.finish() }
  }

  func run(script: String, _ options: Options = Options()) throws -> DriverProcess.CallResult {
    try run(["sh", "-c", script], options)
  }

  /// Starts a command, and cleans up after `body`, which gets the process and the name of the attempt.
  func withTask<Value>(
    _ command: [String],
    _ options: Options = Options(),
    body: (DriverProcess, String) throws -> Value
  ) throws -> Value {
    let attempt = "\(node)-\(calls)"
    let errorFile = "\(root)/\(attempt).error"
    try Data().write(to: URL(filePath: errorFile))
    var variables = [
      "ATTEMPT": attempt, "DIGEST": digest, "DIRECTORY": work, "NETWORK": options.network,
      "MOUNTS": (["\(work)\t\(work)\trw"] + options.mounts).joined(separator: "\n"),
      "CPU_MILLIS": "1000", "MEMORY": "0", "GPUS": "", "DEFAULTS": "",
      "TASK_MOUNTS": options.mounts.joined(separator: "\n"), "GRACE_MILLIS": "5000", "ERROR": errorFile,
      "VARIABLES": options.variables.keys.sorted().joined(separator: " "),
    ]
    for (name, value) in options.variables { variables["SET_\(name)"] = value }
    let task = try start(["run", image] + command, variables: variables, input: options.input)
    defer {
      task.stop()
      _ = try? call("clean", attempt)
    }
    return try body(task, attempt)
  }

  private var node: String { URL(filePath: root).lastPathComponent }

  private func start(_ arguments: [String], variables: [String: String], input: String) throws
    -> DriverProcess
  {
    calls += 1
    var groups = [gid_t](repeating: 0, count: Int(max(getgroups(0, nil), 0)))
    _ = getgroups(Int32(groups.count), &groups)
    let home = ProcessInfo.processInfo.environment["HOME"] ?? root
    let commonArguments = [
      "NODE": node, "CACHE": "\(root)/cache", "PULL": "missing", "HOME": home,
      "UID": "\(getuid())", "GID": "\(getgid())", "GROUPS": groups.map { "\($0)" }.joined(separator: ","),
    ]
    var environment: [String: String] = [:]
    for (name, value) in commonArguments.merging(variables, uniquingKeysWith: { $1 }) {
      environment["REEVE_DRIVER_\(name)"] = value
    }
    return try DriverProcess(command + arguments, variables: environment, input: input, limit: limit)
  }
}
