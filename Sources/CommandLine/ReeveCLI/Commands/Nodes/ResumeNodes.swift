import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct ResumeNodes: Command {
  static let configuration = CommandConfiguration(
    commandName: "resume",
    abstract: "Let drained nodes get tasks again",
    discussion: """
      Example:
        reeve nodes resume node-1
      """
  )

  @Argument(
    help: ArgumentHelp("Names of nodes, as `reeve nodes` lists them", valueName: "node"),
    completion: .nodes
  )
  var nodes: [String]

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let request = Reeve_Api_V1_ResumeNodesRequest.with { $0.nodes = nodes.unpacked }
    let resumed = try await connection.change {
      Int(try await $0.nodes.resumeNodes(request, options: $0.options).resumedCount)
    }
    output.report(
      [Field("nodes", .strings(nodes.unpacked)), Field("resumed", .integer(resumed))],
      line: "resumed \(Amounts.count(resumed, "node"))"
    )
    return ExitStatus.done
  }
}
