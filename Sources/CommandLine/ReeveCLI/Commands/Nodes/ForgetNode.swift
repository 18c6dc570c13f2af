import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct ForgetNode: Command {
  static let configuration = CommandConfiguration(
    commandName: "forget",
    abstract: "Forget a lost or removed node",
    discussion: """
      Example:
        reeve nodes forget node-1

      Tasks that wait for the node are requeued. If an agent with this name returns, it is a new node, and \
      its old tasks are stopped.

      After `reeve nodes remove`, this command lets an agent with the cluster's token use the name again.
      """
  )

  @Argument(
    help: ArgumentHelp("Name of the node, as `reeve nodes` lists it", valueName: "node"),
    completion: .nodes
  )
  var node: String

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let request = Reeve_Api_V1_ForgetNodeRequest.with { $0.node = node }
    let waited = try await connection.change {
      Int(try await $0.nodes.forgetNode(request, options: $0.options).waitingTaskCount)
    }
    output.report(
      [Field("node", .text(node)), Field("waited", .integer(waited))],
      line: "forgot node \(node)"
        + (waited > 0 ? ", \(Amounts.count(waited, "task")) waited for it" : "")
    )
    return ExitStatus.done
  }
}
