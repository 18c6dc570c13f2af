import ArgumentParser
import ReeveModel

/// Options for lost nodes and their tasks.
struct NodeLossOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Requeue the tasks of a node after this silence (default: 30s)",
      valueName: "time"
    ),
    transform: { try Quantity.duration($0, field: "") }
  )
  var nodeTimeout = Limits.defaultNodeTimeout

  @Option(
    help: ArgumentHelp(
      "Fail a task when it loses its node for the n-th time; before that, it runs alone",
      valueName: "n"
    )
  )
  var nodeLosses = Limits.defaultNodeLosses

  func validate() throws {
    guard Limits.nodeTimeout.contains(nodeTimeout) else {
      throw ValidationError(
        "--node-timeout: \(Quantity.text(nodeTimeout)) is out of range. Use 1s to 1d, such as 30s."
      )
    }
    guard Limits.nodeLosses.contains(nodeLosses) else {
      throw ValidationError("--node-losses: \(nodeLosses) is out of range. Use 1 to 100, such as 3.")
    }
  }

  /// The options for another process of this program.
  var arguments: [String] {
    ["--node-timeout", Quantity.text(nodeTimeout), "--node-losses", "\(nodeLosses)"]
  }
}
