package import ArgumentParser

/// The options of `reeve bench`. `reeve-lab` runs the command and adds the scenarios to its help.
package struct Bench: ParsableCommand, Sendable {
  package static let configuration = CommandConfiguration(
    abstract: "Measure Reeve on clusters that the command starts itself",
    discussion: """
      Prints a line `name value unit` a figure. Ratios are to what this machine does without any scheduler, measured \
      right before and after. Where `audited` is among the figures, all that the masters have written down was held \
      against what clients were told at the end: each task has ended once, or the scenario fails and names it. \
      Scenarios, all of them if none is named:
      """
  )

  @Argument(help: "What to measure.") package var scenario: [String] = []
  @Option(help: "Nodes of each cluster.") package var nodes = 4
  @Option(help: "Racks, over which the nodes are spread.") package var racks = 2
  @Option(help: "Cores that each node offers (default: as for `reeve up`).") package var cpus: String?
  @Option(
    help: "A folder with recorded tasks and nodes, for packing: inventory/nodes-1000.csv and traces/.",
    completion: .directory
  )
  package var traces: String?
  @Option(help: "How often what takes seconds is measured.") package var repeats = 3
  @Option(
    help: ArgumentHelp(
      "Virtual nodes where they are spoken of above, of 64 cores and 25 to a rack.",
      valueName: "nodes"
    )
  )
  package var virtual = 1_000
  @Option(help: "Tasks where --tasks are spoken of above.") package var tasks = 1_000_000
  @Flag(help: "Prints each figure as a JSON object on a line of its own.") package var json = false

  package init() {}

  package func validate() throws {
    guard repeats >= 1 else { throw ValidationError("--repeats is at least 1.") }
    guard (1...VirtualOptions.most).contains(virtual) else {
      throw ValidationError("--virtual \(virtual): it is from 1 to \(VirtualOptions.most).")
    }
    guard (1...1_000).contains(tasks / 10_000), tasks % 10_000 == 0 else {
      throw ValidationError("--tasks \(tasks): it is a multiple of 10000, and 10000000 at most.")
    }
  }
}
