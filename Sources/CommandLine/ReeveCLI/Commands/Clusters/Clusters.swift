import ArgumentParser

struct Clusters: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "clusters",
    abstract: "List your clusters, or choose the default",
    discussion: """
      Examples:
        reeve clusters           List your clusters
        reeve clusters use prod  Make prod the default
        reeve ps --cluster test  Use another cluster for one command

      The name `local` stands for the cluster on this machine. `reeve login` adds a cluster. You can also name \
      clusters in ~/.config/reeve/config.yaml:

        clusters:
          lab:
            address: 10.0.0.1:7070
            tokenFile: ~/lab/token
          test:
            data: ~/test-cluster
      """,
    subcommands: [ListClusters.self, UseCluster.self],
    defaultSubcommand: ListClusters.self
  )
}
