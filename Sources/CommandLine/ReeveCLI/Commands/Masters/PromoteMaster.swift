import ArgumentParser
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput

struct PromoteMaster: Command {
  static let configuration = CommandConfiguration(
    commandName: "promote",
    abstract: "Make another master the leader",
    discussion: """
      Example:
        reeve masters promote 10.0.0.2:7070

      The leader finishes open requests and exits. When it restarts, it is a standby. Running tasks \
      continue.
      """
  )

  @Argument(
    help: ArgumentHelp("Address of a standby (default: the most up-to-date one)", valueName: "host:port")
  )
  var address: String?

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  func validate() throws {
    guard address == "" else { return }
    throw UsageError(
      "the address is empty",
      hint: "name a standby from `reeve masters`, or leave the address out"
    )
  }

  @concurrent func perform() async throws -> Int32 {
    let leader = try await connection.with { try await $0.promote(address) }
    output.report([Field("address", .text(leader))], line: "\(leader) is now the leader")
    return ExitStatus.done
  }
}
