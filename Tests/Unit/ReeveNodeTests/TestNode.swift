import Foundation
import Glibc
import ReeveModel
import ReeveNode
import ReeveTestSupport
import Synchronization
import Testing

/// The directory of a node for one test. The first connection starts a real supervisor.
struct TestNode {
  let directory: String
  let executable: String

  /// Runs a test in a new directory. Removes its files and processes afterwards.
  static func run(_ body: (TestNode) async throws -> Void) async throws {
    var template = Array("\(FileManager.default.temporaryDirectory.path)/reeve-node-XXXXXX".utf8CString)
    guard mkdtemp(&template) != nil else { throw TestFailure("cannot make a temporary directory") }
    let directory = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
    let executable = try ProcessInfo.processInfo.environment["REEVE_SPAWN"] ?? builtProgram("reeve-spawn")
    let node = TestNode(directory: directory, executable: executable)
    var failure: (any Error)?
    do { try await body(node) } catch { failure = error }
    if FileManager.default.fileExists(atPath: "\(directory)/spawn.sock") {
      let (supervisor, _) = try node.connect(Events())
      supervisor.shutdown(graceMax: .zero)
      // The task of a skipped test is cancelled, and can't wait.
      try await Task {
        try await waitUntil("the supervisor is gone") {
          !FileManager.default.fileExists(atPath: "\(directory)/spawn.sock")
        }
      }.value
    }
    removeControlGroups(below: directory)
    try FileManager.default.removeItem(atPath: directory)
    if let failure { throw failure }
  }

  /// Runs a test with a supervisor if the node's control groups support it. Otherwise skips the test.
  static func runWithLimits(
    _ needed: HostControls = .memory,
    _ body: (TestNode, Supervisor, Events) async throws -> Void
  ) async throws {
    try await run { node in
      try node.makeSlots()
      let events = Events()
      let (supervisor, state) = try node.connect(events)
      guard state.controls.isSuperset(of: needed) else {
        try Test.cancel("this user can't create control groups")
      }
      try await body(node, supervisor, events)
    }
  }

  func connect(_ events: Events) throws -> (Supervisor, SupervisorState) {
    try Supervisor.connect(directory: directory, executable: executable) { events.add($0) }
  }

  /// Opens the archive. Its clock stands still.
  func archive() throws -> AttemptArchive { try AttemptArchive(directory: directory) { .ms(0) } }

  /// Opens the slots when no attempt runs. `nil`: with a new archive.
  func pool(_ archive: AttemptArchive? = nil) throws -> SlotPool {
    try SlotPool(directory: directory, archive: archive ?? self.archive(), inUse: [])
  }

  func text(_ path: String) -> String {
    FileManager.default.contents(atPath: "\(directory)/\(path)").map { String(decoding: $0, as: UTF8.self) }
      ?? ""
  }

  /// Writes files of a made-up system, with the directories for them.
  func write(_ files: [String: String]) throws {
    for (path, text) in files {
      let file = URL(filePath: "\(directory)/\(path)")
      try FileManager.default.createDirectory(
        at: file.deletingLastPathComponent(),
        withIntermediateDirectories: true
      )
      try Data(text.utf8).write(to: file)
    }
  }

  var supervisorPID: Int32? { Int32(text("spawn.pid").split(separator: "\n").first ?? "") }

  /// The supervisor's parent, which starts another one if the supervisor is killed.
  var guardPID: Int32? { supervisorPID.flatMap { parent(of: $0) } }

  /// Kills both, so that no process supervises the tasks any more.
  func killGuardAndSupervisor() throws {
    let pids = (try #require(guardPID), try #require(supervisorPID))
    kill(pids.0, SIGKILL)
    kill(pids.1, SIGKILL)
  }

  func shell(_ attempt: UInt64, _ script: String, slot: Int? = nil, tag: [UInt8] = []) -> SpawnRequest {
    SpawnRequest(
      attempt: attempt,
      slot: "slots/\(slot ?? Int(attempt))",
      arguments: ["bash", "-c", script],
      environment: ["PATH=/usr/local/bin:/usr/bin:/bin", "GREETING=hello"],
      tag: tag
    )
  }

  func makeSlots() throws {
    try FileManager.default.createDirectory(atPath: "\(directory)/slots", withIntermediateDirectories: true)
  }
}

struct TestFailure: Error, CustomStringConvertible {
  let description: String
  init(_ description: String) { self.description = description }
}

func waitUntil(_ what: String, _ condition: () -> Bool) async throws {
  let deadline = ContinuousClock.now + .seconds(60)
  while !condition() {
    guard ContinuousClock.now < deadline else { throw TestFailure("waited in vain until \(what)") }
    try await Task.sleep(for: .milliseconds(2))
  }
}

/// Whether the process exists, even as a zombie.
func isAlive(_ pid: Int32) -> Bool { kill(pid, 0) == 0 }

/// The fields after the name in `/proc/PID/stat`: state, parent and so on.
private func fields(of pid: Int32) -> [Substring] {
  let text = FileManager.default.contents(atPath: "/proc/\(pid)/stat").map {
    String(decoding: $0, as: UTF8.self)
  }
  return text?.split(separator: ")").last?.split(separator: " ") ?? []
}

func parent(of pid: Int32) -> Int32? { fields(of: pid).dropFirst().first.flatMap { Int32($0) } }

/// Whether the process runs. A zombie doesn't.
func isRunning(_ pid: Int32) -> Bool { fields(of: pid).first.map { $0 != "Z" } ?? false }

/// All events of one connection to a supervisor.
final class Events: Sendable {
  private let list = Mutex<[SupervisorEvent]>([])

  func add(_ events: [SupervisorEvent]) { list.withLock { $0 += events } }

  var all: [SupervisorEvent] { list.withLock { $0 } }

  var ends: [ProcessEnd] {
    all.compactMap { event in
      if case .ended(let end) = event { end } else { nil }
    }
  }

  var failures: [ProcessFailure] {
    all.compactMap { event in
      if case .failed(let failure) = event { failure } else { nil }
    }
  }

  func end(of attempt: UInt64) async throws -> ProcessEnd {
    try await waitUntil("attempt \(attempt) has ended") { ends.contains { $0.attempt == attempt } }
    return try #require(ends.first { $0.attempt == attempt })
  }

  func failure(of attempt: UInt64) async throws -> ProcessFailure {
    try await waitUntil("attempt \(attempt) has failed") { failures.contains { $0.attempt == attempt } }
    return try #require(failures.first { $0.attempt == attempt })
  }

  /// Requests measurements until the usage of one task meets the condition.
  func measure(_ supervisor: Supervisor, until claim: String, _ isMet: (ProcessUse) -> Bool) async throws {
    try await waitUntil(claim) {
      supervisor.measure()
      return all.contains { event in
        guard case .measured(let uses) = event else { return false }
        return uses.contains(where: isMet)
      }
    }
  }

  func pid(of attempt: UInt64) async throws -> Int32 {
    var result: Int32 = 0
    try await waitUntil("attempt \(attempt) has started") {
      for case .started(attempt, let pid, _) in all { result = pid }
      return result != 0
    }
    return result
  }
}
