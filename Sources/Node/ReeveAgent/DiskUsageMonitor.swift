import ReeveCore
import ReeveNode
import ReeveModel

/// Measures the disk usage of tasks that have a disk limit.
struct DiskUsageMonitor: Sendable {
  let processes: ProcessExecutor
  let sandboxes: Sandboxes
  let post: @Sendable (AgentEvent) -> Void

  private static let interval = Duration.seconds(1)
  /// The pause after a measurement, as a multiple of its duration. Measuring therefore takes at most a
  /// twentieth of a CPU.
  private static let rest = 20

  /// Measures until cancelled.
  @concurrent func keep() async {
    await withTaskExecutorPreference(FileThreads.shared) { await watch() }
  }

  @concurrent private func watch() async {
    let clock = ContinuousClock()
    while !Task.isCancelled {
      let took = clock.measure {
        for (attempt, name) in processes.withDisk {
          let bytes = SandboxUse.bytes(in: sandboxes.directory(of: attempt, name: name))
          post(.filled(attempt, bytes + processes.drivers.scratchBytes(of: attempt)))
        }
      }
      do { try await Task.sleep(for: max(Self.interval, took * Self.rest)) } catch { return }
    }
  }
}
