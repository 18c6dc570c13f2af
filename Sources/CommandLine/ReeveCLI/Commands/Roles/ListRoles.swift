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
      Each framework belongs to a role, and the queue belongs to `batch`. Roles share the cluster by their \
      weights (Dominant Resource Fairness). SHARE 1H and FAIR 1H are averages of the last hour under the \
      current leader.
      """
  )

  @Flag(
    help: "List users instead, with their shares and fair shares"
  )
  var users = false

  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    if users { return try await listUsers() }
    let roles = try await connection.with { try await $0.roles() }
    let output = ListOutput<RoleRow>(list.format)
    output.page(roles.sorted { $0.name < $1.name }.map { RoleRow($0) })
    output.end()
    return ExitStatus.done
  }

  @concurrent private func listUsers() async throws -> Int32 {
    let users = try await connection.with { try await $0.users() }
    let output = ListOutput<UserRow>(list.format)
    output.page(users.sorted { $0.name < $1.name }.map { UserRow($0) })
    output.end()
    return ExitStatus.done
  }
}
