import ReeveCore
import ReeveModel

/// Compares packing rules with recorded tasks and nodes, and measures placements per second.
struct PackingScenario: Scenario {
  let name = "packing"
  let summary = "Quality and speed of placement rules (recorded mixes: --traces)"

  @concurrent func run(_ setting: BenchSetting, report: @Sendable (Figure) -> Void) async throws {
    if let folder = setting.traces {
      let pods = try TaskMix.pods(in: folder)
      for mix in [pods.ofOneRack(named: "pods"), pods.named("pods_in_racks"), try .jobs(in: folder)] {
        try compare(mix, repeats: setting.repeats, report)
      }
    }
    for (nodes, cycles) in [(40, 100), (1_000, 5)] {
      for shapes in [1, 200] {
        let rates = try (0..<setting.repeats).map { _ in
          try Task.checkCancellation()
          var load = RackLoad(nodes: nodes, shapes: shapes)
          load.run(cycles: cycles)
          return Double(load.tasks) / load.placing.time.seconds
        }
        let what = "\(nodes)_nodes_\(shapes)_shape\(shapes == 1 ? "" : "s")"
        report(Figure("packing.placements_\(what)", Samples(rates).median, "1/s"))
      }
    }
  }

  /// The number of tasks in a stream, and the run times that they may have.
  private static let streamLength = 10_000
  private static let streamTimes = TimeSpan.seconds(60)...TimeSpan.seconds(86_400)

  private func compare(_ mix: TaskMix, repeats: Int, _ report: @Sendable (Figure) -> Void) throws {
    let timed = mix.tasks.filter { Self.streamTimes.contains($0.time) }
    for rule in PackingRule.all(weights: mix.weights) {
      var fills: [PackingFill] = []
      var streams: [PackingStream] = []
      for seed in 1...UInt64(repeats) {
        try Task.checkCancellation()
        var chance = SeededRandom(seed)
        for rack in mix.racks {
          let rooms = CapacityIndex(open: rack.shuffled(using: &chance))
          fills.append(PackingFill(rule, mix.tasks.shuffled(using: &chance), into: rooms))
        }
        // Streams run on a rack of the usual size.
        let few = Array(mix.racks[0].shuffled(using: &chance).prefix(40))
        let tasks = (0..<Self.streamLength).map { _ in timed[Int.random(in: timed.indices, using: &chance)] }
        let largest = few.reduce(Resources.zero) { $0.maximum($1) }
        streams.append(
          PackingStream(rule, tasks.filter { $0.need.fits(in: largest) }, onto: CapacityIndex(open: few))
        )
      }
      let name = "packing.\(mix.name)_\(rule.name)"
      report(Figure("\(name)_before_first", fills.mean { Double($0.beforeFirst) }, "tasks"))
      report(Figure("\(name)_before_1_percent", fills.mean { Double($0.beforeHundredth) }, "tasks"))
      report(Figure("\(name)_utilization", fills.mean { $0.utilization * 100 }, "%"))
      report(Figure("\(name)_makespan", streams.mean { $0.makespan }, ""))
      report(Figure("\(name)_wait", streams.mean { $0.wait }, ""))
    }
  }
}

extension Array {
  fileprivate func mean(_ value: (Element) -> Double) -> Double {
    reduce(0) { $0 + value($1) } / Double(count)
  }
}
