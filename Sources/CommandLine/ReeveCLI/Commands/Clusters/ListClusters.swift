import ArgumentParser
import Foundation
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import ReeveRuntime

struct ListClusters: Command {
  static let configuration = CommandConfiguration(
    commandName: "list",
    abstract: "List your stored logins and configured clusters"
  )

  @OptionGroup var list: ListOptions

  @concurrent func perform() async throws -> Int32 {
    let store = LoginStore()
    let defaultName = store.defaultName
    var rows = [ClusterRow(name: ClusterAddress.localName, isDefault: defaultName == nil)]
    for name in store.names {
      var row = ClusterRow(name: name, isDefault: name == defaultName)
      do {
        let login = try store.login(named: name)
        let token = UserToken(unverified: login.token)
        row.caller = token?.caller
        row.addresses = login.addresses.map(\.description)
        row.expires =
          token.map { WallTime(microseconds: Int64(UInt32(clamping: $0.expires)) * 1_000_000) } ?? .none
      } catch {
        StandardError.notice(
          "the login of cluster \(name) is damaged",
          hint: "remove it with `reeve logout \(name)`"
        )
      }
      rows.append(row)
    }
    rows += try configuredRows(besides: store.names, default: defaultName)
    let output = ListOutput<ClusterRow>(list.format)
    output.page(rows)
    output.end()
    return ExitStatus.done
  }

  private func configuredRows(besides logins: [String], default defaultName: String?) throws -> [ClusterRow] {
    let configuration = try ClusterConfiguration()
    return configuration.clusters.compactMap { cluster in
      guard !logins.contains(cluster.name) else {
        StandardError.notice(
          "a stored login hides the cluster \(cluster.name) in \(configuration.path)",
          hint: "rename it there, or run `reeve logout \(cluster.name)`"
        )
        return nil
      }
      var row = ClusterRow(name: cluster.name, isDefault: cluster.name == defaultName)
      row.addresses = (cluster.address ?? "").split { $0 == "," || $0 == " " }.map(String.init)
      return row
    }
  }
}
