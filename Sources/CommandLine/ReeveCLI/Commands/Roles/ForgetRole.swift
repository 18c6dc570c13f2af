import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct ForgetRole: Command {
  static let configuration = CommandConfiguration(
    commandName: "forget",
    abstract: "Reset a role to weight 1, without guarantee and limit",
    discussion: """
      Example:
        reeve roles forget research
      """
  )

  @Argument(help: ArgumentHelp("Name of the role, as `reeve roles` lists it", valueName: "role")) var role:
    String

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let request = Reeve_Api_V1_ResetRoleRequest.with { $0.role = role }
    _ = try await connection.change { try await $0.cluster.resetRole(request, options: $0.options) }
    output.report([Field("role", .text(role))], line: "reset role \(role)")
    return ExitStatus.done
  }
}
