import OrderedCollections
import ReeveModel

// Tells frameworks which of their tasks are going to be stopped.
extension MasterCore {
  private typealias EvictedAttempt = (name: TaskAttempt, eviction: EvictionTable.Eviction)

  /// Sends the evictions that sessions don't know yet.
  mutating func sendInverseOffers(at now: Now, into effects: inout [MasterEffect]) {
    guard frameworks.evictions.hasChanged, frameworks.hasOthers else { return }
    frameworks.evictions.hasChanged = false
    let evicted = evictedAttempts()
    for framework in cluster.state.frameworks.live {
      guard let session = frameworks[framework].session else { continue }
      let attempts = evicted[framework, default: []].sorted {
        ($0.name.task, $0.name.attempt) < ($1.name.task, $1.name.attempt)
      }
      let unannounced = attempts.filter { frameworks[framework].announced[$0.name.attempt] != $0.eviction }
      frameworks[framework].announced = Dictionary(
        uniqueKeysWithValues: attempts.map { ($0.name.attempt, $0.eviction) }
      )
      let groups: OrderedDictionary<_, [EvictedAttempt]> = OrderedDictionary(
        grouping: unannounced,
        by: \.eviction
      )
      let offers = groups.map { inverseOffer(for: $0.key, of: $0.value.map(\.name.task), at: now) }
      if !offers.isEmpty { effects.append(.inverseOffered(session, offers)) }
    }
  }

  private func inverseOffer(for eviction: EvictionTable.Eviction, of tasks: [TaskNumber], at now: Now)
    -> FrameworkInverseOffer
  {
    let names = tasks.map { task in
      let job = cluster.state.jobs.job(of: task)
      return cluster.state.jobs[job].name(at: cluster.state.jobs[job].taskIndex(task))
    }
    // Nodes don't know the time of the journal.
    let wall = eviction.cause == .interruption ? now.machineWall : now.wall
    return FrameworkInverseOffer(
      node: cluster.state.registry[eviction.node].name,
      tasks: names,
      cause: eviction.cause,
      timeLeft: eviction.deadline.map { .microseconds(max(0, $0.microseconds - wall.microseconds)) }
    )
  }

  /// The running attempts of connected frameworks that have an eviction, in no particular order.
  private func evictedAttempts() -> [FrameworkNumber: [EvictedAttempt]] {
    let drains = cluster.state.registry.drains
    guard !drains.isEmpty || !frameworks.evictions.isEmpty,
      cluster.state.frameworks.live.contains(where: { frameworks[$0].session != nil })
    else { return [:] }
    var evicted: [FrameworkNumber: [EvictedAttempt]] = [:]
    for (task, active) in cluster.state.attemptsOnNodes where active.hasStarted && active.killReason == .none
    {
      let framework = cluster.state.jobs[active.job].framework
      guard frameworks[framework].session != nil,
        let eviction = frameworks.evictions.eviction(of: active.attempt, on: active.node, drains: drains)
      else { continue }
      evicted[framework, default: []].append((TaskAttempt(attempt: active.attempt, task: task), eviction))
    }
    return evicted
  }

  /// Checks that each connected framework knows all of its evictions.
  func inverseOfferViolations() -> [String] {
    guard leadership.isLeading else { return [] }
    return evictedAttempts().flatMap { framework, attempts in
      attempts.filter { frameworks[framework].announced[$0.name.attempt] != $0.eviction }
        .map { "attempt \($0.name.attempt) has no inverse offer for \($0.eviction)" }
    }.sorted()
  }
}
