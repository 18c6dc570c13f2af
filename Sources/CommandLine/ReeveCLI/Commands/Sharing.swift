import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveMaster
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct Frameworks: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "frameworks",
    abstract: "List frameworks and their shares, or remove one",
    discussion: """
      Example:
        reeve frameworks -o wide  List frameworks with a full explanation
      """,
    subcommands: [ListFrameworks.self, RemoveFramework.self],
    defaultSubcommand: ListFrameworks.self
  )
}

struct ListFrameworks: Command {
  static let configuration = CommandConfiguration(
    commandName: "list",
    abstract: "List frameworks and their shares",
    discussion: """
      `batch` is the built-in framework, which owns the queue. A share is the largest fraction of any \
      resource, such as CPUs or GPUs, that a framework has or is offered. REASON says why a framework gets \
      no more resources.
      """
  )

  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let frameworks = try await connection.with { try await $0.frameworks() }
    let output = ListOutput<FrameworkRow>(list.format)
    output.page(frameworks.sorted { $0.createTime.wall < $1.createTime.wall }.map { FrameworkRow($0) })
    output.end()
    return ExitStatus.done
  }
}

struct RemoveFramework: Command {
  static let configuration = CommandConfiguration(
    commandName: "remove",
    abstract: "Remove a framework permanently, and cancel its tasks",
    discussion: """
      Example:
        reeve frameworks remove wordcount
      """
  )

  @Argument(help: ArgumentHelp("ID of the framework, as `reeve frameworks` lists it", valueName: "framework"))
  var framework: String

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let request = Reeve_Api_V1_RemoveFrameworkRequest.with { $0.frameworkID = framework }
    let endedJobs = try await connection.change {
      Int(try await $0.cluster.removeFramework(request, options: $0.options).cancelledTaskCount)
    }
    output.report(
      [Field("framework", .text(framework)), Field("ended", .integer(endedJobs))],
      line: "removed framework \(framework)"
        + (endedJobs > 0 ? ", cancelling \(Amounts.count(endedJobs, "task"))" : "")
    )
    return ExitStatus.done
  }
}

struct Offers: Command {
  static let configuration = CommandConfiguration(
    commandName: "offers",
    abstract: "List offers that frameworks haven't answered yet",
    discussion: """
      Example:
        reeve offers
      """
  )

  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let offers = try await connection.with { try await $0.offers() }
    let output = ListOutput<OfferRow>(list.format)
    output.page(offers.map { OfferRow($0) })
    output.end()
    return ExitStatus.done
  }
}

struct Roles: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "roles",
    abstract: "List roles and their shares, or set weights and quotas",
    discussion: """
      Examples:
        reeve roles --users                  List the shares of users
        reeve roles set research --weight 2  Double a role's fair share
      """,
    subcommands: [ListRoles.self, SetRole.self, ForgetRole.self],
    defaultSubcommand: ListRoles.self
  )
}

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
      Resources that you don't name aren't limited. The change applies at once.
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
      if let quota = change.guarantee { $0.guarantee = Self.message(of: quota) }
      if let quota = change.limit { $0.limit = Self.message(of: quota) }
    }
    let updated = try await connection.change {
      try await $0.cluster.updateRole(request, options: $0.options)
    }
    output.report(RoleRow(updated).fields, line: "updated role \(role)")
    return ExitStatus.done
  }

  private static func message(of quota: RoleChange.Quota) -> Reeve_Api_V1_Quota {
    guard case .amounts(let standard, let custom) = quota else { return Reeve_Api_V1_Quota() }
    return Reeve_Api_V1_Quota(ResourceQuota(standard, custom: custom))
  }

  private static func weight(_ text: String) throws -> Double {
    guard let weight = Double(text) else {
      throw UsageError("invalid weight \(text.quoted)", hint: "use a number above 0, such as 2 or 0.5")
    }
    return weight
  }
}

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
