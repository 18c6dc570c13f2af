import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct ListNodes: Command {
  static let configuration = CommandConfiguration(
    commandName: "list",
    abstract: "List nodes and their free resources"
  )

  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let nodes = try await connection.with { try await $0.nodes() }
    let output = ListOutput<NodeRow>(list.format)
    output.page(nodes.map { NodeRow($0) })
    output.end()
    return ExitStatus.done
  }
}
