import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct ListDataSets: Command {
  static let configuration = CommandConfiguration(
    commandName: "data",
    abstract: "List shared directories, or the nodes of a path",
    discussion: """
      Examples:
        reeve data                     List all shares with their copies and conflicts
        reeve data models              List the nodes of a share
        reeve data models:v1           Compare a file, a directory or a pattern on them
        reeve data models --accept n1  Do without the files that a node has lost

      To share a directory, start its node with `reeve agent --share NAME=DIR`.
      """
  )

  @Argument(help: ArgumentHelp("A shared directory, or a path in it as NAME:PATH", valueName: "name"))
  var input: String?

  @Option(
    help: ArgumentHelp(
      "Declare that the directory on this node is meant to be as it is now",
      valueName: "node"
    ),
    completion: .nodes
  )
  var accept: String?

  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    if let accept { try await acceptDataSet(on: accept) }
    guard let input else {
      list.write(try await connection.with { try await $0.dataSets() }.map { DataSetRow($0) })
      return ExitStatus.done
    }
    let set = String(input.prefix { $0 != ":" })
    let request = Reeve_Api_V1_LocateDataRequest.with {
      $0.dataSet = set
      $0.path = String(input.dropFirst(set.count + 1))
    }
    let response = try await connection.with { client in
      try await client.call { try await $0.nodes.locateData(request, options: $0.options) }
    }
    list.write(response.copies.map { DataCopyRow($0) })
    return ExitStatus.done
  }

  private func acceptDataSet(on node: String) async throws {
    guard let input, !input.contains(":") else {
      throw Refusal(
        .invalid,
        field: "--accept",
        "--accept needs the name of a shared directory, without a path",
        hint: "run `reeve data NAME --accept \(node.shellWord)`"
      )
    }
    let request = Reeve_Api_V1_AcceptDataRequest.with {
      $0.dataSet = input
      $0.node = node
    }
    _ = try await connection.change { try await $0.nodes.acceptData(request, options: $0.options) }
  }
}
