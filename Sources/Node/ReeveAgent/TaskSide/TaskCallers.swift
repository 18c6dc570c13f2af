import CoreFoundation
import Glibc
import ReeveModel
import ReeveNode
import ReeveRuntime
import Synchronization

/// The process at the other end of a connection.
struct TaskCaller: Sendable {
  fileprivate let origin: ProcessOrigin
  /// `.none`: the process is no task, or the supervisor hasn't reported its start yet.
  fileprivate let attempt: AttemptID
  /// The user of a process without an attempt. Otherwise any user could use up the connections of new tasks.
  fileprivate let user: UInt32?

  fileprivate var account: String { user.map { "user \($0)" } ?? "\(attempt)" }
}

/// Identifies the tasks that connect to the node's socket, and limits their connections.
final class TaskCallers: Sendable {
  private let runningAttempts: LockedDictionary<AttemptID, AttemptMetadata>
  private let connections = Mutex<[String: Int]>([:])

  /// Connections per task. Each process of a parallel program may wait for a warning.
  private static let taskMax = 128
  /// Connections of all tasks. Many systems allow a process only 1,024 descriptors.
  private static let nodeMax = 512
  /// Connections that each task gets beyond `nodeMax`, so that a few tasks can't lock the others out.
  private static let guaranteedConnections = 2

  init(_ running: LockedDictionary<AttemptID, AttemptMetadata>) { self.runningAttempts = running }

  /// Counts a new connection of a process. Call `release` when it is closed.
  /// - Returns: `nil` if there are too many connections.
  func admit(_ pid: Int32) -> TaskCaller? {
    let origin = ProcessOrigin(of: pid)
    let attempt = origin.task(among: runningAttempts.all.compactMapValues(\.pid)) ?? AttemptID.none
    let caller = TaskCaller(
      origin: origin,
      attempt: attempt,
      user: attempt == .none ? Self.user(of: pid) : nil
    )
    return connections.withLock { counts in
      let limit = counts.values.reduce(0, +) < Self.nodeMax ? Self.taskMax : Self.guaranteedConnections
      guard counts[caller.account, default: 0] < limit else { return nil }
      counts[caller.account, default: 0] += 1
      return caller
    }
  }

  func release(_ caller: TaskCaller) { connections.withLock { $0.decrement(caller.account) } }

  /// The user of a process. `nil`: the process has ended.
  static func user(of pid: Int32) -> UInt32? {
    var fileStatus = stat()
    return stat("/proc/\(pid)", &fileStatus) == 0 ? fileStatus.st_uid : nil
  }

  /// Checks that the caller is a process of the attempt that it names.
  /// - Throws: `notFound` if the attempt doesn't run here, `denied` if the caller doesn't belong to it.
  func verify(_ caller: TaskCaller, names name: String) async throws(Refusal) -> (AttemptID, AttemptMetadata)
  {
    guard let attempt = AttemptID(text: name), let metadata = await waitForStart(attempt),
      let pid = metadata.pid
    else {
      throw Refusal(
        .notFound,
        field: "attempt",
        "attempt \(name.quoted) isn't running on this node",
        hint: "use the value of REEVE_ATTEMPT"
      )
    }
    // Without a control group of the attempt, only the user links a container of an engine to it.
    let isInContainer = caller.user != nil && caller.user == metadata.engineUser
    guard caller.attempt == attempt || isInContainer || caller.origin.task(among: [attempt: pid]) != nil
    else {
      throw Refusal(
        .denied,
        field: "attempt",
        "this process doesn't belong to attempt \(attempt)",
        hint: "send the request from the task's command, or from one of its child processes"
      )
    }
    return (attempt, metadata)
  }

  /// Finds the attempt of a caller. `nil`: the process belongs to none.
  func task(of caller: TaskCaller) async -> (AttemptID, AttemptMetadata)? {
    if let metadata = runningAttempts[caller.attempt] { return (caller.attempt, metadata) }
    for attempt in runningAttempts.all.keys {
      guard let metadata = await waitForStart(attempt), let pid = metadata.pid else { continue }
      if caller.origin.task(among: [attempt: pid]) != nil { return (attempt, metadata) }
    }
    return nil
  }

  /// Waits for the report of an attempt's start, because its first request can arrive earlier.
  private func waitForStart(_ attempt: AttemptID) async -> AttemptMetadata? {
    while let metadata = runningAttempts[attempt], !Task.isCancelled {
      if metadata.pid != nil { return metadata }
      try? await Task.sleep(for: .milliseconds(5))
    }
    return nil
  }
}
