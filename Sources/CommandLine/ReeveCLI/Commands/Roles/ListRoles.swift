import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct ListRoles: Command {
  static let configuration = CommandConfiguration(
    commandName: "list",
    abstract: "List roles and their shares",
    discussion: """
      Each job and framework belongs to one role, by default to `batch`. Roles share the cluster by their \
      weights (Dominant Resource Fairness). SHARE 1H and FAIR 1H are averages of the last hour under the \
      current leader.
      """
  )

  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let roles = try await connection.with { try await $0.roles() }
    let output = ListOutput<RoleRow>(list.format)
    output.page(roles.sorted { $0.name < $1.name }.map { RoleRow($0) })
    output.end()
    return ExitStatus.done
  }
}
