import ArgumentParser
import Foundation
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput

struct InsideTask: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "task",
    abstract: "Report progress or publish files from inside a task",
    discussion: """
      Examples:
        reeve task progress 40% 'reading input'  Report progress
        reeve task output rows=1042              Pass a value to later tasks
      """,
    subcommands: [
      ReportProgress.self, SetOutputs.self, PublishFiles.self, SaveCheckpoint.self, AwaitWarning.self,
      ResizeItself.self,
    ]
  )
}

extension ConnectTimeoutOption {
  /// Connects to the agent of the task that this process belongs to.
  fileprivate func line() throws -> TaskSocketClient {
    try TaskSocketClient(ProcessInfo.processInfo.environment, outagePolicy: try outagePolicy)
  }
}

struct ReportProgress: Command {
  static let configuration = CommandConfiguration(
    commandName: "progress",
    abstract: "Report the progress of this task to `reeve show`",
    discussion: """
      Example:
        reeve task progress 40% 'reading input'
      """
  )

  @Argument(help: "Progress from 0 to 1, or as 40%") var fraction: String
  @Argument(help: "A message of one line") var message: String = ""

  func validate() throws { _ = try progress() }

  private func progress() throws(Refusal) -> TaskProgress {
    let isPercentage = fraction.hasSuffix("%")
    let number = Double(isPercentage ? fraction.dropLast() : fraction[...]) ?? .nan
    return try TaskProgress(fraction: isPercentage ? number / 100 : number, message: message)
  }

  @OptionGroup var connection: ConnectTimeoutOption

  @concurrent func perform() async throws -> Int32 {
    try connection.line().reportProgress(try progress())
    return ExitStatus.done
  }
}

struct SetOutputs: Command {
  static let configuration = CommandConfiguration(
    commandName: "output",
    abstract: "Set values for tasks that depend on this one",
    discussion: """
      Example:
        reeve task output rows=1042

      If this task is called `fetch` and completes, `%{fetch.rows}` is 1042 in later tasks.
      """
  )

  @Argument(
    help: ArgumentHelp("Values to set. If you repeat a key, the last value counts", valueName: "key=value")
  )
  var values: [String]

  func validate() throws { _ = try outputs() }

  private func outputs() throws(Refusal) -> TaskOutputs {
    var outputs = TaskOutputs()
    for text in values {
      guard let value = TaskTemplate.Variable(parsing: text) else {
        throw Refusal(.invalid, "invalid value \(text.quoted)", hint: "write KEY=VALUE, such as rows=1042")
      }
      try outputs.set([value])
    }
    return outputs
  }

  @OptionGroup var connection: ConnectTimeoutOption

  @concurrent func perform() async throws -> Int32 {
    try connection.line().set(try outputs())
    return ExitStatus.done
  }
}

struct PublishFiles: Command {
  static let configuration = CommandConfiguration(
    commandName: "publish",
    abstract: "Let other tasks read files before this task has ended",
    discussion: """
      Example:
        reeve task publish part-1.csv

      A published file stays available even if the task fails later.
      """
  )

  @Argument(help: ArgumentHelp("Paths in the sandbox", valueName: "path")) var paths: [String]

  @OptionGroup var connection: ConnectTimeoutOption

  @concurrent func perform() async throws -> Int32 {
    try connection.line().publish(paths)
    return ExitStatus.done
  }
}

struct SaveCheckpoint: Command {
  static let configuration = CommandConfiguration(
    commandName: "checkpoint",
    abstract: "Save the checkpoint of this task now",
    discussion: """
      Example:
        reeve task checkpoint

      The task must have been submitted with --checkpoint.
      """
  )

  @OptionGroup var connection: ConnectTimeoutOption

  @concurrent func perform() async throws -> Int32 {
    try connection.line().saveCheckpoint()
    return ExitStatus.done
  }
}

struct ResizeItself: Command {
  static let configuration = CommandConfiguration(
    commandName: "resize",
    abstract: "Change the resources of this task, and print them",
    discussion: """
      Example:
        reeve task resize --memory +2GiB
      """
  )

  @OptionGroup var size: ResizeOptions

  @OptionGroup var connection: ConnectTimeoutOption

  @concurrent func perform() async throws -> Int32 {
    StandardOutput.write(try connection.line().resize(size.change).line)
    return ExitStatus.done
  }
}

struct AwaitWarning: Command {
  static let configuration = CommandConfiguration(
    commandName: "warning",
    abstract: "Wait until this task is about to be stopped",
    discussion: """
      Example:
        reeve task warning && ./save-state

      The command prints the reason and the remaining time, such as `preempted 5s`.
      """
  )

  @OptionGroup var connection: ConnectTimeoutOption

  @concurrent func perform() async throws -> Int32 {
    let (reason, remainingTime) = try connection.line().awaitWarning()
    StandardOutput.write("\(reason) \(Quantity.text(remainingTime))\n")
    return ExitStatus.done
  }
}
