import Logging
import ReeveModel
import ReeveNode
import ReeveRuntime

/// Kills tasks for lack of memory, on nodes where no control groups can be made.
struct MemoryLimiter: Sendable {
  private let watch: MemoryWatch
  private let supervisor: Supervisor
  private let running: LockedDictionary<AttemptID, AttemptMetadata>

  /// The time between two measurements. After a long one, the pause is longer, so that all of them take at
  /// most a twentieth of a CPU.
  private static let interval = Duration.milliseconds(500)
  private static let pausePart = 20

  init(offered: Int64, _ supervisor: Supervisor, _ running: LockedDictionary<AttemptID, AttemptMetadata>) {
    watch = MemoryWatch(offered: offered)
    self.supervisor = supervisor
    self.running = running
  }

  /// Measures the tasks until cancelled.
  func keep() async {
    while !Task.isCancelled {
      let start = ContinuousClock.now
      let kills = watch.excess(of: tasks)
      if !kills.isEmpty { supervisor.kill(kills) }
      let pause = max(Self.interval, (ContinuousClock.now - start) * Self.pausePart)
      do { try await Task.sleep(for: pause) } catch { return }
    }
  }

  private var tasks: [WatchedTask] {
    running.all.compactMap { attempt, metadata in
      guard let pid = metadata.pid else { return nil }
      let limit = metadata.hasMemoryLimit ? metadata.resources.memory : nil
      return WatchedTask(attempt: attempt.rawValue, pid: pid, limit: limit)
    }
  }
}

extension AgentOptions {
  /// Limits the memory of all tasks together to what the node offers, if the kernel supports it.
  func limitMemory(_ supervision: SupervisorWatch, log: Logger) {
    guard limits != .none, supervision.limitsMemory else { return }
    do { try NodeMemoryLimit.set(membership.resources.memory, in: data) } catch {
      log.warning("node memory limit not enforced", metadata: ["reason": "\(error)"])
    }
  }
}
