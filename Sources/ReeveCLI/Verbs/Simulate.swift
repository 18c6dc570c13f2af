package import ArgumentParser

/// The options of `reeve simulate`. `reeve-lab` runs the command.
package struct Simulate: ParsableCommand, Sendable {
  package static let configuration = CommandConfiguration(
    abstract: "Test simulated clusters with faults, or replay job logs",
    usage: """
      reeve simulate [--seed <seed>] [--seeds <seeds>] [--nodes <nodes>] [--racks <racks>] [--jobs <jobs>] [--trace]
      reeve simulate <log> ... [--cores <cores>] [--policy <policy>] [--backfill] [--max-jobs <max-jobs>] [--starts <file>]
      """,
    discussion: """
      Each seed makes one world: machines, racks, users, and what goes wrong. The cores that decide in it are those that \
      run in production. The same seed gives the same world; a finding names the command that runs it again.

      The jobs of a log run in one pool of cores, or in parts on nodes. They wait in the same queue as in a cluster, but a \
      simpler scheduler starts them. Nothing is killed. At each instant, jobs end first, then new ones are submitted, and \
      then the scheduler decides once.
      """
  )

  @OptionGroup package var trace: TraceOptions

  @Option(help: "The first seed; 1 if left out.") package var seed: UInt64?
  @Option(help: "How many seeds to run; 1 if left out.") package var seeds: UInt64?
  @Option(
    help: "Nodes in each world, left to the seed if not given; or those that a log's cores are spread over."
  ) package var nodes: Int?
  @Option(help: "Racks in each world, or of a log's nodes.") package var racks: Int?
  @Option(help: "Jobs in each world; left to the seed if not given.") package var jobs: Int?
  @Flag(name: .customLong("trace"), help: "Prints one line an event: virtual time, who, what.")
  package var isTraced = false
  /// Measures how many seeds the checkers need to find a planted bug, from nine different first seeds. `all`:
  /// every planted bug.
  @Option(name: .customLong("planted-bug"), help: .hidden) package var plantedBug: String?

  package init() {}

  package func validate() throws {
    for (name, value) in [("nodes", nodes), ("racks", racks), ("jobs", jobs)] {
      guard let value, value < 1 else { continue }
      throw ValidationError("--\(name) \(value) is too few: at least 1.")
    }
    guard count >= 1, first.addingReportingOverflow(count - 1).overflow == false else {
      throw ValidationError("--seeds \(count) is not a number of seeds from \(first) on.")
    }
    let isOfWorlds = [seed, seeds].contains { $0 != nil } || jobs != nil || isTraced
    try trace.check(isOfWorlds: isOfWorlds, nodes: nodes, racks: racks)
  }

  /// The first seed.
  package var first: UInt64 { seed ?? 1 }
  /// The number of seeds.
  package var count: UInt64 { seeds ?? 1 }
}
