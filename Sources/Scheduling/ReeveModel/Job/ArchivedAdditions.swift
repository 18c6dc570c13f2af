/// The sums of the additions that have left an open job for the archive.
package struct ArchivedAdditions: Hashable, Sendable {
  package var tasks = TaskCounts()
  package var entries = 0
  /// The failed tasks that never ran because of a dependency.
  package var dependencyFailures = 0

  package init() {}

  package var isEmpty: Bool { entries == 0 }
}

/// A property by which the archive finds additions of an open job.
package enum AdditionTrait: Hashable, Sendable {
  /// The name of the addition itself.
  case name(String)
  /// The name of a task or an array.
  case entry(String)
  /// The name of an entry such as `tile.3`, without its number.
  case stem(String)
  /// A file that one of its tasks has written.
  case path(String)
  case hasFiles
  /// Some of its tasks have ended without an attempt.
  case hasUnrunTasks

  /// The text among `ArchiveRow.names`. No ID has a space, so none is like it.
  package func text(in head: JobNumber) -> String {
    switch self {
    case .name(let name): "\(head) n \(name)"
    case .entry(let name): "\(head) e \(name)"
    case .stem(let stem): "\(head) s \(stem)"
    case .path(let path): "\(head) p \(path)"
    case .hasFiles: "\(head) files"
    case .hasUnrunTasks: "\(head) unrun"
    }
  }
}

/// Selects a page among the parts of a job, in the order of their tasks.
package struct PartFilter: Hashable, Sendable {
  /// Only parts with a later task than this one.
  package var after = TaskNumber(0)
  /// Only parts with a task at this position in the job, or at a later one.
  package var firstPosition = 0
  /// Whether archived additions are left out if all their tasks have completed.
  package var skipsCompleted = false
  /// The highest number of parts. `nil`: all, or an error if they are too many.
  package var limit: Int? = Self.pageParts

  /// The core needs about ten milliseconds to read this many parts from the archive.
  package static let pageParts = 500

  package init() {}

  /// Whether a part ends late enough, by the number and the position that follow its last task.
  package func admits(nextTask: TaskNumber, nextPosition: Int) -> Bool {
    nextTask.rawValue - 1 > after.rawValue && nextPosition > firstPosition
  }
}

extension SnapshotJob {
  package var nextTask: TaskNumber { TaskNumber(job.firstTask.rawValue + UInt64(states.count)) }
  package var nextPosition: Int { job.position + states.count }
}
