import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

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
    let endedCount = try await connection.change {
      Int(try await $0.cluster.removeFramework(request, options: $0.options).cancelledTaskCount)
    }
    output.report(
      [Field("framework", .text(framework)), Field("ended", .integer(endedCount))],
      line: "removed framework \(framework)"
        + (endedCount > 0 ? ", cancelling \(Amounts.count(endedCount, "task"))" : "")
    )
    return ExitStatus.done
  }
}
