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
    abstract: "Move the files of a node, remove it, and reject its agent",
    discussion: """
      Example:
        reeve nodes remove node-1

      The tasks of the node are stopped and requeued. To let them finish, drain the node first.

      Its logs, files, uploads and checkpoints move to other nodes. If they can't, the command fails. A \
      suspect or lost node is removed without them.

      The machine can join again with a new invitation. An agent that has the cluster's token is accepted \
      again after `reeve nodes forget`.
      """
  )

  @Argument(
    help: ArgumentHelp("Name of the node, as `reeve nodes` lists it", valueName: "node"),
    completion: .nodes
  )
  var node: String

  @Flag(help: "Remove the node at once, and give up its files")
  var discardFiles = false

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let request = Reeve_Api_V1_RemoveNodeRequest.with {
      $0.node = node
      $0.discardFiles = discardFiles
    }
    let response = try await connection.change { try await $0.nodes.removeNode(request, options: $0.options) }
    for warning in response.warnings { StandardError.notice("warning: \(warning)") }
    let running = Int(response.runningTaskCount)
    let moved = Int(response.movedFileCount)
    var line = "removed node \(node)"
    if running > 0 { line += ", \(Amounts.count(running, "task")) ran there" }
    if moved > 0 { line += ", moved \(Amounts.count(moved, "file")) to \(response.movedTo)" }
    output.report(
      [
        Field("node", .text(node)), Field("running", .integer(running)), Field("movedFiles", .integer(moved)),
        Field("movedTo", .text(response.movedTo)),
      ],
      line: line
    )
    return ExitStatus.done
  }
}
