import ArgumentParser

struct Roles: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "roles",
    abstract: "List roles and their shares, or set weights and quotas",
    discussion: """
      Examples:
        reeve roles                          List the shares of roles
        reeve roles set research --weight 2  Double a role's fair share
      """,
    subcommands: [ListRoles.self, SetRole.self, ForgetRole.self],
    defaultSubcommand: ListRoles.self
  )
}
