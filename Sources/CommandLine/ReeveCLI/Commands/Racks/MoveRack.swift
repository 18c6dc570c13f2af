import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct MoveRack: Command {
  static let configuration = CommandConfiguration(
    commandName: "move",
    abstract: "Move a rack to another rack scheduler",
    discussion: """
      Example:
        reeve racks move east 10.0.0.2:7071

      Running tasks continue. No tasks start on the rack while its nodes connect to the other rack \
      scheduler. The rack stays there for as long as that process runs.
      """
  )

  @Argument(help: "Name of the rack, as `reeve racks` lists it") var rack: String
  @Argument(
    help: "Address of the rack scheduler, as `reeve racks -o wide` lists it"
  )
  var address: String

  @OptionGroup var output: JSONOption
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let request = Reeve_Api_V1_MoveRackRequest.with {
      $0.rack = rack
      $0.address = address
    }
    let hasMoved = try await connection.change { try await $0.nodes.moveRack(request, options: $0.options) }
      .moved
    output.report(
      [Field("rack", .text(rack)), Field("address", .text(address)), Field("moved", .flag(hasMoved))],
      line: hasMoved ? "moving rack \(rack) to \(address)" : "rack \(rack) is already at \(address)"
    )
    return ExitStatus.done
  }
}
