import ReeveCore
import ReeveModel
import ReeveRuntime

/// Measures the cores alone, in this process.
struct CoresScenario: Scenario {
  let name = "cores"
  let summary = "Decisions/s of the master and the rack scheduler, without I/O"

  @concurrent func run(_ setting: BenchSetting, report: @Sendable (Figure) -> Void) async throws {
    let racks = try (0..<setting.repeats).map { _ in
      try Task.checkCancellation()
      var load = RackLoad(nodes: 40)
      load.run(cycles: 200)
      return load
    }
    let placements = Samples(racks.map { Double($0.tasks) / $0.placing.time.seconds })
    report(Figure("cores.rack_placements_per_second", placements.median, "1/s"))
    let cycles = Samples(racks.map { Double($0.tasks) / ($0.placing.time + $0.ending.time).seconds })
    report(Figure("cores.rack_cycles_per_second", cycles.median, "1/s"))
    var rates: [Double] = []
    for _ in 0..<setting.repeats {
      try Task.checkCancellation()
      var load = MasterLoad()
      try load.run(jobs: 10)
      rates.append(Double(load.ended) / load.deciding.time.seconds)
    }
    report(Figure("cores.master_cycles_per_second", Samples(rates).median, "1/s"))
    report(Figure("cores.master_cycles_per_second_min", Samples(rates).minimum, "1/s"))
  }
}

/// Measures the CPU time of this thread while `body` runs.
struct Stopwatch: Sendable {
  private(set) var time = Duration.zero

  mutating func during<R>(_ body: () -> R) -> R {
    let start = BootClock.threadTime()
    defer { time += BootClock.threadTime() - start }
    return body()
  }
}

extension Now {
  /// The time `number` milliseconds after the start of a measurement.
  static func turn(_ number: Int64) -> Now {
    Now(
      boot: Instant(microseconds: number * 1_000),
      wall: WallTime(microseconds: 1_000_000_000 + number * 1_000)
    )
  }
}
