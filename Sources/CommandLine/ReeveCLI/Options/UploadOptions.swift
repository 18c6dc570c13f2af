import ArgumentParser
import ReeveModel

/// The option that sends files with a job.
struct UploadOptions: ParsableArguments {
  @Option(
    defaultAsFlag: ".",
    parsing: .next,
    help: ArgumentHelp(
      "Start in a copy of a directory (default for <dir>: the current one)",
      discussion: ".gitignore and .reeveignore exclude files. The limit is 100MiB.",
      valueName: "dir"
    ),
    completion: .directory
  )
  var upload: String? = nil

  /// `--upload`, if it is given.
  var givenOptions: [String] { upload == nil ? [] : ["--upload"] }

  /// Reads the files, and lets tasks start in their sandboxes.
  /// - Returns: `nil` if the option isn't given.
  func read(for task: inout TaskOptions, jobFile: [UInt8]? = nil) throws -> Upload? {
    guard let upload else { return nil }
    if task.directory != nil {
      throw UsageError.conflict(
        "--upload",
        "--directory",
        hint: "leave out --directory: the command starts in the copy"
      )
    }
    task.sandbox = true
    return try Upload(ofDirectory: upload, jobFile: jobFile)
  }
}
