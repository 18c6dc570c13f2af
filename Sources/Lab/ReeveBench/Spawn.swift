import ReeveModel

/// Compares many short processes in a cluster with the same number of bare process starts.
struct SpawnScenario: Scenario {
  let name = "spawn"
  let summary = "Processes/s for 20,000 x /bin/true, with and without cgroups"
  private static let tasks = 20_000

  @concurrent func run(_ setting: BenchSetting, report: @Sendable (Figure) -> Void) async throws {
    let floors = Floors()
    try floors.measure()
    var unlimitedSetting = setting
    unlimitedSetting.limits = "none"
    let unlimitedRates = try await rates(unlimitedSetting, called: "spawn.unlimited", floors, report)
    let limitedRates = try await rates(setting, called: "spawn", floors, report)
    report(Figure("spawn.of_unlimited", limitedRates.median / unlimitedRates.median, "ratio"))
  }

  /// Measures the tasks per second of a new cluster.
  private func rates(
    _ setting: BenchSetting,
    called name: String,
    _ floors: Floors,
    _ report: @Sendable (Figure) -> Void
  ) async throws -> Samples {
    try await BenchCluster.with(setting) { cluster in
      _ = try await cluster.run(.trues(500))
      let accounts = ProcessCosts(cluster)
      var rates: [Double] = []
      for _ in 0..<setting.repeats {
        let time = try await accounts.during { try await cluster.run(.trues(Self.tasks)) }
        try floors.measure()
        rates.append(Double(Self.tasks) / time.seconds)
      }
      let samples = Samples(rates)
      reportFigures(name, samples, floors, report)
      accounts.reportFigures(name, tasks: Self.tasks * setting.repeats, report)
      return samples
    }
  }

  private func reportFigures(
    _ name: String,
    _ rates: Samples,
    _ floors: Floors,
    _ report: @Sendable (Figure) -> Void
  ) {
    let session = floors.best(.session)
    let directory = floors.best(.directory)
    report(Figure("\(name).tasks_per_second", rates.median, "tasks/s"))
    report(Figure("\(name).tasks_per_second_max", rates.maximum, "tasks/s"))
    report(Figure("\(name).floor", session, "tasks/s"))
    report(Figure("\(name).directory_floor", directory, "tasks/s"))
    report(Figure("\(name).of_floor", rates.median / session, "ratio"))
    report(Figure("\(name).of_floor_min", rates.minimum / session, "ratio"))
    report(Figure("\(name).of_directory_floor", rates.median / directory, "ratio"))
    report(Figure("\(name).of_directory_floor_min", rates.minimum / directory, "ratio"))
  }
}
