import ReeveModel

// Tells frameworks which of their tasks are going to be stopped.
extension MasterCore {
  private typealias EvictedAttempt = (name: TaskAttempt, eviction: EvictionTable.Eviction)

  /// Sends the evictions that sessions don't know yet, and rescinds those that no longer apply.
  mutating func sendInverseOffers(at now: Now, into effects: inout [MasterEffect]) {
    guard frameworks.evictions.hasChanged, frameworks.hasOthers else { return }
    frameworks.evictions.hasChanged = false
    let evicted = evictedAttempts()
    for framework in cluster.state.frameworks.live {
      guard let session = frameworks[framework].session else { continue }
      let known = frameworks[framework].announced
      let current = Dictionary(
        uniqueKeysWithValues: evicted[framework, default: []].map { ($0.name, $0.eviction) }
      )
      frameworks[framework].announced = current
      let all = frameworks[framework].formerlyAnnounced.merging(known) { $1 }
      frameworks[framework].formerlyAnnounced = [:]
      let spared = all.filter { name, _ in
        current[name] == nil && cluster.state.active[name.task]?.killReason == FailureReason.none
          && (cluster.state.current(name.task, name.attempt) != nil
            || cluster.state.member(name.task, name.attempt) != nil)
      }
      // After the deadline, the kill commands are on their way.
      var offers = cluster.state.inverseOffers(for: spared, at: now).filter { $0.timeLeft != .zero }
      for i in offers.indices {
        offers[i].isRescinded = true
        offers[i].timeLeft = nil
      }
      offers += cluster.state.inverseOffers(for: current.filter { known[$0.key] != $0.value }, at: now)
      if !offers.isEmpty { effects.append(.inverseOffered(session, offers)) }
    }
  }

  /// The running attempts of connected frameworks that have an eviction, in no particular order.
  private func evictedAttempts() -> [FrameworkNumber: [EvictedAttempt]] {
    let registry = cluster.state.registry
    guard !registry.drains.isEmpty || !registry.windows.isEmpty || !frameworks.evictions.isEmpty,
      cluster.state.frameworks.live.contains(where: { frameworks[$0].session != nil })
    else { return [:] }
    var evicted: [FrameworkNumber: [EvictedAttempt]] = [:]
    for (task, active) in cluster.state.attemptsOnNodes where active.hasStarted && active.killReason == .none
    {
      let framework = cluster.state.jobs[active.job].framework
      guard frameworks[framework].session != nil,
        let eviction = frameworks.evictions.eviction(of: active.attempt, on: active.node, in: registry)
      else { continue }
      evicted[framework, default: []].append((TaskAttempt(attempt: active.attempt, task: task), eviction))
    }
    return evicted
  }

  /// Checks that each connected framework knows all of its evictions.
  func inverseOfferViolations() -> [String] {
    guard leadership.isLeading else { return [] }
    return evictedAttempts().flatMap { framework, attempts in
      attempts.filter { frameworks[framework].announced[$0.name] != $0.eviction }
        .map { "attempt \($0.name.attempt) has no inverse offer for \($0.eviction)" }
    }.sorted()
  }
}
