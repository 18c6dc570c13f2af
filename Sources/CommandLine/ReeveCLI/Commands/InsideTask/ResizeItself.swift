import ArgumentParser
import Foundation
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput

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

  func validate() throws {
    if size.change.isEmpty {
      throw UsageError(
        "missing new resources",
        hint: "give --memory, --cpus or --disk, such as --memory +2GiB"
      )
    }
  }

  @concurrent func perform() async throws -> Int32 {
    let agent = try connection.connectToAgent()
    StandardOutput.write(try agent.resize(size.change).line + "\n")
    return ExitStatus.done
  }
}
