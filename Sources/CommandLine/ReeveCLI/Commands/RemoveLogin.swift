import ArgumentParser
import Foundation
import ReeveClient
import ReeveModel
import ReeveOutput
import ReeveRuntime

struct RemoveLogin: Command {
  static let configuration = CommandConfiguration(
    commandName: "logout",
    abstract: "Remove the login for a remote cluster",
    discussion: """
      Examples:
        reeve logout       Remove the login for your default cluster
        reeve logout prod  Remove the login for the cluster prod

      Without a default cluster, commands use the cluster on this machine. Copies of the login stay valid until an \
      operator runs `reeve token revoke`.
      """
  )

  @Argument(help: "Name of the cluster (default: your default cluster)", completion: .clusters)
  var cluster: String?

  @OptionGroup var output: JSONOption

  @concurrent func perform() async throws -> Int32 {
    let store = LoginStore()
    let name = cluster ?? store.defaultName
    if let name { try store.remove(name) }
    output.report(
      [Field("removed", .flag(name != nil)), Field("cluster", .word(name ?? ""))],
      line: name.map { "logged out of cluster \($0)" }
        ?? "nothing to remove: no remote cluster is the default"
    )
    return ExitStatus.done
  }
}
