import ArgumentParser
import ReeveModel

/// Options for the files of finished jobs.
struct RetentionOptions: ParsableArguments {
  @Option(
    name: .customLong("keep-finished"),
    help: ArgumentHelp(
      "Keep output and files for this long after the end of a job (default: 30d)",
      valueName: "time"
    ),
    transform: { try Quantity.duration($0, field: "") }
  )
  var keptFor: TimeSpan?

  func validate() throws {
    guard let keptFor, !Limits.fileRetention.contains(keptFor) else { return }
    throw ValidationError(
      "--keep-finished: \(Quantity.text(keptFor)) is out of range. Use 1s to 3650d, such as 30d."
    )
  }

  var time: TimeSpan { keptFor ?? Limits.defaultFileRetention }

  /// The options for another process of this program.
  var arguments: [String] { ["--keep-finished", Quantity.text(time)] }
}
