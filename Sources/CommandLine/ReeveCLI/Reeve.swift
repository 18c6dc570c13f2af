package import ArgumentParser
import ReeveModel
import ReeveRuntime

/// The list of commands.
package struct Reeve: ParsableCommand {
  package static let configuration = CommandConfiguration(
    commandName: "reeve",
    abstract: "Run thousands of commands, on one machine or on a thousand",
    discussion: """
      Start here:
        reeve up                     Start a cluster on this machine
        reeve run -- python3 job.py  Run a command on it, and see its output
        reeve submit -- ./job.sh     Run a command in the background
        reeve logs last              Print the output of your newest job
      """,
    version: ReleaseVersion.current.description,
    groupedSubcommands: [
      CommandGroup(
        name: "Run jobs",
        subcommands: [
          Run.self, Submit.self, Wait.self, Cancel.self, Retry.self, Hold.self, Release.self, Priority.self,
          Resize.self, Requeue.self, SendSignal.self, Close.self, Delete.self, Secrets.self,
          Schedules.self,
        ]
      ),
      CommandGroup(
        name: "Look at jobs",
        subcommands: [
          Ps.self, Show.self, Logs.self, ListResults.self, Explain.self, Exec.self, ListFiles.self,
          GetFiles.self,
          ShowUsage.self,
          Top.self, UI.self,
        ]
      ),
      CommandGroup(
        name: "Manage the cluster",
        subcommands: [
          Nodes.self, ListDataSets.self, Pools.self, Racks.self, Masters.self, Policy.self, Users.self,
          Roles.self,
          Frameworks.self,
          Offers.self, Tokens.self, Channels.self, Store.self,
        ]
      ),
      CommandGroup(
        name: "Start a cluster",
        subcommands: [Up.self, Down.self, ServerRole.self, AgentRole.self, MasterRole.self, RackRole.self]
      ),
      CommandGroup(
        name: "Use remote clusters",
        subcommands: [InstallLogin.self, RemoveLogin.self, Clusters.self]
      ),
      CommandGroup(
        name: "Tools",
        subcommands: [
          InsideTask.self, Completions.self, Schema.self, SlurmTools.self, DriverTools.self,
          Bench.self, Simulate.self, PrintVersion.self, WriteManPages.self,
        ]
      ),
    ]
  )

  package init() {}
}

struct PrintVersion: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "version",
    abstract: "Print the version of Reeve"
  )

  func run() { StandardOutput.line(Reeve.configuration.version) }
}
