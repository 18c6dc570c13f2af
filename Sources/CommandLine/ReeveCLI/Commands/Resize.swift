import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

struct Resize: Command {
  static let configuration = CommandConfiguration(
    commandName: "resize",
    abstract: "Change the resources or the time limit of tasks",
    discussion: """
      Examples:
        reeve resize train --memory +2GiB  Give the task more memory
        reeve resize train --time +1h      Extend its time limit
        reeve resize flow/align --cpus 4   Set the CPUs of a step

      A running task stays on its node, so it can get only free resources of that node. Its next attempt \
      keeps only the new time limit. Pending tasks keep all changes, and only they can get other GPUs, \
      nodes or constraints. For ended tasks, use `reeve retry`.
      """
  )

  @Argument(help: Selector.help) var selector: Selector
  @OptionGroup var request: RequestOptions

  @OptionGroup var connection: ConnectionOptions

  func validate() throws {
    try selector.check()
    if request.change.isEmpty {
      throw UsageError(
        "missing new resources",
        hint: "give --memory, --cpus, --disk or --time, such as --memory +2GiB"
      )
    }
  }

  @concurrent func perform() async throws -> Int32 {
    let response = try await connection.with { client in
      do {
        return try await client.resize(try await selector.resolve(client), by: request.change)
      } catch let refusal as Refusal
        where refusal.code == .conflict && ["cpus", "memory", "disk"].contains(refusal.field)
      {
        // The command has one exit code for a node that is too full and for one that is too small.
        throw Refusal(.unavailable, refusal.message, hint: refusal.hint)
      }
    }
    let size = response.resources
    var line = Resources(cpuMillis: size.cpuMillis, memory: size.memoryBytes, disk: size.diskBytes).line
    if response.hasTimeLimit { line += ", time limit \(Quantity.text(response.timeLimit.span))" }
    if !response.hasResources || request.change.affectsPlacement {
      line = "resized: \(Amounts.count(Int(response.changedCount), "task"))"
    }
    StandardOutput.write(line + "\n")
    return ExitStatus.done
  }
}
