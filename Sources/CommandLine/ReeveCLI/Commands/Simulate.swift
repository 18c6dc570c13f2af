package import ArgumentParser

/// The options of `reeve simulate`. `reeve-lab` runs the command.
package struct Simulate: ParsableCommand, Sendable {
  package static let configuration = CommandConfiguration(
    abstract: "Test simulated clusters with faults, or replay job logs",
    usage: """
      reeve simulate [options]
      reeve simulate [options] <log>...
      """,
    discussion: """
      Examples:
        reeve simulate --seeds 100             Test 100 random clusters
        reeve simulate jobs.swf.gz --backfill  Replay a job log

      Each seed defines a cluster with its nodes, users and faults. The simulation runs the same \
      scheduling code as a real cluster. If it finds a problem, it prints the command that repeats it.

      The jobs of a log run in one pool of cores, or on --nodes. They wait in the same queue as in a \
      cluster, but a simpler scheduler starts them, and no job is killed. At each instant, jobs end first, \
      then new ones are submitted, and then the scheduler decides.
      """
  )

  @OptionGroup package var trace: TraceOptions

  @Option(help: ArgumentHelp("First seed (default: 1)", valueName: "n")) package var seed: UInt64?
  @Option(help: ArgumentHelp("Number of seeds to run (default: 1)", valueName: "n")) package var seeds:
    UInt64?
  @Option(
    help: ArgumentHelp("Number of nodes (default: by the seed, or one pool for a log)", valueName: "n")
  ) package var nodes: Int?
  @Option(help: ArgumentHelp("Number of racks (default: by the seed, or 1 for a log)", valueName: "n"))
  package var racks: Int?
  @Option(help: ArgumentHelp("Number of jobs in each cluster (default: by the seed)", valueName: "n")) package
    var jobs: Int?
  @Flag(name: .customLong("pools"), help: "Add pools, whose machines come late, never or twice")
  package var hasPools = false
  @Flag(name: .customLong("trace"), help: "Print a line for each event, with its simulated time")
  package var isTraced = false
  /// Measures how many seeds the checkers need to find a planted bug, from nine different first seeds. `all`:
  /// every planted bug.
  @Option(name: .customLong("planted-bug"), help: .hidden) package var plantedBug: String?

  package init() {}

  package func validate() throws {
    let sizes = [
      ("--nodes", nodes, VirtualOptions.most), ("--racks", racks, 1_000), ("--jobs", jobs, 100_000),
    ]
    for case (let name, let value?, let most) in sizes {
      guard value >= 1 else { throw UsageError.outOfRange(name, value, use: "1 or more") }
      // With a log, its cores limit the nodes and racks.
      guard value <= most || !trace.logs.isEmpty else {
        throw UsageError.outOfRange(name, value, use: "at most \(most)")
      }
    }
    guard count >= 1 else { throw UsageError.outOfRange("--seeds", count, use: "1 or more") }
    guard !first.addingReportingOverflow(count - 1).overflow else {
      throw UsageError.outOfRange("--seeds", count, use: "fewer, so that the last seed fits into 64 bits")
    }
    let isOfWorlds = [seed, seeds].contains { $0 != nil } || jobs != nil || isTraced || hasPools
    try trace.check(isOfWorlds: isOfWorlds, nodes: nodes, racks: racks)
  }

  /// The first seed.
  package var first: UInt64 { seed ?? 1 }
  /// The number of seeds.
  package var count: UInt64 { seeds ?? 1 }
}
