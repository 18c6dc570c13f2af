import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveMaster
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct Nodes: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "nodes",
    abstract: "List, invite, drain, resume, move or remove nodes",
    discussion: """
      Examples:
        reeve nodes               List nodes and their free resources
        reeve nodes invite        Add a machine
        reeve nodes drain node-1  Prepare a node for maintenance
      """,
    subcommands: [
      ListNodes.self, InviteNodes.self, DrainNodes.self, ResumeNodes.self, MoveNodes.self, RemoveNode.self,
      ForgetNode.self, ListImages.self,
    ],
    defaultSubcommand: ListNodes.self
  )
}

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
    let names = nodeNames.count <= 3 ? nodeNames.joined(separator: ", ") : Amounts.count(nodeNames.count, "node")
    guard running > 0 else { return "drained \(names): no tasks running" }
    return "draining \(names): \(Amounts.count(running, "task")) running"
      + (deadline.map { ", will be stopped in \(Quantity.text($0))" } ?? "")
  }
}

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
      ($0.nodes, $0.rack, $0.asLabelled) = (nodes.unpacked, rack ?? "", asLabelled)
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

struct Racks: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "racks",
    abstract: "List racks, or move them to another rack scheduler",
    discussion: """
      Example:
        reeve racks -o wide  List racks with the addresses of their schedulers
      """,
    subcommands: [ListRacks.self, MoveRack.self],
    defaultSubcommand: ListRacks.self
  )
}

struct MoveRack: Command {
  static let configuration = CommandConfiguration(
    commandName: "move",
    abstract: "Move a rack to another rack scheduler",
    discussion: """
      Example:
        reeve racks move east 10.0.0.2:7071

      Running tasks continue. No tasks start on the rack while its nodes connect to the other rack \
      scheduler. The rack stays there for as long as that process runs.
      """
  )

  @Argument(help: "Name of the rack, as `reeve racks` lists it") var rack: String
  @Argument(
    help: "Address of the rack scheduler, as `reeve racks -o wide` lists it"
  )
  var address: String

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let request = Reeve_Api_V1_MoveRackRequest.with { ($0.rack, $0.address) = (rack, address) }
    let movedCount = try await connection.change { try await $0.nodes.moveRack(request, options: $0.options) }
      .moved
    output.report(
      [Field("rack", .text(rack)), Field("address", .text(address)), Field("moved", .flag(movedCount))],
      line: movedCount ? "moving rack \(rack) to \(address)" : "rack \(rack) is already at \(address)"
    )
    return ExitStatus.done
  }
}

struct ListRacks: Command {
  static let configuration = CommandConfiguration(
    commandName: "list",
    abstract: "List racks and their free resources"
  )

  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let racks = try await connection.with { try await $0.racks() }
    let output = ListOutput<RackRow>(list.format)
    output.page(racks.map { RackRow($0) })
    output.end()
    return ExitStatus.done
  }
}
