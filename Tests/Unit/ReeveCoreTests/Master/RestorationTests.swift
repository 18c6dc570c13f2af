import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Master: snapshots") struct RestorationTests {
  private func restore(_ parts: [SnapshotPart]) throws(SnapshotFlaw) -> ClusterState {
    var restoration = Restoration()
    for part in parts { try restoration.restore(part) }
    return try restoration.finish().state
  }

  @Test(.slow, arguments: 1...40 as ClosedRange<UInt64>)
  func `a restored state is equal, and stays equal after more entries`(seed: UInt64) throws {
    var history = RandomHistory(seed: seed)
    history.live(60)
    let state = history.story.core.state
    #expect(try restore(state.parts()) == state)
    #expect(try restore(state.parts(tasks: 1, bytes: 1)) == state)
    #expect(try restore(state.parts(tasks: 10_000, bytes: 1 << 20)) == state)
    let count = history.entries.count
    history.live(60)
    var restored = try restore(state.parts())
    for entry in history.entries[count...] { restored.apply(entry) }
    #expect(restored == history.story.core.state)
    #expect(history.story.core.violations().isEmpty)
  }

  @Test(.slow) func `the random histories cover all states and most features`() throws {
    var states: Set<TaskState> = []
    var ordered = 0
    var losses = 0
    var retries = 0
    var held = 0
    var blocked = 0
    var awaiting = 0
    var forgotten = 0
    var unstartedEnds = 0
    var priorities = 0
    var steps = 0
    var outer = 0
    var outputs = 0
    var orders = Set<QueueOrder>()
    for seed in 1...60 as ClosedRange<UInt64> {
      var history = RandomHistory(seed: seed)
      history.live(80)
      let state = history.story.core.state
      awaiting += state.awaited.count
      forgotten += state.registry.nodes.count { $0.isForgotten }
      ordered += state.active.values.count { $0.killReason != .none }
      losses += state.retryStates.values.count { $0.losses > 0 }
      retries += state.retryStates.values.count { $0.retries > 0 }
      orders.insert(state.policy.order)
      outputs += state.outputs.allRecords.rows.count
      for job in state.jobs.jobs {
        for index in 0..<job.count {
          states.insert(job.states[index])
          if job.states.isHeld(index) { held += 1 }
        }
        blocked += job.unmet.count { $0 > 1 }
        unstartedEnds += job.unstartedEnds.runs.count
        priorities += job.priorities.runs.count
        steps += job.resized.runs.count
        outer += job.externalTargets.count
      }
    }
    #expect(states == Set(TaskState.allCases) && orders == Set(QueueOrder.allCases))
    for count in [losses, blocked, unstartedEnds, held, outputs] { #expect(count > 50) }
    #expect(steps > 10)
    let rare = [awaiting, forgotten, ordered, retries, priorities, outer]
    #expect(rare.count { $0 > 2 } >= 5, "\(rare)")
  }

  @Test(.slow) func `a master from a snapshot decides like one that replayed the journal`() throws {
    var history = RandomHistory(seed: 5)
    history.live(80)
    var replaying = MasterCore(settings: .prompt)
    for entry in history.entries { replaying.replay(entry) }
    var restored = MasterCore(settings: .prompt, restoring: try restore(replaying.state.parts()))
    let hello = RackHello(rack: "new", address: "a", incarnation: 1)
    var offer = RackReport()
    offer.offer = RackOffer(node: 1, free: .cores(64), total: .cores(64))
    let events: [MasterEvent] = [
      .leading(Term(replaying.state.term.rawValue + 1)), .rackConnected(SessionNumber(9), hello),
      .rackRegistered(SessionNumber(9), offer),
    ]
    for (i, event) in events.enumerated() {
      var these: [MasterEffect] = []
      var those: [MasterEffect] = []
      replaying.handle(event, at: .ms(Int64(i)), into: &these)
      replaying.decide(at: .ms(Int64(i)), into: &these)
      restored.handle(event, at: .ms(Int64(i)), into: &those)
      restored.decide(at: .ms(Int64(i)), into: &those)
      #expect(these == those && !these.isEmpty)
    }
    #expect(replaying.state == restored.state)
  }

  @Test(.slow) func `missing, repeated and swapped parts cause an error and no crash`() throws {
    var history = RandomHistory(seed: 3)
    history.live(200)
    let parts = history.story.core.state.parts()
    #expect(parts.count > 10)
    for i in parts.indices {
      // Remove a part, repeat it, and swap it with the one before.
      var fewer = parts
      fewer.remove(at: i)
      #expect(throws: (any Error).self) { try expectDifference(fewer, from: history) }
      #expect(throws: SnapshotFlaw.self) { try restore(Array(parts[...i]) + Array(parts[i...])) }
      guard i > 0 else { continue }
      var swapped = parts
      swapped.swapAt(i, i - 1)
      #expect(throws: (any Error).self) { try expectDifference(swapped, from: history) }
    }
  }

  private struct Differs: Error {}

  /// Some parts aren't counted, so the restoration can't detect that they are missing or swapped.
  private func expectDifference(_ parts: [SnapshotPart], from history: RandomHistory) throws {
    let state = try restore(parts)
    let whole = history.story.core.state.parts()
    if parts.filter(\.isUncounted).count < whole.filter(\.isUncounted).count { throw Differs() }
    if state == history.story.core.state, parts != whole { throw Differs() }
  }

  @Test(.slow) func `invalid values in parts cause an error and no crash`() throws {
    let histories = (1...40 as ClosedRange<UInt64>).lazy.map { seed in
      var history = RandomHistory(seed: seed)
      history.live(60)
      return history.story.core.state
    }
    let state = try #require(
      histories.first { state in state.active.values.contains { $0.hasStarted } && !state.retryStates.isEmpty
      }
    )
    let parts = state.parts(tasks: 10_000, bytes: 1 << 20)
    func restoreActive(_ change: (inout [NumberedTask<ActiveTask>]) -> Void) throws -> ClusterState {
      try restore(
        parts.map { part in
          guard case .active(var rows) = part else { return part }
          change(&rows)
          return .active(rows)
        }
      )
    }
    func restoreJobs(_ change: (inout [SnapshotJob]) -> Void) throws -> ClusterState {
      try restore(
        parts.map { part in
          guard case .jobs(var jobs) = part else { return part }
          change(&jobs)
          return .jobs(jobs)
        }
      )
    }
    let ofActive: [(inout [NumberedTask<ActiveTask>]) -> Void] = [
      { $0[0].value.rack = RackNumber(0) }, { $0[0].value.rack = RackNumber(99) },
      { $0[0].value.attempt = AttemptID(.max) }, { $0.removeLast() }, { $0[0].value.node = NodeNumber(99) },
      { $0[0].value.template = TemplateNumber(999) }, { $0[0].value.job = JobNumber(999) },
      { $0[0].task = TaskNumber(0) }, { $0[0].task = TaskNumber(.max) }, { $0.append($0[0]) },
    ]
    let ofJobs: [(inout [SnapshotJob]) -> Void] = [
      { $0.removeLast() }, { $0.append($0[0]) }, { $0[0].states = TaskStates(.queued, count: 1_000) },
      { $0[0].job.firstTask = TaskNumber(2) }, { $0[0].job.firstTemplate = TemplateNumber(7) },
      { $0[0].job.number = JobNumber(0) },
      {
        $0[0].unstartedEnds = [
          RunLengthMap.ValueRun(first: 0, count: .max, UnstartedEnd(.cancelled, at: .none))
        ]
      },
      { $0[0].priorities = [RunLengthMap.ValueRun(first: 3_000_000, count: 1, 0)] },
      { $0[0].job.spec.addition = "more" },
      { jobs in
        for i in jobs.indices where !jobs[i].job.spec.isOpen { jobs[i].closed = WallTime(microseconds: 5) }
      },
      { $0[0].job.externalTargets = [ExternalTarget(job: JobNumber(1), first: 0, count: 1)] },
      { jobs in
        for i in jobs.indices { jobs[i].states = TaskStates(.succeeded, count: jobs[i].job.spec.count) }
      },
    ]
    #expect(try restoreActive { _ in } == state)
    for change in ofActive { #expect(throws: SnapshotFlaw.self) { try restoreActive(change) } }
    for change in ofJobs { #expect(throws: SnapshotFlaw.self) { try restoreJobs(change) } }
    let stranger = NumberedTask(task: TaskNumber(.max), value: NodeNumber(1))
    #expect(throws: SnapshotFlaw.self) { try restore(parts + [.awaited([stranger])]) }
    let retryState = NumberedTask(task: TaskNumber(.max), value: RetryState())
    #expect(throws: SnapshotFlaw.self) { try restore(parts + [.setbacks([retryState])]) }
    let outputs = NumberedTask(task: TaskNumber(.max), value: TaskOutputs())
    #expect(throws: SnapshotFlaw.self) { try restore(parts + [.outputs(OutputRecords(rows: [outputs]))]) }
    let start = TaskStart(attempt: AttemptID(1), task: TaskNumber(.max), node: NodeNumber(1), started: .none)
    #expect(throws: SnapshotFlaw.self) { try restore(parts + [.unitGrants([start])]) }
  }
}

extension SnapshotPart {
  fileprivate var isUncounted: Bool {
    switch self {
    case .setbacks, .unitGrants, .awaited, .unacknowledged, .outputs: true
    default: false
    }
  }
}
