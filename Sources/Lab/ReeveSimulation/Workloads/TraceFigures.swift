package import ReeveJobFile
package import ReeveModel

/// The figures of a schedule. Times are in seconds.
package struct TraceFigures: Equatable, Sendable {
  package var meanWait = 0.0
  package var medianWait = 0.0
  package var p95Wait = 0.0
  package var maxWait = 0.0
  /// The mean of the bounded slowdown: wait and run time divided by the run time, which counts as at least 10
  /// s.
  ///
  /// See Feitelson et al., "Theory and Practice in Parallel Job Scheduling" (1997).
  package var meanBoundedSlowdown = 0.0
  /// The time from the first submission to the last end.
  package var makespan = 0.0
  /// The share of the cores that was in use during the makespan.
  package var utilization = 0.0

  private static let shortest = 10.0

  /// - Parameters:
  ///   - trace: a log with at least one job.
  ///   - starts: the start of each job.
  ///   - cores: the number of cores of the machine.
  package init(of trace: JobTrace, starts: [TimeSpan], cores: Int) {
    let jobs = trace.jobs
    guard !jobs.isEmpty else { return }
    let waitTimes = jobs.indices.map { starts[$0].seconds - jobs[$0].submit.seconds }
    let slowdowns = jobs.indices.map { i in
      max(1, (waitTimes[i] + jobs[i].run.seconds) / max(jobs[i].run.seconds, Self.shortest))
    }
    let sorted = waitTimes.sorted()
    let count = Double(jobs.count)
    meanWait = waitTimes.reduce(0, +) / count
    medianWait = sorted[(jobs.count - 1) / 2]
    p95Wait = sorted[min(jobs.count - 1, Int(0.95 * count))]
    maxWait = sorted[jobs.count - 1]
    meanBoundedSlowdown = slowdowns.reduce(0, +) / count
    let last = jobs.indices.map { starts[$0].seconds + jobs[$0].run.seconds }.max() ?? 0
    makespan = last - trace.firstSubmit
    utilization = trace.work / (Double(cores) * makespan)
  }
}

// Figures that don't depend on the schedule.
extension JobTrace {
  package var firstSubmit: Double { jobs.map(\.submit.seconds).min() ?? 0 }
  /// The CPU time of all jobs, in core-seconds.
  package var work: Double { jobs.reduce(0) { $0 + $1.run.seconds * Double($1.cores) } }

  /// A lower bound for the makespan of every schedule.
  ///
  /// The work that is submitted from some time on can only be done after that time. Jobs that are wider than
  /// half of the machine never run at the same time.
  package func lowerBound(cores: Int) -> Double {
    var earliestPossibleEnd = jobs.map { $0.submit.seconds + $0.run.seconds }.max() ?? 0
    var work = 0.0
    var wide = 0.0
    let jobsNewestFirst = jobs.sorted { $0.submit > $1.submit }
    for (i, job) in jobsNewestFirst.enumerated() {
      work += job.run.seconds * Double(job.cores)
      if 2 * job.cores > cores { wide += job.run.seconds }
      guard i + 1 == jobsNewestFirst.count || jobsNewestFirst[i + 1].submit < job.submit else { continue }
      earliestPossibleEnd = max(earliestPossibleEnd, job.submit.seconds + max(work / Double(cores), wide))
    }
    return earliestPossibleEnd - firstSubmit
  }
}
