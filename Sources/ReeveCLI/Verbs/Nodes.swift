import ArgumentParser
import ReeveClient
import ReeveModel
import ReeveOutput

struct Nodes: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "nodes",
    abstract:
      "List, invite, drain, resume, move or remove nodes",
    subcommands: [
      ListNodes.self, InviteNodes.self, DrainNodes.self, ResumeNodes.self, MoveNodes.self, RemoveNode.self,
      ForgetNode.self,
    ],
    defaultSubcommand: ListNodes.self
  )
}

struct ListNodes: Verb {
  static let configuration = CommandConfiguration(
    commandName: "list",
    abstract: "List nodes and their free resources"
  )

  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let nodes = try await connection.with { try await $0.nodes() }
    let output = ListOutput<NodeRow>(list.format)
    output.page(nodes.sorted { byName($0.status.name, $1.status.name) }.map { NodeRow($0) })
    output.end()
    return ExitStatus.done
  }
}

struct DrainNodes: Verb {
  static let configuration = CommandConfiguration(
    commandName: "drain",
    abstract: "Take nodes out of service, so that they get no new tasks",
    discussion: """
      Tasks with a checkpoint are saved, and continue on another node at once. Other tasks can finish. \
      With --deadline, they are stopped and requeued after this time. This doesn't use up a retry. `reeve \
      nodes` shows the node as draining, and then as drained, until `reeve nodes resume`.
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
    let running = try await connection.with {
      try await $0.order(.drain(nodes.unpacked, within: deadline), [])
    }
    output.report(
      [Field("nodes", .strings(nodes.unpacked)), Field("running", .integer(running))],
      line:
        "\(Amounts.count(nodes.unpacked.count, "node")) out of service, \(Amounts.count(running, "task")) running there"
        + (running > 0 ? outlook : "")
    )
    return ExitStatus.done
  }
}

extension DrainNodes {
  /// Describes the effect on running tasks.
  private var outlook: String {
    ": those with a checkpoint are saved and go on elsewhere, the others run to their end"
      + (deadline.map { ", for \(Quantity.text($0)) at most" } ?? "")
  }
}

struct ResumeNodes: Verb {
  static let configuration = CommandConfiguration(
    commandName: "resume",
    abstract: "Put nodes back into service"
  )

  @Argument(
    help: ArgumentHelp("Names of nodes, as `reeve nodes` lists them", valueName: "node"),
    completion: .nodes
  )
  var nodes: [String]

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let resumed = try await connection.with {
      try await $0.order(.resume(nodes.unpacked), [])
    }
    output.report(
      [Field("nodes", .strings(nodes.unpacked)), Field("resumed", .integer(resumed))],
      line: "\(Amounts.count(resumed, "node")) in service again"
    )
    return ExitStatus.done
  }
}

struct MoveNodes: Verb {
  static let configuration = CommandConfiguration(
    commandName: "move",
    abstract: "Move nodes to another rack",
    discussion: """
      Running tasks continue. The nodes stay in that rack, even if their agents name another one with \
      --rack. With --as-labelled, they return to the racks that their agents name.
      """
  )

  @Argument(
    help: ArgumentHelp("Names of nodes, as `reeve nodes` lists them", valueName: "node"),
    completion: .nodes
  )
  var nodes: [String]

  @Option(help: "Name of a rack, which can be new") var rack: String?
  @Flag(help: "Use the racks that the agents name") var asLabelled = false

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  func validate() throws {
    guard (rack == nil) == asLabelled else {
      throw ValidationError("where to? Give --rack with a rack's name, or --as-labelled, and not both.")
    }
  }

  @concurrent func perform() async throws -> Int32 {
    let moved = try await connection.with {
      try await $0.order(.moveNodes(nodes.unpacked, to: rack), [])
    }
    let outcome = rack.map { "moved to rack \($0)" } ?? "free to go where their agents say"
    output.report(
      [
        Field("nodes", .strings(nodes.unpacked)), Field("rack", .word(rack ?? "")),
        Field("moved", .integer(moved)),
      ],
      line: "\(Amounts.count(moved, "node")) \(outcome)"
    )
    return ExitStatus.done
  }
}

struct ForgetNode: Verb {
  static let configuration = CommandConfiguration(
    commandName: "forget",
    abstract: "Forget a lost or removed node",
    discussion: """
      Tasks that wait for the node are requeued, and start again. If an agent with this name returns, it \
      is a new node, and the tasks that it still runs are stopped. After `reeve nodes remove`, this command \
      accepts agents with the cluster's token under this name again.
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
    let waited = try await connection.with { try await $0.forget(node: node) }
    output.report(
      [Field("node", .text(node)), Field("waited", .integer(waited))],
      line: "node \(node) is forgotten"
        + (waited > 0 ? "; \(Amounts.count(waited, "task")) waited for it" : "")
    )
    return ExitStatus.done
  }
}

struct Racks: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "racks",
    abstract: "List racks, or move them to another rack scheduler",
    subcommands: [ListRacks.self, MoveRack.self],
    defaultSubcommand: ListRacks.self
  )
}

struct MoveRack: Verb {
  static let configuration = CommandConfiguration(
    commandName: "move",
    abstract: "Move a rack to another rack scheduler",
    discussion: """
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
    let moved = try await connection.with {
      try await $0.order(.moveRack(rack, to: address), [])
    }
    output.report(
      [Field("rack", .text(rack)), Field("address", .text(address)), Field("moved", .flag(moved > 0))],
      line: moved > 0 ? "rack \(rack) goes to \(address)" : "rack \(rack) is at \(address) already"
    )
    return ExitStatus.done
  }
}

struct ListRacks: Verb {
  static let configuration = CommandConfiguration(
    commandName: "list",
    abstract: "List racks and their free resources"
  )

  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let racks = try await connection.with { try await $0.racks() }
    let output = ListOutput<RackRow>(list.format)
    output.page(racks.sorted { byName($0.name, $1.name) }.map { RackRow($0) })
    output.end()
    return ExitStatus.done
  }
}
