import ArgumentParser
import ReeveClient
import ReeveModel
import ReeveOutput

struct Explain: Verb {
  static let configuration = CommandConfiguration(
    commandName: "explain",
    abstract: "Say why a task is waiting, or why it failed",
    discussion: """
      The first line has a code for scripts. For a task in the queue, you also see how many tasks are \
      ahead of it. For each rack, you see how many nodes match its constraints, how many of these are \
      large enough, and how many such tasks could start now.
      """
  )

  @Argument(help: ArgumentHelp("JOB/TASK, JOB.17 of its array, or a job with one task", valueName: "task"))
  var what: Selector

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  func validate() throws { try what.check() }

  @concurrent func perform() async throws -> Int32 {
    try await connection.with { client in
      let explanation = ExplanationSheet(try await client.explain(try await what.resolve(client)))
      StandardOutput.write(
        output.json ? JSON.pretty(.object(explanation.fields)) + "\n" : explanation.text
      )
      StandardOutput.flush()
      return ExitStatus.done
    }
  }
}
