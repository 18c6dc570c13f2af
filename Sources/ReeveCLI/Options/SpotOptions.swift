import ArgumentParser
import ReeveAgent
import ReeveModel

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

  func validate() throws {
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
    [("--interruptions", interruptions != nil), ("--shutdown-grace", shutdownGrace != nil)].filter(\.1).map(
      \.0
    )
  }

  var options: InterruptionOptions {
    InterruptionOptions(
      cloud: interruptions == "auto" ? .detect() : interruptions.flatMap(SpotCloud.init(rawValue:)),
      shutdownGrace: shutdownGrace
    )
  }
}
