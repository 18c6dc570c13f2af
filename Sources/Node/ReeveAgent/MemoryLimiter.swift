import Foundation
import Logging
import ReeveModel
import ReeveNode
import ReeveRuntime

/// Limits the memory of all tasks together to the node's offer. Without control groups, it measures and kills tasks.
///
/// If the offer is lower than that of the previous agent, it applies only after the end of that agent's tasks.
/// Otherwise they would be killed although they keep to their requests.
struct MemoryLimiter: Sendable {
  /// The attempts of the processes that `reeve exec` has started.
  let guests = LockedDictionary<Int32, AttemptID>()
  private let offeredBytes: Int64
  /// The limit in bytes while `inheritedAttempts` run.
  private let transitionalLimitBytes: Int64
  private let inheritedAttempts: [AttemptID]
  private let isByKernel: Bool
  private let directory: String
  private let supervisor: Supervisor
  private let runningAttempts: LockedDictionary<AttemptID, AttemptMetadata>
  private let log: Logger

  /// The time between two measurements. After a long one, the pause is longer, so that all of them take at
  /// most a twentieth of a CPU.
  private static let measurementInterval = Duration.milliseconds(500)
  private static let pausePart = 20
  /// The file in the node's directory with the limit that applies, in bytes.
  private static let limitFileName = "memory-limit"

  /// Applies the first limit. `nil`: the node limits nothing.
  init?(
    _ options: AgentOptions,
    byKernel isByKernel: Bool,
    _ supervisor: Supervisor,
    _ running: LockedDictionary<AttemptID, AttemptMetadata>,
    log: Logger
  ) {
    let record = "\(options.data)/\(Self.limitFileName)"
    guard options.limits != .none else {
      unlink(record)
      return nil
    }
    offeredBytes = options.membership.resources.memory
    directory = options.data
    inheritedAttempts = running.all.map(\.key)
    self.isByKernel = isByKernel
    self.supervisor = supervisor
    self.runningAttempts = running
    self.log = log
    let previous = (try? String(contentsOfFile: record, encoding: .utf8)).flatMap { Int64($0) }
    transitionalLimitBytes =
      inheritedAttempts.isEmpty ? offeredBytes : max(offeredBytes, previous ?? Self.unlimitedBytes)
    apply(transitionalLimitBytes)
    guard transitionalLimitBytes > offeredBytes else { return }
    log.notice(
      "lower memory limit waits for running tasks",
      metadata: ["tasks": "\(inheritedAttempts.count)"]
    )
  }

  /// More bytes than any machine has.
  private static let unlimitedBytes: Int64 = 1 << 60

  /// Lowers the limit when it is due, and measures the tasks until cancelled.
  func runUntilCancelled() async {
    var limit = transitionalLimitBytes
    while !Task.isCancelled, !isByKernel || limit > offeredBytes {
      if limit > offeredBytes, inheritedAttempts.allSatisfy({ runningAttempts[$0] == nil }) {
        limit = offeredBytes
        apply(limit)
      }
      let start = ContinuousClock.now
      let kills = isByKernel ? [] : MemoryWatch(offered: limit).excess(of: tasks)
      if !kills.isEmpty { supervisor.kill(kills) }
      let pause = max(Self.measurementInterval, (ContinuousClock.now - start) * Self.pausePart)
      try? await Task.sleep(for: pause)
    }
  }

  private func apply(_ limit: Int64) {
    // The record needn't be durable, because no task outlives a boot. If it is lost, no limit is assumed.
    let record = "\(directory)/\(Self.limitFileName)"
    try? "\(limit)".write(toFile: record, atomically: false, encoding: .utf8)
    chmod(record, 0o600)
    guard isByKernel else { return }
    do { try NodeMemoryLimit.set(limit, in: directory) } catch {
      log.warning("node memory limit not enforced", metadata: ["reason": "\(error)"])
    }
  }

  private var tasks: [WatchedTask] {
    runningAttempts.all.compactMap { attempt, metadata in
      guard let pid = metadata.pid else { return nil }
      let limit = metadata.hasMemoryLimit ? metadata.resources.memory : nil
      var task = WatchedTask(attempt: attempt.rawValue, pid: pid, limit: limit)
      task.guests = guests.all.filter { $0.value == attempt }.map(\.key)
      return task
    }
  }
}
