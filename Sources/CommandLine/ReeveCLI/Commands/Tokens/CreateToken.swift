import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveMaster
import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf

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
    let response = try await connection.change(fields: ["lifetime": "expires"]) {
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
