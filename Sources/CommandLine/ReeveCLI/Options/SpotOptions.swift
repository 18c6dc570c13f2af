import ArgumentParser
import ReeveAgent
import ReeveModel
import ReeveRuntime

/// Options for machines that can be taken away.
struct SpotOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Watch for the end of a spot machine (default: none)",
      discussion:
        "aws, gcp, azure, none, or auto to detect the cloud. After a notice, tasks move to other nodes.",
      valueName: "cloud"
    )
  )
  var interruptions: String?

  @Option(
    help: ArgumentHelp(
      "Time that the machine has left after SIGTERM",
      discussion:
        "Tasks move to other nodes in this time. Without it, SIGTERM ends only the agent, and tasks "
        + "continue.",
      valueName: "time"
    ),
    transform: { try Quantity.duration($0, field: "") }
  )
  var shutdownGrace: TimeSpan?

  @Option(
    help: ArgumentHelp(
      "End of the machine or its allocation, as from `date +%s`",
      discussion:
        "The node takes no task whose time limit doesn't fit, and drains itself before. Its tasks end with the agent.",
      valueName: "seconds"
    )
  )
  var endsAt: Int64?

  func validate() throws {
    let now = WallTime.machine.wholeSeconds
    if let endsAt, !(now...now + Limits.timeLimit.microseconds / 1_000_000).contains(endsAt) {
      throw UsageError.outOfRange(
        "--ends-at",
        "\(endsAt)",
        use: "a future time, such as $(date -d +12hours +%s)"
      )
    }
    if let interruptions, SpotCloud(rawValue: interruptions) == nil,
      !["auto", "none"].contains(interruptions)
    {
      throw UsageError(
        "unknown cloud \(interruptions.quoted) in --interruptions",
        hint: "use aws, gcp, azure, auto or none"
      )
    }
    if let shutdownGrace, !(TimeSpan.seconds(2) ... .seconds(86_400)).contains(shutdownGrace) {
      throw UsageError.outOfRange("--shutdown-grace", Quantity.text(shutdownGrace), use: "2s to 24h")
    }
  }

  /// The names of the given options.
  var names: [String] {
    let givenOptions: [(String, Any?)] = [
      ("--interruptions", interruptions), ("--shutdown-grace", shutdownGrace), ("--ends-at", endsAt),
    ]
    return givenOptions.filter { $0.1 != nil }.map(\.0)
  }

  var options: InterruptionOptions {
    InterruptionOptions(
      cloud: interruptions == "auto" ? .detect() : interruptions.flatMap(SpotCloud.init(rawValue:)),
      shutdownGrace: shutdownGrace,
      endsAt: endsAt.map { WallTime(microseconds: $0 * 1_000_000) }
    )
  }
}
