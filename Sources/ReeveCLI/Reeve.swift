package import ArgumentParser

/// The list of verbs.
package struct Reeve: ParsableCommand {
  package static let configuration = CommandConfiguration(
    commandName: "reeve",
    abstract: "Run commands on a cluster",
    discussion: """
      Start here:
        reeve up                     start a cluster on this machine
        reeve run -- python3 job.py  run a command on it, from the current directory
        reeve submit -- ./job.sh     run it in the background
        reeve logs last              print the output of your newest job

      Commands find a cluster in the default data directory. For another one, set REEVE_ADDRESS and \
      REEVE_TOKEN_FILE as `reeve up` prints them.

      Exit codes: 0 success; 1 a task failed; 2 wrong command line or unreadable file; 3 rejected; 4 not \
      found; 5 access denied; 6 cluster unavailable; 124 timeout of `wait`; 125 Reeve itself failed; 130 \
      interrupted. `run`, and `wait` for one task, exit with the code of the task, or with 128 + n after \
      signal n.
      """,
    // The Python package has the same version.
    version: "0.1.0",
    groupedSubcommands: [
      CommandGroup(
        name: "Job",
        subcommands: [
          Submit.self, Close.self, Run.self, Wait.self, Cancel.self, Hold.self, Release.self, Priority.self,
          Retry.self, Resize.self, Delete.self,
          WorkflowVerb.self, InsideTask.self,
        ]
      ),
      CommandGroup(
        name: "Status",
        subcommands: [
          Ps.self, Show.self, Logs.self, ListFiles.self, GetFiles.self, Explain.self, Top.self, Nodes.self,
          Racks.self, Masters.self, Policy.self, UI.self,
          Frameworks.self, Offers.self, Roles.self,
        ]
      ),
      CommandGroup(
        name: "Cluster",
        subcommands: [Up.self, ServerRole.self, MasterRole.self, RackRole.self, AgentRole.self, Store.self]
      ),
      CommandGroup(name: "Access", subcommands: [InstallLogin.self, RemoveLogin.self, Tokens.self]),
      CommandGroup(name: "Editor and shell", subcommands: [Schema.self, Completions.self]),
      CommandGroup(name: "Benchmark", subcommands: [Bench.self, Simulate.self]),
    ]
  )

  package init() {}
}
