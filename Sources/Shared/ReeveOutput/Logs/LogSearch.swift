package import ReeveModel

/// Finds tasks whose output is to be followed, in repeated lists of a selection.
package struct LogSearch: Sendable {
  /// All tasks up to this number are settled, so that the next list can start after them.
  package private(set) var settledUpTo: UInt64 = 0
  /// Whether all tasks of the last list have ended, and their output was taken.
  package private(set) var isComplete = false
  /// Whether a task was left for later, because too many were followed.
  package private(set) var isFull = false
  private var taken: Set<TaskNumber> = []

  package init() {}

  /// Starts with the next list.
  package mutating func begin() { (isComplete, isFull) = (true, false) }

  /// Takes a task of the list. They come in the order of their numbers.
  /// - Parameters:
  ///   - task: the task.
  ///   - hasOutput: whether it has output to show.
  ///   - hasRoom: whether another task can be followed now.
  /// - Returns: whether to follow its output from now on.
  package mutating func take(_ task: TaskView, hasOutput: Bool, hasRoom: Bool) -> Bool {
    let isNew = hasOutput && !taken.contains(task.number)
    if isNew, hasRoom { taken.insert(task.number) }
    if isNew, !hasRoom { isFull = true }
    if !task.state.isTerminal || isNew && !hasRoom { isComplete = false }
    if isComplete {
      settledUpTo = task.number.rawValue
      // The task isn't listed again.
      taken.remove(task.number)
    }
    return isNew && hasRoom
  }
}
