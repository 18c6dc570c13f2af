import ArgumentParser

struct Pools: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "pools",
    abstract: "Start machines when tasks wait, and stop idle ones",
    discussion: """
      Examples:
        reeve pools                      List pools with their machines and costs
        reeve pools set -f pools.yaml    Add or replace the pools of a file
        reeve pools limit --machines 50  Allow 50 machines in all pools together
      """,
    subcommands: [ListPools.self, SetPools.self, RemovePool.self, LimitPools.self],
    defaultSubcommand: ListPools.self
  )
}
