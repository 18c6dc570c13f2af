import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveMaster
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct DrainNodes: Command {
  static let configuration = CommandConfiguration(
    commandName: "drain",
    abstract: "Stop placing tasks on nodes",
    discussion: """
      Examples:
        reeve nodes drain node-1                 Let running tasks finish
        reeve nodes drain node-1 --deadline 10m  Requeue them after ten minutes

      Tasks with a checkpoint are saved, and continue on another node at once. Other tasks can finish. \
      After --deadline, they are stopped and requeued, which doesn't count as a retry.

      `reeve nodes` shows the node as draining, and then as drained, until you run `reeve nodes resume`.
      """
  )

  @Argument(
    help: ArgumentHelp("Names of nodes, as `reeve nodes` lists them", valueName: "node"),
    completion: .nodes
  )
  var nodes: [String]

  @Option(
    help: ArgumentHelp(
      "Stop and requeue tasks that still run after this time, such as 10m",
      valueName: "time"
    ),
    transform: TaskOptions.span
  )
  var deadline: TimeSpan?

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let request = Reeve_Api_V1_DrainNodesRequest.with {
      $0.nodes = nodes.unpacked
      if let deadline { $0.deadline = Google_Protobuf_Duration(deadline) }
    }
    let running = try await connection.change(fields: ["deadline": "within"]) {
      Int(try await $0.nodes.drainNodes(request, options: $0.options).runningTaskCount)
    }
    output.report(
      [Field("nodes", .strings(nodes.unpacked)), Field("running", .integer(running))],
      line: line(running: running)
    )
    return ExitStatus.done
  }

  private func line(running: Int) -> String {
    let nodeNames = nodes.unpacked
    let names =
      nodeNames.count <= 3 ? nodeNames.joined(separator: ", ") : Amounts.count(nodeNames.count, "node")
    guard running > 0 else { return "drained \(names): no tasks running" }
    return "draining \(names): \(Amounts.count(running, "task")) running"
      + (deadline.map { ", will be stopped in \(Quantity.text($0))" } ?? "")
  }
}
