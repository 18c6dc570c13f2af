import ArgumentParser
import Foundation
import ReeveClient
import ReeveModel
import ReeveOutput
import ReeveRuntime

struct UseCluster: Command {
  static let configuration = CommandConfiguration(
    commandName: "use",
    abstract: "Choose the cluster that commands use by default",
    discussion: """
      Examples:
        reeve clusters use prod   Use the cluster prod
        reeve clusters use local  Use the cluster on this machine
      """
  )

  @Argument(help: "Name of the cluster, from `reeve clusters`", completion: .clusters)
  var cluster: String

  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    try LoginStore().setDefault(cluster == ClusterAddress.localName ? nil : cluster)
    output.report([Field("cluster", .text(cluster))], line: "the default cluster is now \(cluster)")
    if !output.json { warnIfOverridden(cluster) }
    return ExitStatus.done
  }
}
