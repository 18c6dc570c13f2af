import ArgumentParser
import Foundation
import ReeveClient
import ReeveModel
import ReeveOutput

struct InsideTask: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "task",
    abstract: "Report progress, publish files or request memory, from inside a task",
    subcommands: [
      ReportProgress.self, SetOutputs.self, PublishFiles.self, SaveCheckpoint.self, AwaitWarning.self,
      ResizeItself.self,
    ]
  )
}

extension ConnectionOptions {
  /// Connects to the agent of the task that this process belongs to.
  fileprivate func line() throws -> TaskSocketClient {
    try TaskSocketClient(ProcessInfo.processInfo.environment, outagePolicy: try outagePolicy)
  }
}

struct ReportProgress: Verb {
  static let configuration = CommandConfiguration(
    commandName: "progress",
    abstract: "Report the progress of this task to `reeve show`"
  )

  @Argument(help: "Progress from 0 to 1, or as 40%") var fraction: String
  @Argument(help: "A message of one line") var message: String = ""

  func validate() throws {
    do throws(Refusal) { _ = try progress() } catch { throw ValidationError("\(error)") }
  }

  private func progress() throws(Refusal) -> TaskProgress {
    let isPercentage = fraction.hasSuffix("%")
    let number = Double(isPercentage ? fraction.dropLast() : fraction[...]) ?? .nan
    return try TaskProgress(fraction: isPercentage ? number / 100 : number, message: message)
  }

  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    try connection.line().tell(try progress())
    return ExitStatus.done
  }
}

struct SetOutputs: Verb {
  static let configuration = CommandConfiguration(
    commandName: "output",
    abstract: "Set values that other tasks get when this one has completed",
    discussion: """
      With `reeve task output rows=1042` in the task `fetch`, `%{fetch.rows}` is 1042 in later tasks.
      """
  )

  @Argument(help: ArgumentHelp("If you repeat a key, the last value counts", valueName: "key=value"))
  var values: [String]

  func validate() throws {
    do throws(Refusal) { _ = try outputs() } catch { throw ValidationError("\(error)") }
  }

  private func outputs() throws(Refusal) -> TaskOutputs {
    var outputs = TaskOutputs()
    for text in values {
      guard let value = TaskTemplate.Variable(parsing: text) else {
        throw Refusal(.invalid, "\(text.quoted) is not KEY=VALUE, such as rows=1042.")
      }
      try outputs.set([value])
    }
    return outputs
  }

  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    try connection.line().set(try outputs())
    return ExitStatus.done
  }
}

struct PublishFiles: Verb {
  static let configuration = CommandConfiguration(
    commandName: "publish",
    abstract: "Let other tasks read files of this one before it has ended"
  )

  @Argument(help: "Paths in the sandbox") var paths: [String]

  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    try connection.line().publish(paths)
    return ExitStatus.done
  }
}

struct SaveCheckpoint: Verb {
  static let configuration = CommandConfiguration(
    commandName: "checkpoint",
    abstract: "Save the checkpoint of this task now"
  )

  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    try connection.line().saveCheckpoint()
    return ExitStatus.done
  }
}

struct ResizeItself: Verb {
  static let configuration = CommandConfiguration(
    commandName: "resize",
    abstract: "Change the resources of this task, and print them"
  )

  @OptionGroup var size: ResizeOptions

  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    StandardOutput.write(try connection.line().resize(size.change).line)
    return ExitStatus.done
  }
}

struct AwaitWarning: Verb {
  static let configuration = CommandConfiguration(
    commandName: "warning",
    abstract: "Wait until this task is asked to end, and print the reason and the remaining time",
    discussion: "For example, it prints `preempted 5s`."
  )

  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let (reason, left) = try connection.line().awaitWarning()
    StandardOutput.write("\(reason) \(Quantity.text(left))\n")
    return ExitStatus.done
  }
}
