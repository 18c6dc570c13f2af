import ArgumentParser

struct Masters: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "masters",
    abstract: "List masters, or promote one to leader",
    discussion: """
      Examples:
        reeve masters          List the leader and the standbys
        reeve masters promote  Make a standby the leader
      """,
    subcommands: [ListMasters.self, PromoteMaster.self],
    defaultSubcommand: ListMasters.self
  )
}
