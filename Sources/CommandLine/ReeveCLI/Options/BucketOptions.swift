import ArgumentParser
import ReeveCloud
import ReeveModel

/// The options of a node for checkpoints and for inputs in S3.
struct BucketOptions: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      "Keep checkpoints in a shared directory or in s3://BUCKET/PREFIX",
      discussion: "The default is --storage. Without both, the nodes or `reeve up` keep them.",
      valueName: "dir|url"
    )
  )
  var checkpoints: String?

  @Option(
    help: ArgumentHelp(
      "Let tasks read objects under s3://BUCKET/PREFIX (repeatable)",
      discussion:
        "Every user can then name them with --input. The agent reads them with its own credentials.",
      valueName: "url"
    )
  )
  var allowInput: [String] = []

  func validate() throws {
    if let checkpoints, checkpoints.contains(":/") { try Self.check(checkpoints, as: "--checkpoints") }
    for url in allowInput { try Self.check(url, as: "--allow-input") }
  }

  static func check(_ url: String, as option: String) throws {
    if (try? S3Location(url)) == nil {
      throw UsageError("invalid value \(url.quoted) for \(option)", hint: "write it as s3://BUCKET/PREFIX")
    }
  }

  /// The names of the given options.
  var names: [String] {
    (checkpoints == nil ? [] : ["--checkpoints"]) + (allowInput.isEmpty ? [] : ["--allow-input"])
  }

  /// The options for another process of this program.
  var arguments: [String] {
    (checkpoints.map { ["--checkpoints", $0] } ?? []) + allowInput.flatMap { ["--allow-input", $0] }
  }
}
