import Foundation
import ReeveSimulation
import ReeveTestSupport
import Testing

/// `REEVE_SIMULATION_SEEDS` is the number of seeds for worlds of any size. Other worlds scale with it.
@Suite("Simulator: invariants", .optimised) struct SimulationTests {
  private static let usualCount = 900
  private static let seedCount: Int = {
    let text = ProcessInfo.processInfo.environment["REEVE_SIMULATION_SEEDS"]
    return text.flatMap { Int($0) } ?? usualCount
  }()
  /// A shorter run has too few seeds for statistics.
  static let isFull = seedCount >= usualCount

  private static func seeds(_ usual: Int) -> ClosedRange<UInt64> {
    1...UInt64(max(1, usual * seedCount / usualCount))
  }

  /// Worlds of one size, with their seeds.
  struct Worlds: Sendable, CustomTestStringConvertible {
    var name: String
    var nodes: Int?
    var racks: Int?
    var jobs: Int?
    var checksEachStep = false
    var seeds: ClosedRange<UInt64>
    /// Whether the worlds are too small or too few for all kinds of events.
    var isNarrow = true
    var testDescription: String { name }

    func options(_ seed: UInt64) -> SimulationOptions {
      SimulationOptions(seed: seed, nodes: nodes, racks: racks, jobs: jobs, checksEachStep: checksEachStep)
    }
  }

  static let worlds = [
    Worlds(name: "tiny", nodes: 1, racks: 1, jobs: 4, checksEachStep: true, seeds: seeds(150)),
    Worlds(name: "two racks", nodes: 3, racks: 2, jobs: 10, checksEachStep: true, seeds: seeds(150)),
    Worlds(name: "any", seeds: seeds(900), isNarrow: false),
    Worlds(name: "large", nodes: 24, racks: 4, jobs: 80, seeds: seeds(20)),
  ]

  @Test(arguments: worlds) func `every invariant holds, and all kinds of events occur`(_ worlds: Worlds) async
  {
    let summary = await simulate(worlds.seeds.map(worlds.options))
    for result in summary.failures { Issue.record("\(result.command): \(result.findings)") }
    let tally = summary.tally
    let seeds = worlds.seeds.count
    #expect(tally.ended == tally[.submitted] + tally[.reopened])
    guard Self.isFull else { return }
    #expect(tally[.succeeded] > 5 * seeds && tally[.failed] > seeds && tally[.cancelled] > seeds)
    #expect(tally[.lost] > seeds / 8 && tally[.returned] > seeds / 20 && tally[.waited] > seeds)
    #expect(tally[.terms] > seeds + seeds / 4 && tally[.generations] > 2 * seeds)
    // An event that never occurs isn't tested.
    guard !worlds.isNarrow else { return }
    for occurrence in CoverageMark.allCases {
      // The rarest events occur about six times in 900 seeds.
      #expect(tally[occurrence] > seeds / 450, "\(occurrence.name) in \(seeds) seeds")
    }
    for fault in Fault.allCases { #expect(tally[fault] > seeds / 10, "\(fault.name) in \(seeds) seeds") }
  }

  @Test func `every invariant holds with pools, and all faults of providers occur`() async {
    let seeds = Self.seeds(120)
    let summary = await simulate(seeds.map { SimulationOptions(seed: $0, nodes: 2, jobs: 6, hasPools: true) })
    for result in summary.failures { Issue.record("\(result.command): \(result.findings)") }
    guard Self.isFull else { return }
    #expect(summary.tally[.machineStopped] > seeds.count)
    for mark in PoolMark.allCases { #expect(summary.tally[mark] > 0, "\(mark.name) in \(seeds.count) seeds") }
  }

  @Test func `every invariant holds with gangs, and all their events occur`() async {
    let worlds =
      Self.seeds(100).map {
        SimulationOptions(seed: $0, checksEachStep: $0.isMultiple(of: 10), hasGangs: true)
      }
      + Self.seeds(15).map { SimulationOptions(seed: $0, nodes: 2, jobs: 3, hasPools: true, hasGangs: true) }
    let summary = await simulate(worlds)
    for result in summary.failures { Issue.record("\(result.command): \(result.findings)") }
    guard Self.isFull else { return }
    for mark in GangMark.allCases {
      #expect(summary.tally[mark] > 0, "\(mark.name) in \(worlds.count) seeds")
    }
  }

  @Test func `no task runs on files that a power cut has destroyed`() async {
    let worlds = Self.seeds(30).map { seed in
      var options = SimulationOptions(seed: seed, nodes: 2, jobs: 8)
      options.hasPowerCuts = true
      return options
    }
    for result in await simulate(worlds).failures { Issue.record("\(result.command): \(result.findings)") }
  }

  @Test func `a cluster recovers from flipped bits, and reuses no number`() async {
    let worlds = Self.seeds(30).map { seed in
      var options = SimulationOptions(seed: seed, nodes: 3, jobs: 8, hasGangs: seed.isMultiple(of: 3))
      options.hasBitFlips = true
      return options
    }
    for result in await simulate(worlds).failures { Issue.record("\(result.command): \(result.findings)") }
  }

  @Test func `a seed with pools gives the same world each time`() {
    for seed in 1...3 as ClosedRange<UInt64> {
      let options = SimulationOptions(
        seed: seed,
        nodes: 2,
        jobs: 6,
        trace: true,
        hasPools: true,
        hasGangs: seed == 3
      )
      #expect(simulate(options).traceHash == simulate(options).traceHash)
    }
  }

  @Test func `without faults, no attempt is lost`() {
    for seed in 1...10 as ClosedRange<UInt64> {
      let result = simulate(SimulationOptions(seed: seed, faults: false))
      #expect(result.findings == [])
      #expect(result.tally[.lost] == 0)
      for fault in Fault.allCases { #expect(result.tally[fault] == 0) }
    }
  }

  /// Stops the master before each event, so that every disk write and message is interrupted once.
  @Test func `another master can take over at any moment of a small world`() async throws {
    func options(_ seed: UInt64, _ moment: Int?) -> SimulationOptions {
      SimulationOptions(seed: seed, nodes: 1, racks: 1, jobs: 1, faults: false, masterDiesBefore: moment)
    }
    // Uses the smallest world in which tasks succeed, because each moment needs a run of its own.
    let worlds = (1...60 as ClosedRange<UInt64>).map { simulate(options($0, nil)) }
    let world = try #require(
      worlds.filter { $0.tally[.succeeded] > 2 }.min { $0.eventCount < $1.eventCount }
    )
    let summary = await simulate((0..<world.eventCount).map { options(world.seed, $0) })
    for result in summary.failures { Issue.record("seed \(world.seed): \(result.findings)") }
    #expect(summary.tally[.masterDied] > world.eventCount / 2, "\(world.eventCount) moments")
  }

  @Test func `a seed gives the same world each time`() {
    for seed in 1...5 as ClosedRange<UInt64> {
      let first = simulate(SimulationOptions(seed: seed, trace: true))
      let second = simulate(SimulationOptions(seed: seed, trace: true))
      #expect(first.traceHash == second.traceHash)
      #expect(first.trace == second.trace)
      #expect(first.tally == second.tally)
    }
    let hashes = (1...20 as ClosedRange<UInt64>).map {
      simulate(SimulationOptions(seed: $0, nodes: 1, racks: 1, jobs: 1)).traceHash
    }
    #expect(Set(hashes).count == 20)
  }
}
