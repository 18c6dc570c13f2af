import ArgumentParser
import ReeveAPI
import ReeveCommandClient

struct SendSignal: Command {
  static let configuration = CommandConfiguration(
    commandName: "signal",
    abstract: "Send a signal to running tasks",
    discussion: """
      Examples:
        reeve signal USR1 training          Signal the command of each task
        reeve signal HUP training --to all  Signal all their processes

      A process without a handler dies of most signals. STOP doesn't stop the time limit.
      """
  )

  enum Target: String, ExpressibleByArgument, CaseIterable { case command, steps, all }

  @Argument(help: "A name such as USR1, or a number")
  var signal: String

  @Option(help: ArgumentHelp("The command, the ranks of srun, or all processes", valueName: "target"))
  var to = Target.command

  @OptionGroup var selection: SelectionOptions
  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    let target: Reeve_Api_V1_SignalTarget = to == .all ? .all : to == .steps ? .steps : .command
    return try await selection.execute(
      .signal(signal, target),
      output,
      nothing: "nothing to signal: no selected task is running"
    ) {
      "signalling \($0)"
    }
  }
}
