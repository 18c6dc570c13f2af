import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveMaster
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct Users: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "users",
    abstract: "List users and their shares, or set their limits",
    discussion: """
      Examples:
        reeve users show ada                 Show the limits of a user
        reeve users set ada --limit cpus=64  Limit the user's running tasks
      """,
    subcommands: [ListUsers.self, ShowUser.self, SetUser.self],
    defaultSubcommand: ListUsers.self
  )
}

struct ListUsers: Command {
  static let configuration = CommandConfiguration(
    commandName: "list",
    abstract: "List users with running or ready tasks, or own limits",
    discussion: """
      Example:
        reeve users list -o wide
      """
  )

  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let users = try await connection.with { try await $0.users() }
    let output = ListOutput<UserRow>(list.format)
    output.page(users.map { UserRow($0) })
    output.end()
    return ExitStatus.done
  }
}

/// A user, or the defaults of all users.
struct UserChoice: ParsableArguments {
  @Argument(help: ArgumentHelp("Name of the user, which can be new", valueName: "user")) var user: String?
  @Flag(name: .customLong("default"), help: "Select the defaults of all users instead") var isDefault = false

  func name() throws(UsageError) -> String {
    guard (user == nil) == isDefault else {
      throw UsageError(
        isDefault ? "a user and --default exclude each other" : "missing user",
        hint: "name one user, or use --default"
      )
    }
    return user ?? UserRecord.defaultName
  }
}

struct ShowUser: Command {
  static let configuration = CommandConfiguration(
    commandName: "show",
    abstract: "Show the limits of a user, or your own",
    discussion: """
      Example:
        reeve users show ada
      """
  )

  @OptionGroup var choice: UserChoice
  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let name = choice.user == nil && !choice.isDefault ? nil : try choice.name()
    let row = UserRow(try await connection.with { try await $0.user(named: name) })
    output.report(row.fields, line: row.limitLines.joined(separator: "\n"))
    return ExitStatus.done
  }
}

struct SetUser: Command {
  static let configuration = CommandConfiguration(
    commandName: "set",
    abstract: "Set the limits of a user, or disable the user",
    discussion: """
      Examples:
        reeve users set --default --limit cpus=64,gpu=2 --max-time 2d
        reeve users set ada --limit none --max-priority 10
        reeve users set ada --roles imaging,batch
        reeve users set bob --disable

      The value `none` lifts a limit, also as in --limit gpu=none. Limits and resources that you don't name \
      stay as they are. Running tasks continue.

      Jobs and frameworks that name no role get the first one of --roles.
      """
  )

  @OptionGroup var choice: UserChoice
  @Option(help: ArgumentHelp("Most resources of all running tasks together", valueName: "amounts"))
  var limit: String?
  @Option(help: ArgumentHelp("Most pending tasks (default: 20000000)", valueName: "count"))
  var maxPending: String?
  @Option(
    help: ArgumentHelp("Most memory in the master (default: 64MiB)", valueName: "size")
  )
  var maxStored: String?
  @Option(help: ArgumentHelp("Most bytes of old jobs in the archive (default: 1GiB)", valueName: "size"))
  var maxArchived: String?
  @Option(help: ArgumentHelp("Time limit of new tasks without --time", valueName: "duration"))
  var defaultTime: String?
  @Option(help: ArgumentHelp("Longest time limit of a task", valueName: "duration"))
  var maxTime: String?
  @Option(help: ArgumentHelp("Memory of new tasks without --memory", valueName: "size"))
  var defaultMemory: String?
  @Option(
    parsing: .unconditional,
    help: ArgumentHelp("Highest priority that counts against other users (default: 0)", valueName: "number")
  )
  var maxPriority: String?
  @Option(
    help: ArgumentHelp(
      "Comma-separated roles that the user may use, or `*` (default: batch)",
      valueName: "names"
    )
  )
  var roles: String?
  @Option(help: ArgumentHelp("Most requests per second (default: 200)", valueName: "count"))
  var maxRequests: String?
  @Flag(help: "First return all limits to their defaults") var reset = false
  @Flag(help: "Reject new work, and start no pending tasks") var disable = false
  @Flag(help: "Undo --disable") var enable = false
  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    guard !(disable && enable) else {
      throw UsageError("--disable and --enable exclude each other", hint: "use one of them")
    }
    let request = try Reeve_Api_V1_UpdateUserRequest.with {
      $0.user = try choice.name()
      $0.limits = try limits()
      $0.resetLimits = reset
      if disable || enable { $0.disabled = disable }
    }
    let user = try await connection.change { try await $0.cluster.updateUser(request, options: $0.options) }
    var line = choice.isDefault ? "updated the defaults" : "updated user \(user.name)"
    if limit != nil, defaultMemory == nil, user.limits.hasDefaultMemoryBytes {
      line +=
        "\ntasks without --memory get \(Amounts.size(user.limits.defaultMemoryBytes)); change that with --default-memory"
    }
    output.report(UserRow(user).fields, line: line)
    for warning in user.warnings { StandardError.notice(warning) }
    return ExitStatus.done
  }

  private func limits() throws -> Reeve_Api_V1_UserLimits {
    var limits = Reeve_Api_V1_UserLimits()
    if let limit {
      limits.resources = Reeve_Api_V1_Quota(try RoleChange.Quota(parsing: limit, field: "--limit").change)
    }
    if let maxPending {
      limits.maxPendingTasks = try Self.number(maxPending, in: Limits.amounts, "--max-pending") ?? -1
    }
    if let maxArchived {
      limits.maxArchivedBytes =
        maxArchived == "none" ? -1 : try Quantity.bytes(maxArchived, field: "--max-archived")
    }
    if let maxStored {
      limits.maxStoredBytes = maxStored == "none" ? -1 : try Quantity.bytes(maxStored, field: "--max-stored")
    }
    if let defaultTime { limits.defaultTimeLimit = try Self.duration(defaultTime, "--default-time") }
    if let maxTime { limits.maxTimeLimit = try Self.duration(maxTime, "--max-time") }
    if let defaultMemory {
      limits.defaultMemoryBytes =
        defaultMemory == "none" ? -1 : try Quantity.bytes(defaultMemory, field: "--default-memory")
    }
    if let maxPriority {
      limits.maxPriority =
        try Self.number(maxPriority, in: Limits.priority, "--max-priority") ?? Limits.priority.upperBound
    }
    if let maxRequests {
      limits.maxRequestsPerSecond =
        try Self.number(maxRequests, in: UserLimits.requestRates, "--max-requests") ?? -1
    }
    guard roles != "none" else {
      throw UsageError("invalid role \"none\"", hint: "name roles, or use '*' for all")
    }
    limits.roles = roles?.split(separator: ",", omittingEmptySubsequences: false).map { String($0) } ?? []
    return limits
  }

  static func number<Number: FixedWidthInteger>(
    _ text: String,
    in range: ClosedRange<Number>,
    _ option: String
  ) throws -> Number? {
    if text == "none" { return nil }
    if let number = Number(text), range.contains(number) { return number }
    throw UsageError(
      "invalid number \(text.quoted) for \(option)",
      hint: "use \(range.lowerBound) to \(range.upperBound), or `none`"
    )
  }

  private static func duration(_ text: String, _ option: String) throws -> Google_Protobuf_Duration {
    if text == "none" { return Google_Protobuf_Duration() }
    let span = try Quantity.duration(text, field: option)
    try CredentialRecord.validate(lifetime: span, field: option)
    return Google_Protobuf_Duration(span)
  }
}
