import ArgumentParser
import ReeveModel

/// Options for data locality in rack schedulers.
struct LocalityOptions: ParsableArguments {
  @Option(
    help: """
      Nodes for tasks with inputs: prefer those that have them; blind and random are for comparisons \
      (default: prefer)
      """
  )
  var locality: LocalityPolicy?

  @Option(
    help: "The longest that a task waits for a node with its inputs (default: 3s)",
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
