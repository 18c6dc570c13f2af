package import ReeveModel

/// Starts tasks with a higher priority first. Users with equal ones take turns by their shares.
///
/// The priority is a weighted sum of criteria, such as age or deadline. Ranks never change, because age and
/// deadline are measured from a fixed time: as time passes, they grow equally for all tasks. A user's share
/// does change, but it moves all tasks of the user equally.
package struct PriorityPolicy: QueuePolicy {
  package static let order = QueueOrder.priority
  private let criteria: PriorityCriteria

  package init(_ criteria: PriorityCriteria = .plain) { self.criteria = criteria }

  package func rank(of task: Candidate) -> Double {
    -criteria.terms.reduce(0) { $0 + $1.weight * $1.value(of: task, at: .none, share: 0) }
  }

  package func terms(of task: Candidate, at now: WallTime, share: Double) -> [Explanation.PriorityPart] {
    criteria.terms.map {
      Explanation.PriorityPart(
        name: $0.name,
        value: $0.value(of: task, at: now, share: share),
        weight: $0.weight
      )
    }
  }

  package var fallback: Double {
    criteria.terms.reduce(0) { $1.factor == .fairShare ? $0 + $1.weight / $1.per : $0 }
  }
}

extension PriorityCriteria.WeightedFactor {
  /// Value of this factor for a task. `share` is the user's share relative to the user's weight.
  func value(of task: Candidate, at now: WallTime, share: Double) -> Double {
    amount(of: task, at: now, share: share) / per
  }

  private func amount(of task: Candidate, at now: WallTime, share: Double) -> Double {
    switch factor {
    case .priority: return Double(task.priority)
    case .age: return Self.seconds(from: task.submitted, to: now)
    case .size: return Double(task.resources.cpuMillis) / 1_000
    case .deadline:
      let horizon = task.submitted.microseconds + PriorityCriteria.deadlineHorizon.microseconds
      return Self.seconds(from: task.deadline ?? WallTime(microseconds: horizon), to: now)
    case .fairShare: return 1 - share
    case .label(let name, let values): return values.value(of: task.label(name))
    }
  }

  private static func seconds(from start: WallTime, to end: WallTime) -> Double {
    Double(end.microseconds - start.microseconds) / 1e6
  }
}
