import ArgumentParser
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
    let masters = try await connection.with { try await $0.masters() }
    let output = ListOutput<MasterRow>(list.format)
    output.page(masters.map { MasterRow($0) })
    output.end()
    return ExitStatus.done
  }
}
