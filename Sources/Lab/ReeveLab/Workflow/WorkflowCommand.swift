import ArgumentParser

struct WorkflowCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "workflow",
    abstract: "Replay recorded workflows",
    discussion: """
      Example:
        reeve workflow run montage.json

      To run your own workflow, use `reeve submit -f FILE`.
      """,
    subcommands: [WorkflowRun.self, SyntheticTask.self]
  )
}
