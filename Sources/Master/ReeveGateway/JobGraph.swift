package import ReeveCore
import ReeveModel
package import ReeveOutput

/// The dependency graph of a job for display. Each entry is a task or a whole array.
package struct JobGraph {
  private struct GraphEntry {
    var name: String
    var from: Int
    var tasks: Int
    var after: [Int]
  }

  private var entries: [GraphEntry] = []
  private var more = 0

  /// Larger graphs are unreadable.
  private static let entriesMax = 10_000

  package init(_ parts: [JobCopy]) {
    // The first entry and the first task of the current part. Open jobs have several parts.
    var (first, from) = (0, 0)
    var named: [String: Int] = [:]
    for part in parts {
      let spec = part.spec
      for entry in 0..<spec.entryCount {
        guard entries.count < Self.entriesMax else {
          more += spec.entryCount - entry
          break
        }
        let indices = part.layout.indices(ofEntry: entry)
        var after =
          spec.hasDependencies ? spec.dependencyRange(entry).map { Int(spec.dependencies[$0]) + first } : []
        // Tasks that were added later may depend on earlier parts.
        after += spec.externalDependencies[spec.outerRange(entry)].compactMap {
          $0.job == spec.id ? named[$0.task] : nil
        }
        entries.append(
          GraphEntry(
            name: spec.taskNames[entry],
            from: from + indices.lowerBound,
            tasks: indices.count,
            after: after
          )
        )
      }
      if parts.count > 1 {
        for entry in 0..<spec.entryCount { named[spec.taskNames[entry]] = first + entry }
      }
      first += spec.entryCount
      from += part.layout.count
    }
  }

  package var fields: [Field] {
    let shown = entries.map { entry in
      Value.object([
        Field("name", .text(entry.name)), Field("from", .integer(entry.from)),
        Field("tasks", .integer(entry.tasks)),
        Field("after", .list(entry.after.filter { $0 < entries.count }.map { .integer($0) })),
      ])
    }
    return [Field("entries", .list(shown)), Field("more", .integer(more))]
  }
}
