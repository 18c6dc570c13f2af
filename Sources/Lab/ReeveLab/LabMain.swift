import ArgumentParser
import Glibc
import ReeveCLI

/// The program `reeve-lab`. `reeve` starts it with its own words for commands that few users need.
@main enum LabMain {
  static func main() async {
    await CommandProcess.run(Lab.self, prepare: prepare) { try Lab.parseAsRoot($0) }
  }

  private static func prepare(_ words: inout [String]) {
    // Workflow tasks skip the parser, because each of them is a process of this program.
    if let status = SyntheticTask.perform(words) { exit(status) }
  }
}

/// The commands of `reeve-lab`. Its help and its errors speak of `reeve`.
private struct Lab: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: Reeve.configuration.commandName,
    abstract: "Measure and simulate clusters",
    version: Reeve.configuration.version,
    subcommands: [BenchCommand.self, Simulate.self, WorkflowCommand.self]
  )
}
