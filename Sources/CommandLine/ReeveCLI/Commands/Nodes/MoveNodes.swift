import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct MoveNodes: Command {
  static let configuration = CommandConfiguration(
    commandName: "move",
    abstract: "Move nodes to another rack",
    discussion: """
      Example:
        reeve nodes move node-1 node-2 --rack east

      Running tasks continue. The nodes stay in that rack, even if their agents name another one with \
      --rack. With --as-labelled, they return to the racks that their agents name.
      """
  )

  @Argument(
    help: ArgumentHelp("Names of nodes, as `reeve nodes` lists them", valueName: "node"),
    completion: .nodes
  )
  var nodes: [String]

  @Option(help: ArgumentHelp("Name of a rack, which can be new", valueName: "name")) var rack: String?
  @Flag(help: "Use the racks that the agents name") var asLabelled = false

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  func validate() throws {
    if rack != nil, asLabelled { throw UsageError.conflict("--rack", "--as-labelled") }
    if rack == nil, !asLabelled {
      throw UsageError("missing rack", hint: "add --rack NAME, or --as-labelled")
    }
  }

  @concurrent func perform() async throws -> Int32 {
    let request = Reeve_Api_V1_MoveNodesRequest.with {
      $0.nodes = nodes.unpacked
      $0.rack = rack ?? ""
      $0.asLabelled = asLabelled
    }
    let movedCount = try await connection.change {
      Int(try await $0.nodes.moveNodes(request, options: $0.options).movedCount)
    }
    let target = rack.map { "rack \($0)" } ?? "the racks that their agents name"
    output.report(
      [
        Field("nodes", .strings(nodes.unpacked)), Field("rack", .word(rack ?? "")),
        Field("moved", .integer(movedCount)),
      ],
      line: "moved \(Amounts.count(movedCount, "node")) to \(target)"
    )
    return ExitStatus.done
  }
}
