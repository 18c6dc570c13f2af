import ArgumentParser
import Foundation
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput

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
    let agent = try connection.connectToAgent()
    let (reason, remainingTime) = try agent.awaitWarning()
    StandardOutput.write("\(reason) \(Quantity.text(remainingTime))\n")
    return ExitStatus.done
  }
}
