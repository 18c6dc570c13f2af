import ArgumentParser
import Foundation
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput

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
    let agent = try connection.connectToAgent()
    try agent.saveCheckpoint()
    return ExitStatus.done
  }
}
