import ArgumentParser
import Foundation
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput

struct SetOutputs: Command {
  static let configuration = CommandConfiguration(
    commandName: "output",
    abstract: "Set values for tasks that depend on this one",
    discussion: """
      Example:
        reeve task output rows=1042

      If this task is called `fetch` and completes, `%{fetch.rows}` is 1042 in later tasks.
      """
  )

  @Argument(
    help: ArgumentHelp("Values to set. If you repeat a key, the last value counts", valueName: "key=value")
  )
  var values: [String]

  func validate() throws { _ = try outputs() }

  private func outputs() throws(Refusal) -> TaskOutputs {
    let variables = try values.map { text throws(Refusal) in
      guard let variable = TaskTemplate.Variable(parsing: text) else {
        throw Refusal(.invalid, "invalid value \(text.quoted)", hint: "write KEY=VALUE, such as rows=1042")
      }
      return variable
    }
    var outputs = TaskOutputs()
    try outputs.set(variables)
    return outputs
  }

  @OptionGroup var connection: ConnectTimeoutOption

  @concurrent func perform() async throws -> Int32 {
    let agent = try connection.connectToAgent()
    try agent.set(try outputs())
    return ExitStatus.done
  }
}
