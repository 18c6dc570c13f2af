import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import SwiftProtobuf

struct Cancel: Command {
  static let configuration = CommandConfiguration(
    commandName: "cancel",
    abstract: "Cancel jobs or tasks",
    discussion: """
      Examples:
        reeve cancel last                     Cancel your newest job
        reeve cancel nightly.10-20            Cancel some tasks of an array
        reeve cancel nightly --state pending  Let running tasks finish

      Running tasks get SIGTERM, and SIGKILL after their grace period. Tasks that have ended don't change.
      """
  )

  @OptionGroup var selection: SelectionOptions
  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    try await selection.execute(.cancel, output, nothing: "nothing to cancel: all selected tasks have ended")
    {
      "cancelling \($0)"
    }
  }
}
