import ArgumentParser

/// The nodes that a command drains or resumes.
struct NodeSelection: ParsableArguments {
  @Argument(
    help: ArgumentHelp("Names of nodes, as `reeve nodes` lists them", valueName: "node"),
    completion: .nodes
  )
  var nodes: [String] = []

  @Option(
    name: .customLong("rack"),
    help: ArgumentHelp("Select the nodes of a rack (repeatable)", valueName: "name")
  )
  var racks: [String] = []

  @Flag(help: "Select all nodes")
  var all = false

  func check() throws {
    guard [!nodes.isEmpty, !racks.isEmpty, all].count(where: { $0 }) == 1 else {
      throw UsageError(
        nodes.isEmpty && racks.isEmpty ? "no node given" : "names, --rack and --all exclude each other",
        hint: "use either names from `reeve nodes`, --rack or --all"
      )
    }
  }
}
