import ArgumentParser
import ReeveModel

/// Options for the files of finished jobs.
struct RetentionOptions: ParsableArguments {
  @Option(
    name: .customLong("keep-finished"),
    help: ArgumentHelp("Time to keep output and files of ended jobs (default: 30d)", valueName: "time"),
    transform: { try Quantity.duration($0, field: "") }
  )
  var keptFor: TimeSpan?

  func validate() throws {
    guard let keptFor, !Limits.fileRetention.contains(keptFor) else { return }
    throw UsageError.outOfRange("--keep-finished", Quantity.text(keptFor), use: "1s to 3650d, such as 30d")
  }

  var time: TimeSpan { keptFor ?? Limits.defaultFileRetention }

  /// The options for another process of this program.
  var arguments: [String] { ["--keep-finished", Quantity.text(time)] }
}
