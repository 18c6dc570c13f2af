import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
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
    return ExitStatus.done
  }
}
