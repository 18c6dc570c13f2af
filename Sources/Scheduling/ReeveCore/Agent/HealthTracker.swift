package import ReeveModel

/// A check that an agent makes of its node.
package enum HealthCheck: UInt8, Sendable, CaseIterable {
  /// The master has answered each failed prolog and epilog. This problem takes precedence.
  case hook
  /// The agent's directory is writable.
  case directory
  /// The disk has enough free space.
  case disk
  /// The probe that the user has configured passes.
  case probe
  /// The supervisor answers.
  case supervisor
  /// The master has recorded the last power cut.
  case powerCut
  /// The attempts that ended under an earlier agent, or in an interruption, have had their epilog.
  case earlierEpilogs
  /// The node is in no maintenance window, and its probe has run since the last one.
  case maintenance

  /// A single result is reliable.
  var isCertain: Bool { self != .directory && self != .disk && self != .probe }
}

/// Derives the health of a node from its checks.
///
/// A node becomes unhealthy after several consecutive failures of one check. It is healthy again after
/// several consecutive passes of each failed check. This keeps the node stable if a check fails only now and
/// then. A check that has never passed makes the node unhealthy at its first failure.
package struct HealthTracker: Sendable {
  private var streaks = HealthCheck.allCases.map { _ in Streak() }
  private var healthFromChecks = NodeHealth.healthy
  /// Set while the machine is about to be taken away. The checks don't matter then.
  var interruption: InterruptionSchedule?
  var maintenance = MaintenanceSchedule()
  /// The cause of the problem of the check `hook`.
  var hookFailure: HookFailure?

  package var health: NodeHealth { interruption?.health ?? healthFromChecks }

  private struct Streak: Sendable {
    var failures = 0
    var passes = 0
    var hasEverPassed = false
    var isFailing = false
    /// The message of the last failure.
    var problem = ""
  }

  package init() {}

  func isFailing(_ check: HealthCheck) -> Bool { streaks[Int(check.rawValue)].isFailing }

  /// Lets the next failure of the probe count at once.
  /// - Returns: whether the node has a probe.
  mutating func doubtProbe() -> Bool {
    let index = Int(HealthCheck.probe.rawValue)
    streaks[index].hasEverPassed = false
    return streaks[index].passes + streaks[index].failures > 0
  }

  /// Notes the result of a check, as one line. `nil`: it has passed.
  /// - Returns: whether the health of the node has changed.
  package mutating func recordCheck(_ check: HealthCheck, problem: String?, _ settings: AgentSettings) -> Bool
  {
    var streak = streaks[Int(check.rawValue)]
    if let problem {
      streak.failures += 1
      streak.passes = 0
      streak.problem = problem.isEmpty ? "no reason given" : problem
      if streak.failures >= settings.healthFailures || !streak.hasEverPassed || check.isCertain {
        streak.isFailing = true
      }
    } else {
      streak.failures = 0
      streak.passes += 1
      if streak.passes >= settings.healthPasses || check.isCertain { streak.isFailing = false }
      streak.hasEverPassed = true
    }
    streaks[Int(check.rawValue)] = streak
    let previousHealth = health
    healthFromChecks = NodeHealth(problem: streaks.first(where: \.isFailing)?.problem ?? "")
    healthFromChecks.hookFailure = hookFailure
    return health != previousHealth
  }
}
