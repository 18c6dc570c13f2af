import ReeveCore
package import ReeveModel

/// Compares forecasts with the starts that the nodes of a `VirtualCluster` see later.
package struct ForecastAccuracy: Sendable {
  /// Waits in seconds from the forecast on. Infinite: the forecast had no time.
  package private(set) var waits: [(real: Double, likely: Double, late: Double)] = []

  private static let toleranceSeconds = 1.0
  /// Each forecast simulates the whole queue, so long logs are sampled.
  private static let samplesMax = 1_000

  /// Makes one forecast with exact run times after the warm-up of a cell. Frameworks then add no more tasks.
  package init(of cell: ShareCell, seed: UInt64 = 1) throws(Refusal) {
    let cluster = try cell.start(seed: seed)
    cluster.run(until: .microseconds(cell.period.lowerBound.microseconds - 1_000_000))
    cluster.withdrawDemands()
    cluster.run(until: cell.period.lowerBound)
    var snapshot = cluster.snapshot
    let earlier = cluster.attempts.count
    cluster.run(until: cell.period.upperBound)
    for attempt in cluster.attempts where attempt.spawn.runsCommand {
      snapshot.knownRunTimes[attempt.spawn.task] = attempt.runTime
    }
    let forecaster = Forecaster(snapshot, basis: .likely, horizon: cell.period.upperBound)
    while forecaster.step() {}
    let forecast = forecaster.result()
    for attempt in cluster.attempts[earlier...] where attempt.spawn.runsCommand {
      let wait = Self.wait(of: attempt.spawn.task, in: forecast)
      waits.append((attempt.start.seconds - cell.period.lowerBound.seconds, wait, wait))
    }
  }

  /// Runs a cluster with jobs of one task to its end, and asks for forecasts at their sorted times of submission.
  init(of cluster: VirtualCluster, submissions: [TimeSpan]) throws(Refusal) {
    let samples = Array(
      stride(from: 0, to: submissions.count, by: (submissions.count - 1) / Self.samplesMax + 1)
    )
    let tasks = samples.map { TaskNumber(UInt64($0) + 1) }
    for (index, task) in zip(samples, tasks) {
      cluster.run(until: submissions[index])
      let times = [Forecaster.Basis.likely, .limits].map { basis in
        let forecaster = Forecaster(cluster.snapshot, basis: basis)
        while !forecaster.hasStarted(task), forecaster.step() {}
        return Self.wait(of: task, in: forecaster.result())
      }
      waits.append((0, times[0], max(times[0], times[1])))
    }
    try cluster.finish()
    let starts = Dictionary(cluster.attempts.map { ($0.spawn.task, $0.start.seconds) }) { first, _ in first }
    for i in waits.indices { waits[i].real = starts[tasks[i], default: 0] - submissions[samples[i]].seconds }
  }

  /// The number of starts at the likely time.
  package var exactCount: Int { waits.count { abs($0.real - $0.likely) <= Self.toleranceSeconds } }

  /// A start at once is easy to predict, so most figures count only the other jobs. A missing bound is missed.
  var figures: [(name: String, value: Double)] {
    let waited = waits.filter { $0.real > Self.toleranceSeconds }
    let shares = [waits, waited].map { group -> Double in
      let missed = group.count { $0.late.isInfinite || $0.real > $0.late + Self.toleranceSeconds }
      return 1 - Double(missed) / Double(max(1, group.count))
    }
    func median(_ values: [Double]) -> Double { values.isEmpty ? 0 : values.sorted()[values.count / 2] }
    return [
      ("forecasts", Double(waits.count)), ("by_late_bound", shares[0]), ("waited", Double(waited.count)),
      ("waited_by_late_bound", shares[1]), ("waited_median_s", median(waited.map { $0.real })),
      (
        "likely_median_error_s",
        median(waited.map { min(abs($0.real - $0.likely), Limits.timeLimit.seconds) })
      ),
    ]
  }

  private static func wait(of task: TaskNumber, in forecast: Forecast) -> Double {
    guard let span = forecast[task] else { return 0 }
    guard case .at(let time) = span.start else { return .infinity }
    return Double(time.microseconds - forecast.made.microseconds) / 1e6
  }
}
