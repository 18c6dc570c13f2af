import ArgumentParser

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
      ListNodes.self, ShowNode.self, InviteNodes.self, DrainNodes.self, ResumeNodes.self, MoveNodes.self,
      RemoveNode.self,
      ForgetNode.self, ListImages.self,
    ],
    defaultSubcommand: ListNodes.self
  )
}
