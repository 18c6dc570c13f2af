import ArgumentParser
import Foundation
import ReeveAgent
import ReeveModel
import ReeveRuntime

/// Options for the drivers and images of nodes. They also apply to agents that this process starts.
struct NodeDriverOptions: ParsableArguments {
  @Option(
    name: .customLong("driver"),
    help: ArgumentHelp(
      "Add a driver that runs tasks, such as in containers",
      discussion:
        "Repeat it for more drivers. Built-in ones and those in /usr/lib/reeve/drivers need no option.",
      valueName: "name=program"
    )
  )
  var drivers: [String] = []

  @Option(
    help: ArgumentHelp("Time without progress after which a pull fails (default: 5m)", valueName: "time"),
    transform: { try Quantity.duration($0, field: "") }
  )
  var fetchTimeout: TimeSpan?

  @Option(
    help: ArgumentHelp("Time to keep pulled images that aren't used (default: 7d)", valueName: "time"),
    transform: { try Quantity.duration($0, field: "") }
  )
  var keepImages: TimeSpan?

  @Option(
    help: ArgumentHelp("Disk space for pulled images (default: 20GiB)", valueName: "size"),
    transform: { try Quantity.bytes($0, field: "") }
  )
  var imageCache: Int64?

  func validate() throws {
    _ = try programs()
    if let fetchTimeout, fetchTimeout < .milliseconds(100) {
      throw UsageError.outOfRange("--fetch-timeout", Quantity.text(fetchTimeout), use: "100ms or more")
    }
  }

  /// The drivers of `--driver`, with absolute paths.
  private func programs() throws -> [(name: String, path: String)] {
    var programs: [(name: String, path: String)] = []
    for text in drivers {
      let parts = text.split(separator: "=", maxSplits: 1).map(String.init)
      guard parts.count == 2 else {
        throw UsageError(
          "invalid value \(text.quoted) for --driver",
          hint: "write NAME=PROGRAM, such as jail=/opt/bin/jail; built-in drivers need no option"
        )
      }
      try ContainerSpec.validate(driver: parts[0], field: "--driver")
      guard !programs.contains(where: { $0.name == parts[0] }) else {
        throw UsageError("--driver \(parts[0]) is given twice", hint: "keep one of them")
      }
      // Links stay as they are, because a program may act on the name that it is called by.
      let path = parts[1].hasPrefix("/") ? parts[1] : "\(try wholePath("."))/\(parts[1])"
      var fileStatus = stat()
      guard stat(path, &fileStatus) == 0, fileStatus.st_mode & S_IFMT == S_IFREG, access(path, X_OK) == 0
      else {
        throw UsageError(
          "the program \(parts[1].quoted) of --driver \(parts[0]) isn't an executable file",
          hint: "check the path, and make the file executable with `chmod +x`"
        )
      }
      try FileTrust.check(program: path, field: "--driver")
      programs.append((parts[0], path))
    }
    return programs
  }

  /// The names of the given options.
  var names: [String] {
    [
      ("--driver", !drivers.isEmpty), ("--fetch-timeout", fetchTimeout != nil),
      ("--keep-images", keepImages != nil), ("--image-cache", imageCache != nil),
    ].filter(\.1).map(\.0)
  }

  /// The options for another process of this program.
  func arguments() throws -> [String] {
    var arguments = try programs().flatMap { ["--driver", "\($0.name)=\($0.path)"] }
    if let fetchTimeout { arguments += ["--fetch-timeout", "\(fetchTimeout.microseconds)us"] }
    if let keepImages { arguments += ["--keep-images", "\(keepImages.microseconds)us"] }
    if let imageCache { arguments += ["--image-cache", "\(imageCache)B"] }
    return arguments
  }

  func options() throws -> DriverOptions {
    DriverOptions(
      programs: try programs(),
      builtIn: Executable.beside("reeve-driver"),
      fetchTimeout: fetchTimeout,
      imageLifetime: keepImages,
      imageBytes: imageCache
    )
  }
}
