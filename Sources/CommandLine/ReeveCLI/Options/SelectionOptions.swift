import ArgumentParser
import ReeveAPI
import ReeveClient
import ReeveCommandClient
import ReeveModel
import ReeveOutput
import SwiftProtobuf

/// Options that select the tasks for a command.
struct SelectionOptions: ParsableArguments {
  @Argument(help: Selector.help)
  var selectors: [Selector]

  @Option(help: "Only tasks in this state")
  var state: ShownState?

  @Option(help: "Only tasks of this user")
  var user: String?

  @OptionGroup var connection: ConnectionOptions

  func validate() throws {
    for selector in selectors.unpacked { try selector.check() }
    // The API takes an empty name for all users.
    if user == "" { throw UsageError("--user is empty", hint: "name a user, or leave the option out") }
  }

  /// The selection in a message, such as `job 12` or `job 12 and 3 others`.
  var names: String {
    let selectors = selectors.unpacked
    let first = selectors.first.map { $0.isWholeJob ? "job \($0.text)" : $0.text } ?? ""
    return selectors.count > 1 ? "\(first) and \(Amounts.count(selectors.count - 1, "other"))" : first
  }

  /// Sends the command, and prints how many tasks it applies to.
  func execute(
    _ change: TaskChange,
    _ output: JSONOption,
    nothing: String,
    _ line: (_ tasks: String) -> String
  ) async throws -> Int32 {
    let count = try await connection.with { client in
      let selectors = try await selectors.resolve(client, state: state, user: user)
      let count = try await client.apply(change, to: selectors)
      if case .priority(let priority) = change, count > 0, !output.json {
        await client.noticeIgnoredPriorities(upTo: priority)
      }
      return count
    }
    output.report(
      [Field("ordered", .integer(count))],
      line: count == 0 ? nothing : line(Amounts.count(count, "task"))
    )
    return ExitStatus.done
  }
}
