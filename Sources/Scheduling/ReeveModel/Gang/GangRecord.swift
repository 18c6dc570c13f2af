/// The members of a gang's current attempt, as recorded in the journal.
package struct GangRecord: Hashable, Sendable {
  package struct Member: Hashable, Sendable {
    package let attempt: AttemptID
    package let node: NodeNumber
    /// `.none`: no start is known.
    package var started = WallTime.none
    package fileprivate(set) var hasEnded = false

    package var hasStarted: Bool { started != .none }
  }

  /// The attempt of the first member, and of the task.
  package let first: AttemptID
  /// By rank.
  package var members: [Member]
  /// The ends of members, in the order of the journal.
  package private(set) var ends: [TaskEnd] = []

  package init(first: AttemptID, nodes: [NodeNumber]) {
    self.first = first
    members = nodes.indices.map { Member(attempt: first.advanced(by: $0), node: nodes[$0]) }
  }

  package var nodes: [NodeNumber] { members.map(\.node) }
  package var isOver: Bool { ends.count == members.count }

  package func rank(of attempt: AttemptID) -> Int? { attempt.rank(from: first, count: members.count) }

  package mutating func recordStart(_ start: TaskStart) {
    if let rank = rank(of: start.attempt) { members[rank].started = start.started }
  }

  /// Records the first end of a member. Short attempts report their start only with it.
  package mutating func recordEnd(_ end: TaskEnd) {
    guard let rank = rank(of: end.attempt), !members[rank].hasEnded else { return }
    members[rank].hasEnded = true
    if !members[rank].hasStarted, !end.reason.precedesStart { members[rank].started = end.started }
    ends.append(end)
  }
}

// The master makes these ends itself. Unlike those from nodes, they have no time.
extension TaskEnd {
  /// Whether the member was lost with its node.
  package var isLostMember: Bool { ended == .none && reason == .nodeLost }
  /// Whether the member was refused, or never reached its node.
  package var isReturnedMember: Bool { ended == .none && reason == .couldNotStart }
}
