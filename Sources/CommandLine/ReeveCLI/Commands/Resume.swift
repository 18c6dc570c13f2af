import ArgumentParser
import ReeveCommandClient

struct Resume: Command {
  static let configuration = CommandConfiguration(
    commandName: "resume",
    abstract: "Let suspended tasks continue",
    discussion: """
      Example:
        reeve resume training  End the suspension of this job

      Only operators can resume tasks. To reuse the results of an earlier job, see `reeve submit --resume`.
      """
  )

  @OptionGroup var selection: SelectionOptions
  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    try await selection.execute(.resume, output, nothing: "nothing to resume: no selected task is suspended")
    {
      "resuming \($0)"
    }
  }
}
