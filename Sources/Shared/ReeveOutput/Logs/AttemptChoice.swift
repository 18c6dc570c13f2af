package import ReeveAPI
package import ReeveModel

/// An attempt of a task, as users name it.
package enum AttemptChoice: Hashable, Sendable {
  /// Counted from 1.
  case number(Int)
  /// The ID that `reeve show` prints, such as `1.17`.
  case id(AttemptID)

  /// Parses a number or an ID. `nil`: neither.
  package init?(text: String) {
    if let id = AttemptID(text: text) {
      self = .id(id)
    } else if let number = Int(text), number > 0 {
      self = .number(number)
    } else {
      return nil
    }
  }

  /// Whether the task has had such an attempt. An ID may still belong to another task.
  package func exists(in task: Reeve_Api_V1_Task) -> Bool {
    guard case .number(let number) = self else { return task.hasRun }
    return number <= Int(task.attemptCount)
  }

  /// Finds the attempt in the details of a task. `nil`: it isn't known, or not known any more.
  package func find(in task: Reeve_Api_V1_Task) -> Reeve_Api_V1_Attempt? {
    let knownAttempts = task.details.attempts
    switch self {
    case .id(let id): return knownAttempts.first { $0.attemptID == id.description }
    case .number(let number):
      let index = number - 1 - max(0, Int(task.attemptCount) - knownAttempts.count)
      return knownAttempts.indices.contains(index) ? knownAttempts[index] : nil
    }
  }
}
