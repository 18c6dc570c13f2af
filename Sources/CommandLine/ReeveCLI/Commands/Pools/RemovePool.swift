import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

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
