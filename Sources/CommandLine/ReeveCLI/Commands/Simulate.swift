package import ArgumentParser
import ReeveModel

/// The options of `reeve simulate`. `reeve-lab` runs the command.
package struct Simulate: ParsableCommand, Sendable {
  package static let configuration = CommandConfiguration(
    abstract: "Test simulated clusters with faults, or compare policies",
    usage: """
      reeve simulate [options]
      reeve simulate [options] <file>...
      """,
    discussion: """
      Examples:
        reeve simulate --seeds 100                   Test 100 random clusters
        reeve simulate jobs.swf.gz --policy ff,easy  Compare policies on a job log
        reeve simulate --blocks 8000 --racks 1,4,25  Compare numbers of racks

      Each seed defines a cluster with its nodes, users and faults. The simulation runs the same \
      scheduling code as a real cluster. If it finds a problem, it prints the command that repeats it.

      With a file or --blocks, nothing fails. The workload runs once for each policy and number \
      of racks, and a table shows the results side by side.
      """
  )

  @OptionGroup package var workloads: WorkloadOptions

  @Option(help: ArgumentHelp("First seed (default: 1)", valueName: "n")) package var seed: UInt64?
  @Option(help: ArgumentHelp("Number of seeds to run (default: 1)", valueName: "n"))
  package var seeds: UInt64?
  @Option(
    help: ArgumentHelp("Number of nodes (default: by the seed or the workload)", valueName: "n")
  ) package var nodes: Int?
  @Option(
    name: .customLong("racks"),
    help: ArgumentHelp(
      "Number of racks (default: by the seed, or 1 for a workload)",
      discussion: "With a list such as 1,4,25, a workload runs once for each number.",
      valueName: "n"
    )
  )
  var rackList: String?
  @Option(help: ArgumentHelp("Number of jobs in each cluster (default: by the seed)", valueName: "n"))
  package var jobs: Int?
  @Flag(name: .customLong("pools"), help: "Add pools, whose machines come late, never or twice")
  package var hasPools = false
  @Flag(name: .customLong("gangs"), help: "Add tasks on several nodes") package var hasGangs = false
  @Flag(name: .customLong("power-cuts"), help: "Let dying machines lose their unsynced files")
  package var hasPowerCuts = false
  @Flag(name: .customLong("bit-flips"), help: "Damage and repair the journal of stopped masters")
  package var hasBitFlips = false
  @Flag(name: .customLong("trace"), help: "Print a line for each event, with its simulated time")
  package var isTraced = false
  /// Measures how many seeds the checkers need to find a planted bug, from nine different first seeds. `all`:
  /// every planted bug.
  @Option(name: .customLong("planted-bug"), help: .hidden) package var plantedBug: String?

  package init() {}

  // These limits keep a mistyped number from filling the memory.
  private static let seedsMax: UInt64 = 1_000_000
  private static let jobsMax = 100_000
  private static let racksMax = 1_000
  private static let blocksMax = 1_000_000
  private static let replicasMax = 10

  package func validate() throws {
    let racks = try racks()
    try Self.check("--nodes", nodes, atMost: VirtualOptions.nodesMax)
    try Self.check("--jobs", jobs, atMost: Self.jobsMax)
    try Self.check("--cores", workloads.cores, atMost: Int(Limits.cpuMillis / 1_000))
    try Self.check("--max-jobs", workloads.maxJobs, atMost: .max)
    try Self.check("--blocks", workloads.blocks, atMost: Self.blocksMax)
    try Self.check("--replicas", workloads.replicas, atMost: Self.replicasMax)
    for count in racks { try Self.check("--racks", count, atMost: Self.racksMax) }
    try Self.check("--seeds", seeds, atMost: Self.seedsMax)
    if firstSeed.addingReportingOverflow(seedCount - 1).overflow {
      throw UsageError.outOfRange("--seeds", seedCount, use: "fewer, so that the last seed fits into 64 bits")
    }
    for use in optionUses(racks: racks) where use.isGiven { try checkUse(of: use.name, by: use.kinds) }
    if !workloads.chosen.isEmpty { try workloads.check(nodes: nodes, racks: racks) }
  }

  private static func check<Count: BinaryInteger>(_ option: String, _ value: Count?, atMost limit: Count)
    throws
  {
    guard let value else { return }
    guard value >= 1 else { throw UsageError.outOfRange(option, value, use: "1 or more") }
    guard value <= limit else { throw UsageError.outOfRange(option, value, use: "at most \(limit)") }
  }

  /// The options, each with the kinds of simulation that use it.
  private func optionUses(racks: [Int]) -> [(name: String, isGiven: Bool, kinds: [SimulationKind])] {
    workloads.optionUses + [
      ("--seed", seed != nil, [.faults, .pods, .blocks, .shares]),
      ("--seeds", seeds != nil, [.faults]),
      ("--jobs", jobs != nil, [.faults]),
      ("--pools", hasPools, [.faults]),
      ("--trace", isTraced, [.faults]),
      ("--power-cuts", hasPowerCuts, [.faults]),
      ("--gangs", hasGangs, [.faults]),
      ("--bit-flips", hasBitFlips, [.faults]),
      ("--planted-bug", plantedBug != nil, [.faults]),
      ("--nodes", nodes != nil, [.faults, .log, .workflow, .blocks]),
      ("--racks", !racks.isEmpty, [.faults] + SimulationKind.workloads),
      ("a list in --racks", racks.count > 1, SimulationKind.workloads),
    ]
  }

  /// Rejects an option that the chosen simulation would ignore.
  private func checkUse(of option: String, by kinds: [SimulationKind]) throws {
    if workloads.chosen.isEmpty, !kinds.contains(.faults) {
      let suitsAllWorkloads = SimulationKind.workloads.allSatisfy(kinds.contains)
      let needed = suitsAllWorkloads ? "a file or --blocks" : kinds.map(\.rawValue).joined(separator: " or ")
      throw UsageError("\(option) needs \(needed)", hint: "add that, or leave out the option")
    }
    if let other = workloads.chosen.first(where: { !kinds.contains($0.kind) }) {
      let file = workloads.files.contains(other.name) ? " (\(other.name.quoted))" : ""
      throw UsageError(
        "\(option) can't be used with \(other.kind.rawValue)\(file)",
        hint: "leave out one of them"
      )
    }
    if plantedBug != nil, !["--planted-bug", "--seed"].contains(option) {
      throw UsageError.conflict("--planted-bug", option)
    }
  }

  /// The numbers of racks. Empty: the option isn't given.
  package func racks() throws -> [Int] {
    try (rackList?.split(separator: ",", omittingEmptySubsequences: false) ?? []).map { word in
      guard let count = Int(word) else {
        throw UsageError(
          "invalid number \(String(word).quoted) in --racks",
          hint: "use a form such as 4 or 1,4,25"
        )
      }
      return count
    }
  }

  package var firstSeed: UInt64 { seed ?? 1 }
  package var seedCount: UInt64 { seeds ?? 1 }
}
