import ArgumentParser

struct Frameworks: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "frameworks",
    abstract: "List frameworks and their shares, or remove one",
    discussion: """
      Example:
        reeve frameworks -o wide  List frameworks with a full explanation
      """,
    subcommands: [ListFrameworks.self, RemoveFramework.self],
    defaultSubcommand: ListFrameworks.self
  )
}
