import ArgumentParser
import ReeveAgent
import ReeveModel
import ReeveRuntime

/// Options for the health checks of nodes. They also apply to agents that this process starts.
struct NodeHealthOptions: ParsableArguments {
  @Option(
    name: .customLong("health-check"),
    help: ArgumentHelp(
      "Shell command that checks the node",
      discussion: "If it fails, the node gets no tasks. Its last line of output is the reason.",
      valueName: "command"
    )
  )
  var probe: String?

  @Option(
    name: .customLong("health-interval"),
    help: ArgumentHelp("Time between two checks of the node (default: 10s)", valueName: "time"),
    transform: { try Quantity.duration($0, field: "") }
  )
  var interval: TimeSpan?

  @Option(
    name: .customLong("health-timeout"),
    help: ArgumentHelp(
      "Time limit for --health-check (default: 10s)",
      valueName: "time"
    ),
    transform: { try Quantity.duration($0, field: "") }
  )
  var timeout: TimeSpan?

  @Option(
    name: .customLong("min-free-disk"),
    help: ArgumentHelp(
      "Free disk space that a node needs to get tasks",
      discussion: "The default is 1GiB, or 5 % of a small disk. 0B turns the check off.",
      valueName: "size"
    ),
    transform: { try Quantity.bytes($0, field: "") }
  )
  var minFreeDisk: Int64?

  func validate() throws {
    if let probe, probe.allSatisfy(\.isWhitespace) {
      throw UsageError("--health-check is empty", hint: "give a shell command, such as 'test -d /scratch'")
    }
    do { try FileTrust.check(command: probe ?? "", field: "--health-check") } catch {
      throw UsageError("\(error.field): \(error.message)", hint: error.hint)
    }
    for (name, time) in [("interval", interval), ("timeout", timeout)] {
      guard let time, time < .milliseconds(100) else { continue }
      throw UsageError.outOfRange("--health-\(name)", Quantity.text(time), use: "100ms or more")
    }
  }

  /// The names of the given options.
  var names: [String] {
    [
      ("--health-check", probe != nil), ("--health-interval", interval != nil),
      ("--health-timeout", timeout != nil), ("--min-free-disk", minFreeDisk != nil),
    ].filter(\.1).map(\.0)
  }

  /// The options for another process of this program.
  var arguments: [String] {
    var arguments: [String] = []
    if let probe { arguments += ["--health-check", probe] }
    if let interval { arguments += ["--health-interval", "\(interval.microseconds)us"] }
    if let timeout { arguments += ["--health-timeout", "\(timeout.microseconds)us"] }
    if let minFreeDisk { arguments += ["--min-free-disk", "\(minFreeDisk)B"] }
    return arguments
  }

  var options: HealthOptions {
    HealthOptions(
      probe: probe,
      interval: interval ?? .seconds(10),
      timeout: timeout ?? .seconds(10),
      minFreeDisk: minFreeDisk
    )
  }
}
