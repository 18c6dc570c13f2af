import ReeveCore
import ReeveModel

/// Compares the usage in the state of each leader with the integral of the sizes of the attempts in the journal.
struct UsageSums: Checker {
  static let invariant = "the usage sums count each attempt once"

  private var starts: [AttemptID: WallTime] = [:]
  private var losses: [AttemptID: TaskEnd] = [:]
  /// The sizes of each attempt, with the request at their time.
  private var sizes: [AttemptID: [(since: WallTime, cpuMillis: Int64, requestedMillis: Int64)]] = [:]
  /// The requested and the wasted CPU seconds of each user.
  private var expected: [String: SIMD2<Double>] = [:]
  private var unsyncedEntries = 0
  private var hasChanged = false

  mutating func observe(_ event: SimulationEvent, _ ledger: ReferenceLedger) -> [String] {
    switch event {
    case .recorded: unsyncedEntries += 1
    case .durable(let entry):
      unsyncedEntries = unsyncedEntries - 1
      hasChanged = true
      apply(entry, ledger)
    case .replayed(let state):
      unsyncedEntries = 0
      return violations(in: state.ledger)
    default: break
    }
    return []
  }

  mutating func inspect(_ core: MasterCore, at now: Now) -> [String] {
    guard hasChanged, unsyncedEntries == 0 else { return [] }
    hasChanged = false
    return violations(in: core.state.ledger)
  }

  private mutating func apply(_ entry: JournalEntry, _ ledger: ReferenceLedger) {
    switch entry {
    case .started(let rows), .resumed(let rows):
      for start in rows {
        starts[start.attempt] = start.started
        if let end = losses.removeValue(forKey: start.attempt) { count(end, isResumed: true, ledger) }
      }
    case .ended(let ends), .retried(let ends): for end in ends { count(end, ledger) }
    case .limitChanged(.size(let task, let size)):
      guard let task = ledger.task(task) else { return }
      let requested = task.assignedAmounts.standard.cpuMillis
      sizes[task.attempt, default: []].append((size.since, size.resources.cpuMillis, requested))
    case .lost(let attempts, let wall):
      for lost in attempts {
        let started = starts[lost.attempt] ?? WallTime.none
        let end = TaskEnd(
          attempt: lost.attempt,
          task: lost.task,
          reason: .nodeLost,
          started: started,
          ended: wall
        )
        losses[lost.attempt] = end
        count(end, ledger)
      }
    default: break
    }
  }

  private mutating func count(_ end: TaskEnd, isResumed: Bool = false, _ ledger: ReferenceLedger) {
    guard let task = ledger.task(end.task), end.started != .none, end.runTime > .zero else { return }
    // A resumed attempt takes over the task's present request.
    let requested = (isResumed ? task.amounts : task.assignedAmounts).standard.cpuMillis
    let milliSeconds = Double(requested) * end.runTime.seconds + excess(of: end, over: requested)
    let cpu = (isResumed ? -milliSeconds : milliSeconds) / 1_000
    let isWasted = ![FailureReason.none, .cancelled, .jobStopped, .notNeeded].contains(end.reason)
    expected[task.user, default: .zero] += SIMD2(cpu, isWasted ? cpu : 0)
  }

  /// The integral of the CPU millis that an attempt has held beyond its request.
  private func excess(of end: TaskEnd, over requested: Int64) -> Double {
    guard let sizes = sizes[end.attempt], let last = sizes.last else { return 0 }
    var sum = 0.0
    for (size, next) in zip(sizes, sizes.dropFirst()) {
      let seconds = Double(next.since.microseconds - size.since.microseconds) / 1e6
      sum += Double(size.cpuMillis - next.requestedMillis) * seconds
    }
    let rest = Double(end.ended.microseconds - last.since.microseconds) / 1e6
    return sum + Double(last.cpuMillis - requested) * min(max(0, rest), end.runTime.seconds)
  }

  private func violations(in ledger: UsageLedger) -> [String] {
    var errors = expected
    for series in ledger.series {
      for period in series.periods {
        errors[series.user, default: .zero] -= SIMD2(period.total.requested.cpu, period.total.wasted.cpu)
      }
    }
    return errors.filter { abs($0.value.x) + abs($0.value.y) > 1e-4 }.map {
      "the requested and wasted CPU seconds of \($0.key.quoted) are off by \($0.value)"
    }.sorted()
  }
}
