package import ReeveModel

/// Runs a copy of the master forward in virtual time, without new jobs. All tasks succeed.
///
/// Virtual racks and agents register the running attempts, as they would after a restart.
package final class Forecaster {
  package enum Basis: Sendable {
    /// Each task runs until its time limit.
    case limits
    /// Reported progress comes first, then the run times of similar tasks, then the time limit.
    case likely
  }

  /// Whether each task so far runs until its limit. The other basis would then give the same forecast.
  package private(set) var followsLimits = true
  private let snapshot: ForecastSnapshot
  private let basis: Basis
  private let horizon: Instant
  private let loop: VirtualLoop
  private var nodes: [NodeNumber] = []
  private var started: [TaskNumber: Forecast.Row] = [:]
  private var skipped: [Forecast.Row] = []
  /// The time of the last end, or effect of the master.
  private var lastChange: Instant
  private var stop = ObstacleSearch.Stop.budget

  /// Each start takes about 300 bytes.
  private static let startsMax = 50_000
  /// A message in a data centre takes about this time, and no task is faster.
  private static let tick = TimeSpan.milliseconds(1)
  /// The cores need no longer to react to a change.
  private static let settleTime = TimeSpan.seconds(3_600)

  package init(_ snapshot: ForecastSnapshot, basis: Basis, horizon: TimeSpan = .seconds(30 * 86_400)) {
    var effects = [MasterEffect]()
    var now = snapshot.now
    now.isWallSteady = true
    self.snapshot = snapshot
    self.basis = basis
    self.horizon = now.boot + horizon
    lastChange = now.boot
    loop = VirtualLoop(
      snapshot.isolatedMaster(into: &effects),
      racks: snapshot.state.registry.racks.count,
      settings: RackSettings(registrationWait: .zero),
      at: now
    )
    for effect in effects { loop.perform(effect, self) }
    for (task, active) in snapshot.state.active where active.hasStarted {
      recordStart(of: task, at: active.started)
      started[task]?.isPending = false
    }
    let attempts = Dictionary(grouping: snapshot.state.attemptsOnNodes) { $0.attempt.node }
    for node in snapshot.reachableNodes {
      add(node, running: snapshot.recover(attempts[node.number] ?? [], on: node))
    }
    // The master gets all registrations in its first turn. Otherwise it would plan for a part of the cluster.
    while loop.runAgents(for: self) || loop.runRacks(for: self) {}
    loop.linkDelay = Self.tick
  }

  /// The state of the copy. Don't keep it, because the next step would have to copy it.
  package var state: ClusterState { _read { yield loop.masters.cores[0].cluster.state } }

  /// Passes a request to the copy, before the first step.
  /// - Returns: the effects of its turn, which include the answer.
  package func suppose(_ event: MasterEvent) -> [MasterEffect] {
    loop.sendToMaster(event)
    _ = loop.masters.deliverEvents(at: loop.time.boot)
    return loop.runMasterTurn(for: self)
  }

  /// Gives each core a turn.
  /// - Returns: `false` if the forecast is finished.
  package func step() -> Bool {
    guard stop == .budget, started.count < snapshot.state.active.count + Self.startsMax else { return false }
    if loop.runTurns(for: self) { return true }
    if let next = loop.nextTime, state.jobs.counts.unfinished > 0,
      next <= lastChange + Self.settleTime || expectsChange
    {
      loop.advance(to: min(next, horizon))
      if next > horizon { stop = .horizon }
    } else {
      stop = .idle
    }
    return stop == .budget
  }

  /// Makes the later steps cheaper and less exact: the copy plans less often.
  package func hurry() { loop.masters.cores[0].allocator.hurry() }

  package func hasStarted(_ task: TaskNumber) -> Bool { started[task] != nil }

  /// The forecast as far as the steps have come.
  package func result() -> Forecast {
    let endless = state.attemptsOnNodes.filter { started[$0.task]?.span.end == .unknown($0.task) }
    var search = ObstacleSearch(
      in: loop.master.cluster,
      endless: endless,
      started: started,
      stop: stop,
      at: loop.time
    )
    search.isComplete = snapshot.isComplete && !snapshot.master.leadership.isDiskLow
    return Forecast(
      made: snapshot.now.wall,
      started: started.values.sorted { $0.tasks.first < $1.tasks.first },
      waiting: (skipped + search.waitingRows(since: snapshot.now.wall)).sorted {
        $0.tasks.first < $1.tasks.first
      }
    )
  }

  private var expectsChange: Bool {
    if loop.hasPlannedEnds || !state.registry.windows.isEmpty { return true }
    let queue = loop.master.queue
    return
      (queue.beginTimes.nextDeadline ?? queue.backoffs.nextDeadline ?? loop.master.membership.nextEviction)
      != nil
  }

  private func add(_ node: NodeStatus, running recovered: [RecoveredAttempt]) {
    var attempts = recovered
    for (i, attempt) in recovered.enumerated() {
      let start = attempt.start
      let now = snapshot.now
      let age = max(.zero, now.boot - start.estimatedInstant(at: now))
      // An overdue attempt succeeds, too.
      if attempt.timeLimit != nil {
        attempts[i].timeLimit = longestRunTime(of: start.task, age: age).map { max($0, age + Self.tick) }
      }
      recordStart(of: start.task, at: start.started)
      let span = (attempt.memberRank ?? 0) == 0 ? planEnd(of: start.task, age: age) : nil
      loop.run(start.attempt, of: start.task, on: nodes.count, since: start.started, for: span)
    }
    let rack = snapshot.state.registry[node.number].rack.index - 1
    loop.connect(node: loop.add(snapshot.agent(of: node, running: attempts), as: node.number, toRack: rack))
    nodes.append(node.number)
  }

  private func recordStart(of task: TaskNumber, at time: WallTime) {
    guard started[task] == nil else { return }
    let span = Forecast.Span(start: .at(time), end: .unknown(task))
    started[task] = Forecast.Row(tasks: TaskRange(first: task, count: 1), span: span)
  }

  /// - Returns: the rest of the run time. `nil`: unknown.
  private func planEnd(of task: TaskNumber, age: TimeSpan) -> TimeSpan? {
    let limit = longestRunTime(of: task, age: age)
    let total = [limit, basis == .likely ? likelyRunTime(of: task, age: age) : nil].compactMap { $0 }.min()
    if total != limit { followsLimits = false }
    let rest = total.map {
      max(Self.tick, .microseconds(min($0, Limits.timeLimit).microseconds - age.microseconds))
    }
    let end = rest.map { WallTime(microseconds: loop.time.wall.microseconds + $0.microseconds) }
    started[task]?.span.end = end.map { .at($0) } ?? .unknown(task)
    return rest
  }

  /// An attempt that has outlived its limit ignores SIGTERM, so it takes its grace period too.
  private func longestRunTime(of task: TaskNumber, age: TimeSpan) -> TimeSpan? {
    let template = state.templates[state.template(of: task).index]
    return template.timeLimit.map { age > $0 ? $0 + template.grace : $0 }
  }

  private func likelyRunTime(of task: TaskNumber, age: TimeSpan) -> TimeSpan? {
    if let time = snapshot.knownRunTimes[task] { return time }
    let job = state.jobs.job(of: task)
    // A framework would replace its task.
    guard state.jobs[job].framework == .batch else { return nil }
    if let fraction = snapshot.reportedProgress[task], fraction > 0, age > .zero {
      return .microseconds(Int64(min(age.seconds / fraction, Limits.timeLimit.seconds) * 1e6))
    }
    var duration = state.duration(of: task, learnedBy: snapshot.state.runTimes)
    duration.limit = longestRunTime(of: task, age: age)
    return duration.expected(atAge: age)
  }
}

extension Forecaster: VirtualHost {
  package func attemptStarted(_ spawn: AgentEffect.Spawn, on node: Int) -> TimeSpan? {
    recordStart(of: spawn.task, at: loop.time.wall)
    if started[spawn.task]?.span.start == .at(loop.time.wall) {
      started[spawn.task]?.nodes.append(nodes[node])
    }
    return (spawn.member?.rank ?? 0) == 0 ? planEnd(of: spawn.task, age: .zero) : nil
  }

  package func attemptEnded(_ end: TaskEnd) {
    started[end.task]?.span.end = .at(end.ended)
    lastChange = loop.time.boot
  }

  package func perform(_ effect: AgentEffect, on node: Int) {}
  package func perform(_ effect: RackEffect) {}

  package func perform(_ effect: MasterEffect) {
    lastChange = loop.time.boot
    guard case .record(.calledOff(let ranges, let reason, let time)) = effect else { return }
    // Such a task runs if its dependency fails, which it never does here.
    let start: Forecast.Estimate = reason == .notNeeded ? .notBefore(time) : .never
    skipped += ranges.map { Forecast.Row(tasks: $0, span: Forecast.Span(start: start, end: .at(time))) }
  }
}
