import ArgumentParser
import ReeveJobFile

struct Schema: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "schema",
    abstract: "Print the JSON Schema of job files",
    discussion: """
      Editors use it to complete and explain the keys (draft 2020-12). `reeve submit --dry-run` also \
      checks rules that a schema can't express.
      """
  )

  func run() { StandardOutput.write(jobFileSchema()) }
}
