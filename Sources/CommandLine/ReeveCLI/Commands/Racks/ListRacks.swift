import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct ListRacks: Command {
  static let configuration = CommandConfiguration(
    commandName: "list",
    abstract: "List racks and their free resources"
  )

  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let racks = try await connection.with { try await $0.racks() }
    let output = ListOutput<RackRow>(list.format)
    output.page(racks.map { RackRow($0) })
    output.end()
    return ExitStatus.done
  }
}
