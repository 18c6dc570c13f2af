import ArgumentParser

/// The object storage of a cluster.
struct StorageOption: ParsableArguments {
  @Option(
    name: .customLong("storage"),
    help: ArgumentHelp(
      "Copy output and files of tasks to s3://BUCKET/PREFIX",
      discussion: "Idle machines of pools can then stop without losing anything.",
      valueName: "url"
    )
  )
  var url: String?

  func validate() throws { if let url { try BucketOptions.check(url, as: "--storage") } }

  /// The options for another process of this program.
  var arguments: [String] { url.map { ["--storage", $0] } ?? [] }
}
