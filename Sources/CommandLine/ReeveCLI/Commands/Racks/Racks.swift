import ArgumentParser

struct Racks: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "racks",
    abstract: "List racks, or move them to another rack scheduler",
    discussion: """
      Example:
        reeve racks -o wide  List racks with the addresses of their schedulers
      """,
    subcommands: [ListRacks.self, MoveRack.self],
    defaultSubcommand: ListRacks.self
  )
}
