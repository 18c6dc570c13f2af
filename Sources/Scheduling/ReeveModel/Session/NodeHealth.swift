/// Result of an agent's health check. Unhealthy nodes get no new tasks.
package struct NodeHealth: Hashable, Sendable {
  /// Why the node is unhealthy, in one line. Empty: the node is healthy.
  package private(set) var problem: String
  /// Set if the machine is about to be taken away. `problem` then says why and when.
  package let interruption: InterruptionStage?
  /// The time from which the interruption stops attempts, by the node's clock. `.none`: no interruption.
  package let stopTime: WallTime
  /// Set if the problem lasts until the master drains the node, or excuses it.
  package var hookFailure: HookFailure?

  /// Maximum length of a problem in bytes. Longer texts are cut off.
  package static let problemMax = 200
  package static let healthy = NodeHealth(problem: "")

  package init(problem: String, interruption: InterruptionStage? = nil, stopTime: WallTime = .none) {
    self.stopTime = stopTime
    self.interruption = interruption
    self.problem = problem
    guard problem.utf8.count > Self.problemMax else { return }
    while self.problem.utf8.count > Self.problemMax - 3 { self.problem.removeLast() }
    self.problem += "…"
  }

  package var isHealthy: Bool { problem.isEmpty && interruption == nil }

  /// Adds a problem if a process that launches the node's tasks has an earlier version. It may not understand
  /// today's launches, but can still finish its running tasks.
  /// - Parameters:
  ///   - version: The release of the process. Empty: it is unknown.
  ///   - process: Its name in the problem, such as "agent".
  /// - Returns: The health that the schedulers use.
  package func considering(_ version: String, of process: String) -> NodeHealth {
    guard isHealthy, ReleaseVersion.isOutdated(version) else { return self }
    return NodeHealth(
      problem: "its \(process) has version \(version): upgrade it to \(ReleaseVersion.current)"
    )
  }
}

/// The progress of a node whose machine is about to be taken away. The raw values are part of the protocol.
package enum InterruptionStage: String, Sendable, CaseIterable {
  /// The agent stops its attempts and copies their files to other nodes.
  case draining
  /// No attempt is left, and all files that others need have a second copy.
  case handedOver = "handed-over"
}
