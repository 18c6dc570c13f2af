import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct ListFrameworks: Command {
  static let configuration = CommandConfiguration(
    commandName: "list",
    abstract: "List frameworks and their shares",
    discussion: """
      `queue` is the built-in framework, which owns the queue. A share is the largest fraction of any \
      resource, such as CPUs or GPUs, that a framework has or is offered. REASON says why a framework gets \
      no more resources.
      """
  )

  @OptionGroup var list: ListOptions
  @OptionGroup var connection: ConnectionOptions

  @concurrent func perform() async throws -> Int32 {
    let frameworks = try await connection.with { try await $0.frameworks() }
    let output = ListOutput<FrameworkRow>(list.format)
    output.page(frameworks.sorted { $0.createTime.wall < $1.createTime.wall }.map { FrameworkRow($0) })
    output.end()
    return ExitStatus.done
  }
}
