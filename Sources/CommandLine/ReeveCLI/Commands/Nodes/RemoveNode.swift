import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveModel
import ReeveOutput
import ReeveRuntime
import SwiftProtobuf

struct RemoveNode: Command {
  static let configuration = CommandConfiguration(
    commandName: "remove",
    abstract: "Remove a node at once, and reject its agent",
    discussion: """
      Example:
        reeve nodes remove node-1

      The tasks of the node are stopped and requeued. To let them finish, drain the node first.

      The machine can join again with a new invitation. An agent that has the cluster's token is accepted \
      again after `reeve nodes forget`.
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
    let request = Reeve_Api_V1_RemoveNodeRequest.with { $0.node = node }
    let running = try await connection.change {
      Int(try await $0.nodes.removeNode(request, options: $0.options).runningTaskCount)
    }
    output.report(
      [Field("node", .text(node)), Field("running", .integer(running))],
      line: "removed node \(node)" + (running > 0 ? ", \(Amounts.count(running, "task")) ran there" : "")
    )
    return ExitStatus.done
  }
}
