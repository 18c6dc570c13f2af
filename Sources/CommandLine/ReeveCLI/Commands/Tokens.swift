import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveMaster
import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf

struct Tokens: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "token",
    abstract: "Create, list, print or revoke tokens",
    discussion: """
      Examples:
        reeve token                    List the tokens
        reeve token create --user ada  Print a login for ada
      """,
    subcommands: [ListTokens.self, CreateToken.self, PrintToken.self, RevokeToken.self],
    defaultSubcommand: ListTokens.self
  )
}

struct PrintToken: Command {
  static let configuration = CommandConfiguration(
    commandName: "print",
    abstract: "Print your own token, for curl and other programs",
    discussion: """
      Example:
        reeve token print --header | curl -H @- http://127.0.0.1:8080/v1/jobs

      The token has your rights, so keep it secret. On the master's machine, it expires after an hour \
      or, for the cluster's owner, after two days.
      """
  )

  @Flag(help: "Print the whole HTTP header")
  var header = false

  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    guard let token = try await connection.cluster().credentials.userToken() else {
      throw Refusal(.denied, "you have no token", hint: "log in with `reeve login FILE`")
    }
    StandardOutput.write((header ? "Authorization: Bearer " : "") + token + "\n")
    StandardOutput.flush()
    return ExitStatus.done
  }
}

struct CreateToken: Command {
  static let configuration = CommandConfiguration(
    commandName: "create",
    abstract: "Print a login for a user on another machine",
    discussion: """
      Example:
        (umask 077; reeve token create --user ada > ada.login)

      Send the file to the user, who stores it with `reeve login ada.login`. Keep it secret, like a \
      password.
      """
  )

  @Option(help: ArgumentHelp("Name of the user's account on the nodes", valueName: "name"))
  var user: String

  @Option(
    help: ArgumentHelp("Access level: viewer, user or operator (default: user)", valueName: "level"),
    transform: { text in
      guard let level = AccessLevel(rawValue: text) else {
        throw UsageError("invalid access level \(text.quoted)", hint: "use viewer, user or operator")
      }
      return level
    }
  )
  var access: AccessLevel?

  @Option(
    help: ArgumentHelp("Time until the token expires (default: 30d)", valueName: "time"),
    transform: TaskOptions.span
  )
  var expires: TimeSpan?

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  func validate() throws { try check(user, of: "user", as: "--user") }

  @concurrent func perform() async throws -> Int32 {
    let request = Reeve_Api_V1_CreateTokenRequest.with {
      $0.user = user
      $0.accessLevel = Reeve_Api_V1_AccessLevel.allCases.first { $0.shown == access?.rawValue } ?? .user
      if let expires { $0.lifetime = Google_Protobuf_Duration(expires) }
    }
    let response = try await connection.change(once: true, fields: ["lifetime": "expires"]) {
      try await $0.cluster.createToken(request, options: $0.options)
    }
    let login = try ClusterLogin(parsing: response.login, from: "the answer")
    output.report(
      TokenRow(response.token).fields + [Field("login", .text(login.text))],
      line: login.text.last == "\n" ? String(login.text.dropLast()) : login.text
    )
    if !output.json { warnIfLocal(login.addresses) }
    return ExitStatus.done
  }
}

/// Warns if other machines can't use a login or an invitation with these addresses.
func warnIfLocal(_ addresses: [Address]) {
  guard addresses.allSatisfy(\.isLoopback) else { return }
  StandardError.notice(
    "the cluster listens only on \(addresses.list), so other machines can't reach it",
    hint:
      "restart it with an address of this machine, such as --address 10.0.0.1:7070, and repeat this command"
  )
}

struct ListTokens: Command {
  static let configuration = CommandConfiguration(
    commandName: "list",
    abstract: "List the tokens and invitations that haven't expired"
  )

  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let tokens = try await connection.with { try await $0.tokens() }
    let output = ListOutput<TokenRow>(list.format)
    output.page(tokens.sorted { $0.expireTime.wall < $1.expireTime.wall }.map { TokenRow($0) })
    output.end()
    return ExitStatus.done
  }
}

struct RevokeToken: Command {
  static let configuration = CommandConfiguration(
    commandName: "revoke",
    abstract: "Revoke a token or an invitation",
    discussion: """
      Example:
        reeve token revoke 5f3a9c0e12b47d68

      Connections with the token are closed at once. The jobs of its user continue.
      """
  )

  @Argument(
    help: "ID, as `reeve token list` prints it",
    transform: { text in
      guard let id = UInt64(text, radix: 16) else {
        throw UsageError("invalid ID \(text.quoted)", hint: "use an ID from `reeve token list`")
      }
      return id
    }
  )
  var id: UInt64

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let request = Reeve_Api_V1_RevokeTokenRequest.with { $0.tokenID = CredentialRecord.text(ofID: id) }
    let token = try await connection.change(once: true) {
      try await $0.cluster.revokeToken(request, options: $0.options)
    }
    let row = TokenRow(token)
    output.report(row.fields, line: "\(row.state) \(row.selector) revoked")
    return ExitStatus.done
  }
}
