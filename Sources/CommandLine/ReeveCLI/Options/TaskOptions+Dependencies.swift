import ReeveClient
import ReeveModel

extension TaskOptions {
  /// The dependencies of `--after`, with `last` replaced by a job ID.
  func namedDependencies(_ connection: ConnectionOptions) async throws -> [String] {
    guard after.contains(where: Self.isOnLast) else { return after }
    let newest = try await connection.with { client in
      try await Selector(argument: "last").jobID(client)
    }
    return after.map { Self.isOnLast($0) ? newest.text + $0.dropFirst("last".count) : $0 }
  }

  private static func isOnLast(_ text: String) -> Bool {
    Selector.isLast(String(text.prefix { $0 != ":" && $0 != "/" }))
  }

  /// Parses a dependency, such as `nightly`, `nightly/join`, `nightly.17` or `nightly:failed`.
  static func outerDependency(_ text: String) throws -> ExternalDependency {
    // Only the name of a task can have a comma.
    guard !text.prefix(while: { $0 != "/" }).contains(",") else {
      throw UsageError(
        "invalid dependency \(text.quoted) for --after",
        hint: "repeat --after for each job or task"
      )
    }
    let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
    let kind = parts.count < 2 ? DependencyKind() : DependencyKind(words: parts[1])
    guard let kind, !parts[0].isEmpty else {
      throw UsageError(
        "invalid dependency \(text.quoted) for --after",
        hint:
          "write JOB or JOB/TASK; you can add :succeeded, :failed or :ended, and then :each for two arrays"
      )
    }
    let names = parts[0].split(separator: "/", maxSplits: 1, omittingEmptySubsequences: false)
    return ExternalDependency(
      entry: 0,
      job: JobID(String(names[0])),
      task: names.count > 1 ? String(names[1]) : "",
      kind
    )
  }
}
