import OrderedCollections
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
  func eviction(of attempt: AttemptID, on node: NodeNumber, in registry: NodeRegistry) -> Eviction? {
    let drain = registry.drains[node].flatMap { $0.isMaintenance ? nil : $0 }
    var earliest = drain.map { Eviction(node: node, cause: .drain, deadline: $0.endsAt) }
    func consider(_ cause: FrameworkInverseOffer.Cause, at deadline: WallTime?) {
      guard let deadline, deadline <= earliest?.deadline ?? deadline else { return }
      earliest = Eviction(node: node, cause: cause, deadline: deadline)
    }
    consider(drain == nil ? .maintenance : .drain, at: registry.windows[node]?.first?.period.lowerBound)
    consider(.interruption, at: interruptions[node])
    consider(.reclaim, at: reclaims[attempt])
    return earliest
  }

  mutating func recordEntry(_ entry: JournalEntry, in registry: NodeRegistry) {
    switch entry {
    case .nodeDrained, .nodeResumed, .windowsSet: hasChanged = true
    case .started(let starts), .resumed(let starts), .membersStarted(let starts):
      guard !isEmpty || !registry.drains.isEmpty || !registry.windows.isEmpty else { return }
      if starts.contains(where: { eviction(of: $0.attempt, on: $0.node, in: registry) != nil }) {
        hasChanged = true
      }
    // A member has its node from its assignment on.
    case .gangAssigned: if !registry.windows.isEmpty { hasChanged = true }
    case .nodeForgotten(let node):
      interruptions[node] = nil
      hasChanged = true
    default: break
    }
  }

  mutating func recordStatus(_ node: NodeStatus) {
    let deadline = node.health.interruption == nil ? nil : node.health.stopTime
    if interruptions[node.number] != deadline {
      interruptions[node.number] = deadline
      hasChanged = true
    }
  }
}

extension ClusterState {
  func inverseOffers(for evictions: [TaskAttempt: EvictionTable.Eviction], at now: Now)
    -> [FrameworkInverseOffer]
  {
    var groups: OrderedDictionary<EvictionTable.Eviction, [TaskNumber]> = [:]
    let sorted = evictions.sorted { ($0.key.task, $0.key.attempt) < ($1.key.task, $1.key.attempt) }
    for (name, eviction) in sorted { groups[eviction, default: []].append(name.task) }
    return groups.map { inverseOffer(for: $0.key, of: $0.value, at: now) }
  }

  private func inverseOffer(for eviction: EvictionTable.Eviction, of tasks: [TaskNumber], at now: Now)
    -> FrameworkInverseOffer
  {
    let names = tasks.map { task in
      let job = jobs.job(of: task)
      return jobs[job].name(at: jobs[job].taskIndex(task))
    }
    // Nodes don't know the time of the journal.
    let wall = [.interruption, .maintenance].contains(eviction.cause) ? now.machineWall : now.wall
    return FrameworkInverseOffer(
      node: registry[eviction.node].name,
      tasks: names,
      cause: eviction.cause,
      timeLeft: eviction.deadline.map { .microseconds(max(0, $0.microseconds - wall.microseconds)) }
    )
  }
}
