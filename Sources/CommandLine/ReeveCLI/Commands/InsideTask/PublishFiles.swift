import ArgumentParser
import Foundation
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput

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
    let agent = try connection.connectToAgent()
    try agent.publish(paths.map(DeclaredPath.file))
    return ExitStatus.done
  }
}
