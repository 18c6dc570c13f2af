/// Usage of a running attempt in the last minute: one sample every two seconds, oldest first.
package struct LiveUse: Hashable, Sendable {
  /// Thousandths of a core, averaged since the previous sample.
  package var cpuMillis: [Int64]
  /// Bytes.
  package var memory: [Int64]
  /// Current number of processes.
  package var processes: Int
  /// `nil`: the task saves no checkpoints.
  package var checkpoint: CheckpointStatus?
  /// Progress reported by the task. `nil`: none.
  package var progress: TaskProgress?

  package init(cpuMillis: [Int64] = [], memory: [Int64] = [], processes: Int = 0) {
    self.cpuMillis = cpuMillis
    self.memory = memory
    self.processes = processes
  }
}

/// Total and recent usage of a running attempt.
package struct AttemptUse: Hashable, Sendable {
  package var attempt: AttemptID
  package var total: TaskEnd.Usage
  package var live: LiveUse
  /// Current resources of the attempt, which may have changed since its start. `nil`: unknown.
  package var resources: Resources?
  /// `nil`: the attempt has no driver.
  package var image: ImageUse?
  /// `nil`: no GPUs were measured.
  package var gpuUse: GPUUse?

  package init(attempt: AttemptID, total: TaskEnd.Usage, live: LiveUse) {
    self.attempt = attempt
    self.total = total
    self.live = live
  }
}
