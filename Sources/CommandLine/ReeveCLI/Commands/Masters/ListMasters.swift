import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput

struct ListMasters: Command {
  static let configuration = CommandConfiguration(
    commandName: "list",
    abstract: "List the leader and the standbys"
  )

  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let response = try await connection.with { client in
      try await client.call { try await $0.cluster.listMasters(.init(), options: $0.options) }
    }
    let masters = response.masters
    let output = ListOutput<MasterRow>(list.format)
    output.page(masters.map { MasterRow($0) } + response.lostAddresses.map { MasterRow(lostAt: $0) })
    output.end()
    if let oldest = masters.compactMap({ ReleaseVersion($0.version) }).min()?.series,
      let confirmed = ReleaseVersion(response.clusterVersion), oldest > confirmed
    {
      StandardError.notice(
        "the masters run \(oldest.seriesName), but the cluster still has version \(response.clusterVersion)",
        hint: "when all racks and nodes are upgraded, run `reeve masters confirm \(oldest.seriesName)`"
      )
    }
    return ExitStatus.done
  }
}
