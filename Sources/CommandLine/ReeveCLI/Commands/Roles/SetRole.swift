import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveMaster
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct SetRole: Command {
  static let configuration = CommandConfiguration(
    commandName: "set",
    abstract: "Set the weight, guarantee or limit of a role",
    discussion: """
      Examples:
        reeve roles set research --weight 2
        reeve roles set research --guarantee cpus=64,memory=256GiB --limit cpus=512,gpu=4
        reeve roles set research --limit none

      A role below its guarantee takes precedence over others, and no role gets more than its limit. \
      Resources that you don't name keep their amounts, and gpu=none removes one. The change applies at once.
      """
  )

  @Argument(help: ArgumentHelp("Name of the role, which can be new", valueName: "role"))
  var role: String

  @Option(
    help: ArgumentHelp("Weight above 0, compared with other roles (default: 1)", valueName: "number")
  )
  var weight: String?

  @Option(
    help: ArgumentHelp("Resources that the role gets first, or `none`", valueName: "amounts")
  )
  var guarantee: String?

  @Option(
    help: ArgumentHelp("Largest amount of resources that the role can get, or `none`", valueName: "amounts")
  )
  var limit: String?

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let change = RoleChange(
      name: role,
      weight: try weight.map(Self.weight),
      guarantee: try guarantee.map { try RoleChange.Quota(parsing: $0, field: "guarantee") },
      limit: try limit.map { try RoleChange.Quota(parsing: $0, field: "limit") }
    )
    try change.validate()
    let request = Reeve_Api_V1_UpdateRoleRequest.with {
      $0.role = role
      if let weight = change.weight { $0.weight = weight }
      if let quota = change.guarantee { $0.guarantee = Reeve_Api_V1_Quota(quota.change) }
      if let quota = change.limit { $0.limit = Reeve_Api_V1_Quota(quota.change) }
    }
    let updatedRole = try await connection.change {
      try await $0.cluster.updateRole(request, options: $0.options)
    }
    output.report(RoleRow(updatedRole).fields, line: "updated role \(role)")
    for warning in updatedRole.warnings { StandardError.notice(warning) }
    return ExitStatus.done
  }

  private static func weight(_ text: String) throws -> Double {
    guard let weight = Double(text) else {
      throw UsageError("invalid weight \(text.quoted)", hint: "use a number above 0, such as 2 or 0.5")
    }
    return weight
  }
}
