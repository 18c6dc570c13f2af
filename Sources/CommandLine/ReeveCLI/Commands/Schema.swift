import ArgumentParser
import ReeveJobFile

struct Schema: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "schema",
    abstract: "Print the JSON Schema of job files",
    discussion: """
      Example:
        reeve schema > job.schema.json

      Editors use the schema (draft 2020-12) to complete and explain keys. `reeve submit --dry-run` also \
      checks rules that a schema can't express.
      """
  )

  func run() { StandardOutput.write(jobFileSchema()) }
}
