import ArgumentParser
import ReeveClient
import ReeveModel
import ReeveOutput

struct Explain: Verb {
  static let configuration = CommandConfiguration(
    commandName: "explain",
    abstract: "Say why a task is waiting, or why it failed",
    discussion: """
      Examples:
        reeve explain last          Explain your newest job, if it has one task
        reeve explain nightly/join  Explain one task of a workflow

      The first line has a code for scripts. For a queued task, you also see how many tasks are ahead of \
      it. A table shows for each rack how many nodes match, how many are large enough, and how many such \
      tasks fit now.
      """
  )

  @Argument(help: Selector.taskHelp)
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
