import ReeveModel

/// Checks that a stopped attempt ends with Reeve's reason, whatever its exit code.
///
/// A program that saves its work on SIGTERM and exits with 0 hasn't succeeded.
struct OrderedEnds: Checker {
  static let invariant = "an end after a signal carries the reason of the order"
  private var reasons: [AttemptID: FailureReason] = [:]
  /// The reasons of the master's orders. Nodes get each of these as a cancel.
  private var journaledReasons: [AttemptID: FailureReason] = [:]
  /// The agent of each attempt that has ended, and those whose machine is gone with its results.
  private var agents: [AttemptID: Int] = [:]
  private var wipedAgents: Set<Int> = []

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    if case .signalled(let attempt, let reason) = event { reasons[attempt] = reasons[attempt] ?? reason }
    if case .exited(let agent, let end) = event, reasons[end.attempt] != nil { agents[end.attempt] = agent }
    if case .nodeDied(let agent, wiped: true) = event { wipedAgents.insert(agent) }
    if case .durable(.endOrdered(let tasks, let reason)) = event {
      for task in tasks.compactMap({ ledger.task($0) }) { journaledReasons[task.attempt] = reason }
    }
    guard case .durable(.ended(let ends)) = event else { return [] }
    return ends.compactMap { end in
      guard let reason = reasons[end.attempt], end.reason != reason else { return nil }
      // `GangResults` checks which member decides the result.
      guard ledger.gangs[end.task] == nil else { return nil }
      // A journaled order has precedence, and the master itself decides that a node is lost.
      guard end.reason != journaledReasons[end.attempt] else { return nil }
      guard end.reason.outcome != .cancelled, end.reason != .nodeLost else { return nil }
      if end.reason == .interrupted, agents[end.attempt].map(wipedAgents.contains) == true { return nil }
      return "\(end.attempt) was told to end for \(reason), and is on record with \(end.reason)"
    }
  }
}
