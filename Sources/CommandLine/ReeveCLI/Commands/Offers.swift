import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct Offers: Command {
  static let configuration = CommandConfiguration(
    commandName: "offers",
    abstract: "List offers that frameworks haven't answered yet",
    discussion: """
      Example:
        reeve offers
      """
  )

  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let offers = try await connection.with { try await $0.offers() }
    let output = ListOutput<OfferRow>(list.format)
    output.page(offers.map { OfferRow($0) })
    output.end()
    return ExitStatus.done
  }
}
