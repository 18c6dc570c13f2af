import ArgumentParser
import ReeveCommandClient
import ReeveModel

struct Priority: Command {
  static let configuration = CommandConfiguration(
    commandName: "priority",
    abstract: "Change the priority of jobs or tasks",
    usage: "reeve priority [options] <tasks>... <priority>",
    discussion: """
      Examples:
        reeve priority nightly 20  Start the job nightly before others
        reeve priority 12 13 -5    Start the jobs 12 and 13 after others

      A priority is a whole number from -1000000 to 1000000, and a larger one is more urgent. A task inherits the \
      priority of the most urgent task that depends on it. Priorities count only under the policy `priority`, \
      which new clusters have.
      """
  )

  @Option(
    parsing: .unconditionalSingleValue,
    help: ArgumentHelp("The priority, in place of the last argument", valueName: "priority")
  )
  var set: [Int32] = []

  @OptionGroup var selection: SelectionOptions
  @OptionGroup var output: JSONOption

  /// Rewrites `-5` to `--set=-5`, because the parser would take it for an option.
  static func withNegativeAsOption(_ words: [String]) -> [String] {
    var words = words
    for i in words.indices.dropFirst() {
      if words[i] == "--" { break }
      if words[i].first == "-", Int64(words[i]) != nil, words[i - 1] != "--set" {
        words[i] = "--set=\(words[i])"
      }
    }
    return words
  }

  /// Separates the priority from the tasks.
  private func separated() throws(UsageError) -> (priority: Int32, tasks: [Selector]) {
    let selectors = selection.selectors.unpacked
    let usage = "use `reeve priority JOB 20`"
    guard set.count < 2 else {
      throw UsageError("more than one priority: \(set[0]) and \(set[1])", hint: usage)
    }
    if let priority = set.first { return (priority, selectors) }
    guard selectors.count > 1, let last = selectors.last else {
      throw UsageError("missing job or priority", hint: usage)
    }
    guard let priority = Int32(last.text) else {
      throw UsageError(
        "invalid priority \(last.text.quoted)",
        hint: "put a whole number from -1000000 to 1000000 last, as in `reeve priority JOB 20`"
      )
    }
    return (priority, selectors.dropLast())
  }

  @concurrent func perform() async throws -> Int32 {
    var selection = selection
    let priority: Int32
    (priority, selection.selectors) = try separated()
    // Both arguments can be numbers. The names show whether they were swapped.
    let names = selection.names
    let unchangedMessage = "nothing to change: all tasks of \(names) have ended"
    return try await selection.execute(.priority(priority), output, nothing: unchangedMessage) {
      "set priority \(priority) for \(names) (\($0))"
    }
  }
}
