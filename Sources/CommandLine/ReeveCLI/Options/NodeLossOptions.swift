import ArgumentParser
import ReeveModel

/// Options for lost nodes and their tasks.
struct NodeLossOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Silence after which a node is lost (default: 30s)",
      discussion: "The tasks of a lost node are requeued.",
      valueName: "time"
    ),
    transform: { try Quantity.duration($0, field: "") }
  )
  var nodeTimeout = Limits.defaultNodeTimeout

  @Option(
    help: ArgumentHelp(
      "Fail a task after it has lost this many nodes",
      discussion: "The task runs alone on its node in the last attempt.",
      valueName: "n"
    )
  )
  var nodeLosses = Limits.defaultNodeLosses

  func validate() throws {
    guard Limits.nodeTimeout.contains(nodeTimeout) else {
      throw UsageError.outOfRange("--node-timeout", Quantity.text(nodeTimeout), use: "1s to 1d, such as 30s")
    }
    guard Limits.nodeLosses.contains(nodeLosses) else {
      throw UsageError.outOfRange("--node-losses", nodeLosses, use: "1 to 100, such as 3")
    }
  }

  /// The options for another process of this program.
  var arguments: [String] {
    ["--node-timeout", Quantity.text(nodeTimeout), "--node-losses", "\(nodeLosses)"]
  }
}
