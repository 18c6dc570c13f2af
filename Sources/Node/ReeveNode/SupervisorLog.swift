/// Reads the log of a node's supervisor.
package enum SupervisorLog {
  /// Why the supervisor of a node can't limit tasks, in its own words. `nil`: it has found no obstacle.
  package static func limitsProblem(in directory: String) -> String? {
    let lines = (Files.text("\(directory)/spawn.log") ?? "").split(separator: "\n")
    // Each supervisor looks for control groups before it says that it has started.
    guard let start = lines.lastIndex(where: { $0.hasSuffix(" started") }) else { return nil }
    let previousStart = lines[..<start].lastIndex { $0.hasSuffix(" started") } ?? lines.startIndex
    let note = lines[previousStart..<start].last { $0.contains(" no control groups ") }
    // The first word is the time.
    return note?.split(separator: " ", maxSplits: 1).last.map(String.init)
  }
}
