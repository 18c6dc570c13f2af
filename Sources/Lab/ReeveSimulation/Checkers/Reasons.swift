import ReeveCore
import ReeveModel

/// Checks that a task starts soon if `explain` finds no obstacle. Otherwise an obstacle has no code.
struct Reasons: Checker {
  static let invariant = "a task for which there is room does not stay in the queue"
  /// The number of turns between two checks, and the number of tasks to explain.
  private static let interval = 8
  private static let tasks = 3
  /// The time and the number of checks for which a task may be about to start.
  private static let timeout = TimeSpan.seconds(2)
  private static let examinedMax = 4

  private struct ImminentStart {
    var since: Instant
    var checkCount = 0
  }

  private var turns = 0
  private var claims: [TaskNumber: ImminentStart] = [:]

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    if case .crashed = event { claims = [:] }
    return []
  }

  mutating func inspect(_ core: MasterCore, at now: Now) -> [String] {
    turns += 1
    return turns % Self.interval == 0 ? checkExplanations(of: core, at: now) : []
  }

  @inline(never) private mutating func checkExplanations(of core: MasterCore, at now: Now) -> [String] {
    var core = core
    var next: [TaskNumber: ImminentStart] = [:]
    var violations: [String] = []
    guard case .tasks(let waiting, _)? = core.ask(.queue(limit: Self.tasks), at: now) else { return [] }
    for task in waiting {
      let selector = TaskSelector(job: task.job, task: task.name)
      guard let explanation = core.explanation(of: selector, at: now), explanation.code == .notYetConsidered
      else {
        continue
      }
      var claim = claims[task.number] ?? ImminentStart(since: now.boot)
      claim.checkCount += 1
      next[task.number] = claim
      if claim.checkCount > Self.examinedMax, claim.since + Self.timeout < now.boot {
        violations.append(
          "task \(task.number) is queued since \(claim.since.seconds) s: \(explanation.sentence)"
        )
      }
    }
    claims = next
    return violations
  }
}

// Ask a copy of the core, so that checks don't change the simulation.
extension MasterCore {
  mutating func explanation(of task: TaskSelector, at now: Now) -> Explanation? {
    if case .explained(let explanation)? = ask(.explain(task), at: now) { explanation } else { nil }
  }

  fileprivate mutating func ask(_ query: Query, at now: Now) -> Answer? {
    var effects: [MasterEffect] = []
    handle(.asked(RequestNumber(0), query), at: now, into: &effects)
    return effects.lazy.compactMap { if case .answered(_, let answer) = $0 { answer } else { nil } }.first
  }
}
