import ArgumentParser
import ReeveModel

/// Options for data locality in rack schedulers.
struct LocalityOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Placement of tasks that have inputs (default: prefer)",
      discussion: """
        With prefer, tasks go to nodes that have their inputs. The other rules are for comparisons.
        """,
      valueName: "rule"
    )
  )
  var locality: LocalityPolicy?

  @Option(
    help: ArgumentHelp("Longest wait for a node that has the inputs (default: 3s)", valueName: "time"),
    transform: { try Quantity.duration($0, field: "") }
  )
  var localityWait: TimeSpan?

  static let defaultWait = TimeSpan.seconds(3)

  /// The options for another process of this program.
  var arguments: [String] {
    (locality.map { ["--locality", $0.rawValue] } ?? [])
      + (localityWait.map { ["--locality-wait", Quantity.text($0)] } ?? [])
  }
}

extension LocalityPolicy: ExpressibleByArgument {}
