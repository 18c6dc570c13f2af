import Foundation
import Glibc
import ReeveModel
import Synchronization

/// The agent's connection to `reeve-spawn`, the parent process of all tasks, which outlives the agent.
///
/// Calls never wait for the supervisor. Its events arrive in batches on a separate thread.
package final class Supervisor: Sendable {
  /// The time that a supervisor has to start and to answer.
  package static let timeout = Duration.seconds(5)
  /// The longest grace period at a shutdown, so that no user can block a reboot. systemd gives services as long.
  package static let shutdownGraceMax = Duration.seconds(90)
  /// Number of retries if the socket exists but has no listener, 5 ms apart.
  private static let guardTries = 10

  private let connection: SupervisorConnection

  private init(_ connection: SupervisorConnection) { self.connection = connection }

  /// Closes the connection. The supervisor and its tasks continue.
  deinit { connection.close() }

  /// Connects to the supervisor of a node, and starts one if there is none.
  ///
  /// A supervisor of an older version is replaced if it has no running tasks. It has written their results to
  /// the disk.
  ///
  /// - Parameters:
  ///   - directory: the node's directory, which must exist.
  ///   - executable: the path of `reeve-spawn`.
  ///   - isOwned: whether a new supervisor stops its tasks and exits when this process is gone.
  ///   - needsDevices: whether a new supervisor filters devices even if that slows all tasks.
  ///   - onScopeProblem: gets the reason if a new supervisor has no `TaskScope`, although systemd runs.
  ///   - onEvents: receives events in order, always on the same thread. Each call has all events of one read.
  /// - Returns: the connection and the supervisor's state at that moment. Events report all later changes.
  /// - Throws: if no supervisor can be started, or none answers in time.
  package static func connect(
    directory: String,
    executable: String,
    isOwned: Bool = false,
    needsDevices: Bool = false,
    onScopeProblem: (String) -> Void = { _ in },
    onEvents: @escaping @Sendable ([SupervisorEvent]) -> Void
  ) throws -> (Supervisor, SupervisorState) {
    var deadline = ContinuousClock.now + timeout
    var tries = 0
    var hasReplaced = false
    while true {
      if let file = try SupervisorSocket.open(in: directory) {
        // An exiting supervisor accepts connections without answering. The next try then finds none.
        if let (connection, state) = try SupervisorConnection.greet(file, until: deadline, onEvents: onEvents)
        {
          let supervisor = Supervisor(connection)
          if hasReplaced || !state.running.isEmpty || !state.isOutdated {
            connection.startReading()
            return (supervisor, state)
          }
          hasReplaced = true
          supervisor.shutdown(graceMax: .zero)
        }
      } else if tries < guardTries, access("\(directory)/spawn.sock", F_OK) == 0 {
        // The supervisor was killed. If its guard is alive, it starts another one.
        tries += 1
      } else {
        try SupervisorSocket.start(
          executable,
          directory: directory,
          isOwned: isOwned,
          needsDevices: needsDevices,
          until: &deadline,
          onScopeProblem: onScopeProblem
        )
      }
      guard ContinuousClock.now < deadline else { throw SupervisorError.noAnswer(directory: directory) }
      usleep(5_000)
    }
  }

  /// The state of a node's supervisor. `nil`: there is none.
  ///
  /// An agent would lose its connection, so that it must have ended before.
  package static func state(in directory: String) throws -> SupervisorState? {
    guard let file = try SupervisorSocket.open(in: directory) else { return nil }
    return try SupervisorConnection.greet(file, until: .now + timeout) { _ in }?.1
  }

  /// Stops the supervisor of a node and all its tasks.
  ///
  /// - Parameter directory: the node's directory.
  /// - Returns: the number of tasks that were running. `nil`: there is no supervisor.
  /// - Throws: if the supervisor doesn't exit in time.
  package static func end(in directory: String) throws -> Int? {
    guard let file = try SupervisorSocket.open(in: directory) else { return nil }
    let isGone = Mutex(false)
    let greeting = try SupervisorConnection.greet(file, until: .now + timeout) { events in
      for case .disconnected in events { isGone.withLock { $0 = true } }
    }
    guard let (connection, state) = greeting else { return nil }
    connection.startReading()
    let supervisor = Supervisor(connection)
    supervisor.shutdown(graceMax: shutdownGraceMax)
    let deadline = ContinuousClock.now + shutdownGraceMax + timeout
    return try withExtendedLifetime(supervisor) {
      while !isGone.withLock({ $0 }) {
        guard ContinuousClock.now < deadline else { throw SupervisorError.noAnswer(directory: directory) }
        usleep(5_000)
      }
      return state.running.count
    }
  }

  package func spawn(_ requests: [SpawnRequest]) {
    var writer = SupervisorFrameWriter()
    for request in requests {
      writer.frame(.spawn) { frame in
        frame.put(request.attempt)
        frame.put(request.slot)
        frame.put(request.directory)
        frame.put(request.arguments)
        frame.put(request.environment)
        frame.put(request.tag)
        frame.put(request.allLimits)
        frame.put(request.outputFiles.stdout ?? "")
        frame.put(request.outputFiles.stderr ?? "")
        frame.put(UInt8(request.outputFiles.appends ? 1 : 0))
      }
    }
    connection.send(writer.bytes)
  }

  package func kill(_ commands: [SupervisorKill]) {
    var writer = SupervisorFrameWriter()
    for killCommand in commands {
      writer.frame(.kill) { frame in
        frame.put(killCommand.attempt)
        frame.put(killCommand.reason)
        frame.put(killCommand.grace.wholeMilliseconds)
      }
    }
    connection.send(writer.bytes)
  }

  /// Signals an attempt, if it is running. `target`: a `TaskSignal.Target`, or 0 for a warning.
  package func signal(_ attempt: UInt64, _ number: UInt8, target: UInt8 = 0) {
    var writer = SupervisorFrameWriter()
    writer.frame(.signal) { frame in
      frame.put(attempt)
      frame.put(number)
      frame.put(target)
    }
    connection.send(writer.bytes)
  }

  /// Changes an attempt's tag and those of its limits that aren't 0.
  package func change(
    _ attempt: UInt64,
    _ limits: ProcessLimits,
    timeLimit: (after: Duration, reason: UInt8)? = nil,
    tag: [UInt8]
  ) {
    var writer = SupervisorFrameWriter()
    writer.frame(.change) { frame in
      frame.put(attempt)
      frame.put(tag)
      frame.put(limits.keyed + keyed(timeLimit: timeLimit))
    }
    connection.send(writer.bytes)
  }

  /// Calls `body` with the directories of a new control group, and removes it with its processes afterwards.
  ///
  /// The list is empty if the node has no control groups, or if the supervisor has exited. Never call this on
  /// the thread that receives the events.
  package func withGroup<Value>(
    of account: Account?,
    _ limits: ProcessLimits,
    _ body: ([String]) throws -> Value
  ) rethrows -> Value {
    let (ticket, directories) = connection.loans.borrow { ticket in
      var writer = SupervisorFrameWriter()
      writer.frame(.borrow) { frame in
        frame.put(ticket)
        frame.put(limits.keyed + [(.user, UInt64(account?.user ?? 0))])
      }
      connection.send(writer.bytes)
    }
    defer {
      var writer = SupervisorFrameWriter()
      writer.frame(.return) { $0.put(ticket) }
      connection.send(writer.bytes)
    }
    return try body(directories)
  }

  /// Ends the standard input of an attempt, which was a pipe.
  package func endInput(_ attempt: UInt64) {
    var writer = SupervisorFrameWriter()
    writer.frame(.endInput) { $0.put(attempt) }
    connection.send(writer.bytes)
  }

  /// Starts a program with the rights of a running attempt. The supervisor answers on a socket in the node's directory.
  package func enter(_ attempt: UInt64, _ arguments: [String], socket name: String) {
    var writer = SupervisorFrameWriter()
    writer.frame(.enter) { frame in
      frame.put(attempt)
      frame.put(name)
      frame.put(arguments)
    }
    connection.send(writer.bytes)
  }

  /// Requests the resource usage of all running attempts. The answer is `measured`.
  package func measure() {
    var writer = SupervisorFrameWriter()
    writer.frame(.measure) { _ in }
    connection.send(writer.bytes)
  }

  /// Checks that the supervisor responds. The answer is `answered`.
  package func ping() {
    var writer = SupervisorFrameWriter()
    writer.frame(.ping) { _ in }
    connection.send(writer.bytes)
  }

  /// The supervisor's process.
  package var process: PeerProcess { connection.peer }

  /// Acknowledges ends and failures, so that the supervisor deletes its records of them.
  package func forget(_ attempts: [UInt64]) {
    var writer = SupervisorFrameWriter()
    for start in stride(from: 0, to: attempts.count, by: 65_536) {
      let part = attempts[start..<min(start + 65_536, attempts.count)]
      writer.frame(.forget) { frame in
        frame.put(UInt32(part.count))
        for attempt in part { frame.put(attempt) }
      }
    }
    connection.send(writer.bytes)
  }

  /// Stops all tasks and then the supervisor. Each task gets its own grace period, up to `graceMax`.
  package func shutdown(graceMax: Duration) {
    var writer = SupervisorFrameWriter()
    writer.frame(.shutdown) { $0.put(graceMax.wholeMilliseconds) }
    connection.send(writer.bytes)
  }

  /// Closes the connection. The last event is `disconnected`. The supervisor and its tasks continue.
  package func close() { connection.close() }
}

extension ProcessLimits {
  fileprivate var keyed: [(key: LimitKey, value: UInt64)] {
    let devices = deniedDevices.map { (key: LimitKey.deniedDevice, value: UInt64($0.rawValue)) }
    let others: [(key: LimitKey, value: UInt64)] =
      [
        (.memory, memory), (.cpu, cpuMillis), (.cpuLimit, cpuLimitMillis), (.processes, processes),
        (.userProcesses, userProcesses), (.output, output),
      ] + processors.map { (.pin, UInt64($0) + 1) }
    return others + devices
  }
}

extension ProcessRights {
  fileprivate var keyed: [(key: LimitKey, value: UInt64)] {
    // Group IDs are sent plus 1. Zeros are not sent, and 0 is a valid group.
    let groups = (account?.groups ?? []).map { (key: LimitKey.group, value: UInt64($0) + 1) }
    let flags: [(key: LimitKey, value: UInt64)] = [
      (.ownTmp, hasOwnTmp ? 1 : 0), (.keepRights, isForFiles ? 1 : 0),
      (.ownSharedMemory, hasOwnSharedMemory ? 1 : 0),
    ]
    return [(.user, UInt64(account?.user ?? 0))] + flags + groups
  }
}

private func keyed(timeLimit: (after: Duration, reason: UInt8)?) -> [(key: LimitKey, value: UInt64)] {
  guard let timeLimit else { return [] }
  return [
    (.time, UInt64(max(0, timeLimit.after / .milliseconds(1)))), (.timeReason, UInt64(timeLimit.reason)),
  ]
}

extension SpawnRequest {
  fileprivate var allLimits: [(key: LimitKey, value: UInt64)] {
    let mask: UInt64 = umask.map { UInt64($0) + 1 } ?? 0
    return limits.keyed + keyed(timeLimit: timeLimit) + [
      (.grace, UInt64(grace.wholeMilliseconds)),
      (.input, UInt64(input.rawValue)), (.umask, mask),
    ] + rights.keyed
  }
}

extension SupervisorFrameWriter {
  /// Writes the limits that aren't 0.
  fileprivate mutating func put(_ limits: [(key: LimitKey, value: UInt64)]) {
    put(UInt32(limits.count { $0.value > 0 }))
    for limit in limits where limit.value > 0 {
      put(limit.key.rawValue)
      put(limit.value)
    }
  }
}

package enum SupervisorError: Error, CustomStringConvertible {
  case cannotConnect(directory: String, errno: Int32)
  case cannotStart(executable: String, reason: String)
  case noAnswer(directory: String)

  package var description: String {
    switch self {
    case .cannotConnect(let directory, let errno):
      "can't connect to \(directory)/spawn.sock: \(String(cString: strerror(errno)))"
    case .cannotStart(let executable, let reason): "can't start \(executable): \(reason)"
    case .noAnswer(let directory):
      "the supervisor of \(directory) doesn't answer; see \(directory)/spawn.log"
    }
  }
}

extension Duration {
  /// Whole milliseconds, rounded up and limited to 32 bits.
  fileprivate var wholeMilliseconds: UInt32 {
    let (seconds, attoseconds) = components
    guard seconds >= 0, attoseconds >= 0 else { return 0 }
    guard seconds < Int64(UInt32.max) / 1000 else { return .max }
    return UInt32(seconds * 1000 + (attoseconds + 999_999_999_999_999) / 1_000_000_000_000_000)
  }
}
