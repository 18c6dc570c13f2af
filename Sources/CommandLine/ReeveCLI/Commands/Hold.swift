import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import SwiftProtobuf

struct Hold: Command {
  static let configuration = CommandConfiguration(
    commandName: "hold",
    abstract: "Keep tasks from starting until you release them",
    discussion: """
      Example:
        reeve hold nightly  Start no more tasks of this job

      Running tasks continue, and so do tasks that are already starting. `reeve release` ends the hold.
      """
  )

  @OptionGroup var selection: SelectionOptions
  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    try await selection.execute(.hold, output, nothing: "nothing to hold: no selected task is pending") {
      "holding \($0)"
    }
  }
}
