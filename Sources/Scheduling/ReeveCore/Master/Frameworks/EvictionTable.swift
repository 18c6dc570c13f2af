import ReeveModel

/// The reasons to stop running attempts that frameworks should know in advance.
///
/// Drains are in the journal, racks report interruptions again, and a new leader plans its own reclaims.
struct EvictionTable: Sendable {
  struct Eviction: Hashable, Sendable {
    var node: NodeNumber
    var cause: FrameworkInverseOffer.Cause
    /// `nil`: none.
    var deadline: WallTime?
  }

  /// Whether a session may lack an inverse offer. This avoids a search of all attempts in each turn.
  var hasChanged = false
  private var interruptions: [NodeNumber: WallTime] = [:]
  /// The deadlines of attempts whose resources are reclaimed. `WallTime.none`: they are being stopped.
  var reclaims: [AttemptID: WallTime] = [:] { didSet { hasChanged = true } }

  var isEmpty: Bool { interruptions.isEmpty && reclaims.isEmpty }

  /// The eviction of a started attempt with the earliest deadline.
  func eviction(of attempt: AttemptID, on node: NodeNumber, drains: [NodeNumber: Drain]) -> Eviction? {
    var earliest = drains[node].map { Eviction(node: node, cause: .drain, deadline: $0.endsAt) }
    func consider(_ cause: FrameworkInverseOffer.Cause, at deadline: WallTime?) {
      guard let deadline, deadline <= earliest?.deadline ?? deadline else { return }
      earliest = Eviction(node: node, cause: cause, deadline: deadline)
    }
    consider(.interruption, at: interruptions[node])
    consider(.reclaim, at: reclaims[attempt])
    return earliest
  }

  mutating func recordEntry(_ entry: JournalEntry, drains: [NodeNumber: Drain]) {
    switch entry {
    case .nodeDrained, .nodeResumed: hasChanged = true
    case .started(let starts), .resumed(let starts), .membersStarted(let starts):
      guard !isEmpty || !drains.isEmpty else { return }
      if starts.contains(where: { eviction(of: $0.attempt, on: $0.node, drains: drains) != nil }) {
        hasChanged = true
      }
    case .nodeForgotten(let node): (interruptions[node], hasChanged) = (nil, true)
    default: break
    }
  }

  mutating func recordStatus(_ node: NodeStatus) {
    let deadline = node.health.interruption == nil ? nil : node.health.stopTime
    if interruptions[node.number] != deadline { (interruptions[node.number], hasChanged) = (deadline, true) }
  }
}
