import HeapModule
package import ReeveModel

/// The agents of many virtual nodes in one core, so that a node needs neither a thread nor a timer.
package struct AgentFleet: Core {
  private var agents: [AgentCore]
  /// The indexes of the agents that must decide in this turn, each once.
  private var changedAgents: [Int] = []
  private var isChanged: [Bool]
  /// All deadlines that agents have set. Only the entry that matches `deadlineOf` counts.
  private var deadlines = Heap<AgentDeadline>()
  private var deadlineOf: [Instant?]
  private var agentEffects: [AgentEffect] = []
  /// Simulated outages. `nil`: all nodes stay up.
  private var outages: Outages?

  /// An event for the agent with this index.
  package struct Event: Sendable {
    package var index: Int
    package var event: AgentEvent

    package init(_ index: Int, _ event: AgentEvent) {
      self.index = index
      self.event = event
    }
  }

  /// An effect of the agent with this index.
  package enum Effect: Equatable, Sendable {
    /// An effect of the agent's core.
    case agent(Int, AgentEffect)
    /// The node goes down. Close its stream, and drop these attempts without a result.
    case goDown(Int, running: [AttemptID])
    /// The node is up again and connects.
    case comeUp(Int)
  }

  private struct AgentDeadline: Comparable, Sendable {
    let due: Instant
    let index: Int

    static func < (a: AgentDeadline, b: AgentDeadline) -> Bool { (a.due, a.index) < (b.due, b.index) }
  }

  package init(_ agents: [AgentCore], outages: Outages? = nil) {
    self.agents = agents
    self.outages = outages
    isChanged = agents.map { _ in false }
    deadlineOf = agents.map { _ in nil }
    for index in agents.indices { trackDeadline(index) }
  }

  package mutating func handle(_ event: Event, at now: Now, into effects: inout [Effect]) {
    guard !isDown(event.index) else { return }
    markChanged(event.index)
    agents[event.index].handle(event.event, at: now, into: &agentEffects)
    pass(scratchOf: event.index, to: &effects)
  }

  package mutating func decide(at now: Now, into effects: inout [Effect]) {
    // Outages come first, because a node that is down starts nothing.
    while let index = outages?.takeNext(at: now.boot) { applyOutageChange(index, at: now, into: &effects) }
    while let first = deadlines.min, first.due <= now.boot {
      deadlines.removeMin()
      guard deadlineOf[first.index] == first.due else { continue }
      deadlineOf[first.index] = nil
      markChanged(first.index)
    }
    for index in changedAgents {
      isChanged[index] = false
      agents[index].decide(at: now, into: &agentEffects)
      pass(scratchOf: index, to: &effects)
      trackDeadline(index)
    }
    changedAgents.removeAll(keepingCapacity: true)
    if deadlines.count > 2 * agents.count + 64 {
      deadlines = Heap(deadlines.unordered.filter { deadlineOf[$0.index] == $0.due })
    }
  }

  /// The next deadline. It may be outdated, and the turn then does nothing.
  package var nextDeadline: Instant? {
    [deadlines.min?.due, outages?.nextDeadline].compactMap(\.self).min()
  }

  /// Describes each inconsistency of the agents. Empty: there is none.
  package func violations() -> [String] {
    agents.indices.flatMap { index in
      agents[index].violations().map { "agent \(index): \($0)" }
        + (agents[index].nextDeadline == deadlineOf[index] || isChanged[index]
          ? [] : ["agent \(index) is not asked when it wants to be"])
    }
  }

  private func isDown(_ index: Int) -> Bool { outages?.isDown(index) ?? false }

  /// Handles a node that has just gone down or come back.
  private mutating func applyOutageChange(_ index: Int, at now: Now, into effects: inout [Effect]) {
    guard isDown(index) else { return effects.append(.comeUp(index)) }
    effects.append(.goDown(index, running: agents[index].attempts.names))
    agents[index] = agents[index].rebooted(at: now)
    markChanged(index)
  }

  private mutating func markChanged(_ index: Int) {
    guard !isChanged[index] else { return }
    isChanged[index] = true
    changedAgents.append(index)
  }

  private mutating func trackDeadline(_ index: Int) {
    // The span avoids a copy of the core.
    let dueAt = agents.span[index].nextDeadline
    guard dueAt != deadlineOf[index] else { return }
    deadlineOf[index] = dueAt
    if let dueAt { deadlines.insert(AgentDeadline(due: dueAt, index: index)) }
  }

  private mutating func pass(scratchOf index: Int, to effects: inout [Effect]) {
    guard !agentEffects.isEmpty else { return }
    for effect in agentEffects { effects.append(.agent(index, effect)) }
    agentEffects.removeAll(keepingCapacity: true)
  }
}
