import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveMaster
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct Pools: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "pools",
    abstract: "Start machines when tasks wait, and stop idle ones",
    discussion: """
      Examples:
        reeve pools                      List pools with their machines and costs
        reeve pools set -f pools.yaml    Add or replace the pools of a file
        reeve pools limit --machines 50  Allow 50 machines in all pools together
      """,
    subcommands: [ListPools.self, SetPools.self, RemovePool.self, LimitPools.self],
    defaultSubcommand: ListPools.self
  )
}

struct ListPools: Command {
  static let configuration = CommandConfiguration(
    commandName: "list",
    abstract: "List pools with their machines, hours and costs",
    discussion: """
      Pools are tried in this order. The lines below the table say why a pool starts no machines, or keeps \
      idle ones.
      """
  )

  @Flag(help: "List the machines instead") var machines = false

  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let pools = try await connection.with { try await $0.pools() }
    if machines { show(MachineRow.all(in: pools)) } else { show(pools.map { PoolRow($0) }) }
    guard !machines, [.table, .wide].contains(list.format) else { return ExitStatus.done }
    for pool in pools where !pool.reason.isEmpty {
      StandardOutput.line("\(pool.spec.name): \(pool.reason)")
    }
    return ExitStatus.done
  }

  private func show<R: Row>(_ rows: [R]) {
    let output = ListOutput<R>(list.format)
    output.page(rows)
    output.end()
  }
}

struct RemovePool: Command {
  static let configuration = CommandConfiguration(
    commandName: "remove",
    abstract: "Remove a pool, and stop its machines when they are idle",
    discussion: """
      Example:
        reeve pools remove spot

      Running tasks continue. The pool is listed as `removed` until its last machine is gone, so keep its \
      script until then.
      """
  )

  @Argument(help: ArgumentHelp("Name of the pool, as `reeve pools` lists it", valueName: "pool"))
  var pool: String

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    try PoolCommand.remove(pool).validate()
    let request = Reeve_Api_V1_RemovePoolRequest.with { $0.pool = pool }
    let machines = try await connection.change(fields: ["pool": "name"]) {
      Int(try await $0.cluster.removePool(request, options: $0.options).machineCount)
    }
    output.report(
      [Field("pool", .text(pool)), Field("machines", .integer(machines))],
      line: "removed pool \(pool)"
        + (machines > 0 ? ", stopping \(Amounts.count(machines, "machine")) when idle" : "")
    )
    return ExitStatus.done
  }
}

struct LimitPools: Command {
  static let configuration = CommandConfiguration(
    commandName: "limit",
    abstract: "Show or set the limits of all pools together",
    discussion: """
      Examples:
        reeve pools limit                            Show the limits and their use
        reeve pools limit --machines 50 --hours 200  Set both limits

      At a limit, no more machines are ordered. Existing machines continue while they have tasks, so they \
      can use more hours. A new cluster allows 10 machines and unlimited hours.
      """
  )

  @Option(help: ArgumentHelp("Most machines at the same time", valueName: "n")) var machines: Int?

  @Option(
    help: ArgumentHelp("Most hours of all machines from now on, or `none`", valueName: "hours"),
    transform: LimitPools.machineTime
  )
  var hours: TimeSpan?

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let command =
      machines == nil && hours == nil ? nil : PoolCommand.limit(machines: machines, machineTime: hours)
    try command?.validate()
    let request = Reeve_Api_V1_UpdatePoolLimitRequest.with {
      if let machines { $0.maxMachines = Int32(clamping: machines) }
      if let hours { $0.maxMachineDuration = Google_Protobuf_Duration(hours) }
    }
    let limit = try await connection.change { services -> Reeve_Api_V1_PoolLimit in
      guard command != nil else {
        return try await services.cluster.getPoolLimit(.init(), options: services.options)
      }
      return try await services.cluster.updatePoolLimit(request, options: services.options)
    }
    output.report(PoolLimitSheet(limit).fields, line: PoolLimitSheet(limit).text)
    return ExitStatus.done
  }

  /// Zero stands for no limit. It must be spelled `none`, because `--hours 0` reads like the opposite.
  private static func machineTime(_ text: String) throws -> TimeSpan {
    if text == "none" { return .zero }
    guard let hours = Double(text), hours > 0, hours * 3_600 <= Limits.machineTime.seconds else {
      throw Refusal(
        .invalid,
        "invalid number of hours \(text.quoted)",
        hint: "use a number above 0 such as 200, or `none`; to order no machines, use --machines 0"
      )
    }
    return .microseconds(Int64((hours * 3_600e6).rounded(.up)))
  }
}
