import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf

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
