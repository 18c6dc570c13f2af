package import ReeveAPI

/// Finds tasks whose output is to be followed, in repeated lists of a selection.
///
/// The selection must not filter by state. It then only grows at its end, so an index identifies a task.
package struct LogSearch: Sendable {
  /// The token of the first page with a task that isn't settled. The next list can start there.
  package private(set) var firstPageToken = ""
  /// Whether all tasks of the last list have ended, and their output was taken.
  package private(set) var isComplete = false
  /// Whether a task was left for later, because too many were followed.
  package private(set) var isFull = false
  /// The indices of the tasks whose output was taken.
  package private(set) var followedIndices = RangeSet<Int>()
  /// The index of the first task after `firstPageToken`.
  private var firstPageIndex = 0
  private var index = 0

  package init() {}

  /// Starts with the next list.
  package mutating func begin() {
    isComplete = true
    isFull = false
    index = firstPageIndex
  }

  /// Lets the next list start without a token. No task is followed twice.
  package mutating func rewind() {
    firstPageToken = ""
    firstPageIndex = 0
  }

  /// Takes a task of the list. They come in the order of their submission.
  /// - Parameters:
  ///   - task: the task.
  ///   - hasOutput: whether it has output to show.
  ///   - hasRoom: whether another task can be followed now.
  /// - Returns: whether to follow its output from now on.
  package mutating func considerTask(_ task: Reeve_Api_V1_Task, hasOutput: Bool, hasRoom: Bool) -> Bool {
    let isNew = hasOutput && !followedIndices.contains(index)
    if isNew, hasRoom { followedIndices.insert(contentsOf: index..<index + 1) }
    index += 1
    if isNew, !hasRoom { isFull = true }
    if !task.state.isTerminal || isNew && !hasRoom { isComplete = false }
    return isNew && hasRoom
  }

  /// Ends a page of the list. The last page has no `nextToken`, and is listed again, because it can grow.
  package mutating func endPage(nextToken: String) {
    if isComplete, !nextToken.isEmpty {
      firstPageToken = nextToken
      firstPageIndex = index
    }
  }
}
