import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct ListPools: Command {
  static let configuration = CommandConfiguration(
    commandName: "list",
    abstract: "List pools with their machines, hours and costs",
    discussion: """
      Pools are tried in this order. The lines below the table say why a pool starts no machines, or keeps \
      idle ones.
      """
  )

  @Flag(help: "List the machines instead") var machines = false

  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let pools = try await connection.with { try await $0.pools() }
    if machines { list.write(MachineRow.all(in: pools)) } else { list.write(pools.map { PoolRow($0) }) }
    guard !machines, [.table, .wide].contains(list.format) else { return ExitStatus.done }
    for pool in pools where !pool.reason.isEmpty {
      StandardOutput.line("\(pool.spec.name): \(pool.reason)")
    }
    return ExitStatus.done
  }
}
