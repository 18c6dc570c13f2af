import ArgumentParser
import ReeveCommandClient

struct Suspend: Command {
  static let configuration = CommandConfiguration(
    commandName: "suspend",
    abstract: "Pause running tasks until you resume them",
    discussion: """
      Example:
        reeve suspend training  Pause all processes of this job

      Only operators can suspend tasks. A suspended task keeps its resources, and its time limit stands still. \
      `reeve resume` lets it continue.
      """
  )

  @OptionGroup var selection: SelectionOptions
  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    try await selection.execute(.suspend, output, nothing: "nothing to suspend: no selected task is running")
    {
      "suspending \($0)"
    }
  }
}
