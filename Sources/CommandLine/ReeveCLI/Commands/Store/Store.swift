import ArgumentParser

struct Store: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "store",
    abstract: "Check the journal of a cluster, or replace a lost one",
    discussion: """
      Example:
        reeve store check --data /var/lib/reeve
      """,
    subcommands: [CheckStore.self, ResetStore.self]
  )
}
