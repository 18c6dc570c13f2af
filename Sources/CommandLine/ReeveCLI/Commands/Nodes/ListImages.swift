import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput

struct ListImages: Command {
  static let configuration = CommandConfiguration(
    commandName: "images",
    abstract: "List the container images on nodes",
    discussion: """
      Examples:
        reeve nodes images                 List the images of all nodes
        reeve nodes images node-1 -o wide  List those of one node, with digests

      The list has the images that tasks have used. Tasks prefer nodes that have their image.
      """
  )

  @Argument(
    help: ArgumentHelp("Names of nodes (default: all)", valueName: "node"),
    completion: .nodes
  )
  var nodes: [String] = []

  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let (allNodes, images) = try await connection.with { (try await $0.nodes(), try await $0.images()) }
    let requestedNames = Set(nodes.unpacked)
    let existingNames = Set(allNodes.map(\.name))
    if let unknownNode = nodes.unpacked.first(where: { !existingNames.contains($0) }) {
      throw Refusal(
        .notFound,
        field: "node",
        "node \(unknownNode.quoted) not found",
        hint: "list the nodes with `reeve nodes`"
      )
    }
    let output = ListOutput<ImageRow>(list.format)
    output.page(
      ImageRow.rows(of: images.filter { requestedNames.isEmpty || requestedNames.contains($0.node) })
    )
    output.end()
    return ExitStatus.done
  }
}
