import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf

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
    let token = try await connection.change {
      try await $0.cluster.revokeToken(request, options: $0.options)
    }
    let row = TokenRow(token)
    output.report(row.fields, line: "\(row.state) \(row.selector) revoked")
    return ExitStatus.done
  }
}
