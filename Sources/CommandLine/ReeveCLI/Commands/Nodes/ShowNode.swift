import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveOutput
import SwiftProtobuf

struct ShowNode: Command {
  static let configuration = CommandConfiguration(
    commandName: "show",
    abstract: "Show the state, resources and load of a node",
    discussion: """
      Example:
        reeve nodes show node-1

      List its tasks with `reeve ps --node node-1`.
      """
  )

  @Argument(help: "Name of the node, as `reeve nodes` lists it", completion: .nodes) var node: String
  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let request = Reeve_Api_V1_GetNodeRequest.with { $0.node = node }
    let found = try await connection.with { client in
      try await client.call { try await $0.nodes.getNode(request, options: $0.options) }
    }
    let fields = NodeRow(found).fields
    output.report(fields, line: String(Sheet.text(fields).dropLast()))
    return ExitStatus.done
  }
}
