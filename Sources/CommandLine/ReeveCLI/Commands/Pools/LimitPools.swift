import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveMaster
import ReeveModel
import ReeveOutput
import SwiftProtobuf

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
