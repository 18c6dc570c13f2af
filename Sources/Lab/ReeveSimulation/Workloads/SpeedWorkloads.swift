package import ReeveCore
package import ReeveModel

extension VirtualCluster {
  /// Creates a cluster of nodes with 4 CPUs, in racks of the default size, whose tasks take about a second.
  package static func uniform(nodes: Int) throws(Refusal) -> VirtualCluster {
    let machines = try (NodeBlueprint(cpus: 4) * nodes).inRacks(max(1, nodes / Limits.defaultRackSize))
    let cluster = VirtualCluster(machines, linkDelay: .milliseconds(1))
    // Whole milliseconds let reports share a turn, as they do in a busy process.
    cluster.drawRunTimes(from: .recorded((500...1_500).map { .milliseconds($0) }))
    return cluster
  }

  package func startTiming(by clock: @escaping () -> Duration) {
    loop.clock = clock
    loop.masterTime = .zero
  }

  /// Calls `body` after each timed turn of the master, with its time, its effects and the rounds so far.
  package func observeTimedTurns(_ body: @escaping (Duration, [MasterEffect], RoundCounts) -> Void) {
    loop.onMasterTurn = { [unowned loop] in body($0, $1, loop.master.roundCounts) }
  }

  /// The time of the master's turns since `startTiming`.
  package var masterTime: Duration { loop.masterTime }

  /// Runs a job, and measures the time of the master's core per task.
  /// - Throws: `CancellationError` if the caller's task is cancelled, or the refusal of `finish`.
  package func masterTimePerTask(of job: JobSpec, clock: @escaping () -> Duration) throws -> Duration {
    startTiming(by: clock)
    submit(job)
    repeat {
      try Task.checkCancellation()
      run(for: .milliseconds(100))
    } while loop.hasPlannedEnds
    try finish()
    return masterTime / job.count
  }
}

extension JobSpec {
  /// Creates a job with one array per shape. Tasks need about 1 CPU and 1 GiB on average for any `shapes`.
  package init(id: JobID, tasks: Int, shapes: Int) {
    self.init(id: id, name: "shapes")
    for i in 0..<min(shapes, tasks) {
      // The multipliers are primes, so that sizes are in no order, and CPUs don't predict memory.
      let cpuMillis = 500 + Int64(500 + i * 617) % 1_000
      let memoryMiB = 512 + Int64(512 + i * 271) % 1_024
      let resources = Resources(cpuMillis: cpuMillis, memory: memoryMiB << 20)
      let count = tasks / shapes + (i < tasks % shapes ? 1 : 0)
      appendArray(count, of: TaskTemplate(command: ["/bin/true"], resources: resources))
    }
  }
}
