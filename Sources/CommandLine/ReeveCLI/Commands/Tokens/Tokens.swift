import ArgumentParser

struct Tokens: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "token",
    abstract: "Create, list, print, revoke or replace tokens",
    discussion: """
      Examples:
        reeve token                    List the tokens
        reeve token create --user ada  Print a login for ada
      """,
    subcommands: [ListTokens.self, CreateToken.self, PrintToken.self, RevokeToken.self, ReplaceToken.self],
    defaultSubcommand: ListTokens.self
  )
}
