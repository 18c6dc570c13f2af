import ArgumentParser
import ReeveCLI
import ReeveModel
import ReeveOutput
import ReeveSimulation

extension Simulate: Command {
  @concurrent package func perform() async throws -> Int32 {
    if !workloads.chosen.isEmpty { return try compareWorkloads() }
    if let plantedBug {
      measure(try plantedBugs(named: plantedBug))
      return ExitStatus.done
    }
    let clock = ContinuousClock()
    let begin = clock.now
    let summary = try isTraced ? traced() : await simulate(seedRange.map(options))
    for result in summary.failures {
      StandardOutput.line("seed \(result.seed):")
      for finding in result.findings.prefix(10) { StandardOutput.line("  \(finding)") }
      StandardOutput.line("  \(result.command)")
    }
    report(summary, took: (clock.now - begin) / .seconds(1))
    return summary.failures.isEmpty ? ExitStatus.done : ExitStatus.someFailed
  }

  private var seedRange: ClosedRange<UInt64> { firstSeed...(firstSeed + (seedCount - 1)) }

  private func options(_ seed: UInt64) throws -> SimulationOptions {
    var options = SimulationOptions(
      seed: seed,
      nodes: nodes,
      racks: try racks().first,
      jobs: jobs,
      trace: isTraced,
      hasPools: hasPools,
      hasGangs: hasGangs
    )
    if hasPowerCuts { options.hasPowerCuts = true }
    options.hasBitFlips = hasBitFlips
    return options
  }

  /// Runs the seeds one by one, so that the lines of each simulation stay together.
  private func traced() throws -> SimulationSummary {
    var summary = SimulationSummary()
    for seed in seedRange {
      let result = simulate(try options(seed))
      for line in result.trace { StandardOutput.line(line) }
      summary.add(result)
    }
    return summary
  }

  private func rounded(_ value: Double) -> String { "\((value * 10).rounded() / 10)" }

  private func report(_ summary: SimulationSummary, took: Double) {
    let tally = summary.tally
    StandardOutput.line(
      "\(seedCount) \(seedCount == 1 ? "seed" : "seeds") in \(rounded(took)) s "
        + "(\(rounded(Double(seedCount) / max(took, 0.001)))/s), "
        + "\(rounded(summary.seconds / 3_600)) hours simulated, \(Int(summary.seconds / max(took, 0.001)))x real "
        + "time: \(summary.failures.count) with findings"
    )
    StandardOutput.line(
      "events: " + CoverageMark.allCases.map { "\($0.name) \(tally[$0])" }.joined(separator: ", ")
    )
    StandardOutput.line("faults: " + Fault.allCases.map { "\($0.name) \(tally[$0])" }.joined(separator: ", "))
    if hasGangs {
      StandardOutput.line(
        "gangs: " + GangMark.allCases.map { "\($0.name) \(tally[$0])" }.joined(separator: ", ")
      )
    }
    guard hasPools else { return }
    StandardOutput.line(
      "pools: " + PoolMark.allCases.map { "\($0.name) \(tally[$0])" }.joined(separator: ", ")
    )
  }

  private func plantedBugs(named name: String) throws -> [PlantedBug] {
    if name == "all" { return PlantedBug.allCases }
    guard let bug = PlantedBug(rawValue: name) else {
      let names = PlantedBug.allCases.map(\.rawValue).joined(separator: ", ")
      throw UsageError("unknown bug \(name.quoted) in --planted-bug", hint: "use all, or one of \(names)")
    }
    return [bug]
  }

  private func measure(_ bugs: [PlantedBug]) {
    for bug in bugs {
      let atMost = 1_000
      let seedCounts = (0..<9 as Range<UInt64>).map {
        seedsUntilFound(bug, from: firstSeed &+ 10_000 * $0, atMost: atMost) ?? atMost + 1
      }
      let sorted = seedCounts.sorted()
      StandardOutput.line("\(bug.rawValue): median \(sorted[4]) seeds until found, at most \(sorted[8])")
      StandardOutput.flush()
    }
  }
}
