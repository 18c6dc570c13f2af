import ReeveCore
import ReeveModel
import ReeveTestSupport
import Testing

@Suite("Rack core: nodes on which all tasks fail") struct NodeExclusionTests {
  var story = RackStory.rack([1, 2], .cores(4), .quickTrials)
  private var next: UInt64 = 100
  private var batch: UInt64 = 0

  /// Launches `count` attempts of a template.
  /// - Returns: the node of each attempt that was sent.
  private mutating func launch(_ count: Int, _ template: NumberedTemplate = oneCore, at ms: Int64)
    -> [AttemptID: NodeNumber]
  {
    let attempts = (0..<UInt64(count)).map { AttemptID(next + $0) }
    next += UInt64(count)
    batch += 1
    let launches = LaunchBatch.of(attempts, as: template.number, carrying: batch == 1 ? [template] : [])
    story.at(ms, .masterOrdered(1, .launch(batch, launches)))
    return story.launched.reduce(into: [:]) { nodes, sent in
      for attempt in sent.value { nodes[attempt] = sent.key }
    }
  }

  private mutating func end(_ attempt: AttemptID, on node: NodeNumber, _ reason: FailureReason, at ms: Int64)
  {
    var end = attempt.end(on: node, reason)
    end.status = reason == .none ? 0 : 1
    story.at(ms, .nodeReported(SessionNumber(UInt64(node.rawValue)), node, NodeReport(ends: [end])))
  }

  /// Launches `count` attempts one by one. Fails and returns those that went to `node`.
  private mutating func swallow(_ count: Int, on node: NodeNumber, from ms: Int64) -> [AttemptID] {
    var swallowed: [AttemptID] = []
    for i in 0..<count {
      let time = ms + Int64(i) * 10
      for (attempt, target) in launch(1, at: time) where target == node {
        end(attempt, on: node, .exitCode, at: time + 5)
        swallowed.append(attempt)
      }
    }
    return swallowed
  }

  private func state(_ node: NodeNumber) -> NodeStatus? { story.report.nodes.last { $0.number == node } }

  @Test mutating func `after five failures in a row, a node gets no tasks, and its status says why`() {
    #expect(swallow(5, on: 1, from: 10).count == 5)
    #expect(state(1)?.trialReason == "5 tasks in a row failed only on this node: exit-code 1")
    #expect(story.core.distrustedNodes == 1)
    #expect(Set(launch(4, at: 100).values) == [2])
  }

  @Test mutating func `after its pause, a node gets one task, and a success ends the exclusion`() {
    _ = swallow(5, on: 1, from: 10)
    let elsewhere = launch(4, at: 100)
    #expect(elsewhere.count == 4)
    story.wait(until: 1_055)
    let trials = launch(3, at: 1_060)
    #expect(Array(trials.values) == [1])
    end(trials.keys.first ?? 0, on: 1, .none, at: 1_080)
    #expect(state(1)?.trialReason == "" && story.core.distrustedNodes == 0)
    #expect(story.launched[1]?.count == 2)
  }

  /// This node may be the only one that is large enough for some task.
  @Test mutating func `the resources for a trial are offered as free`() {
    _ = swallow(5, on: 1, from: 10)
    #expect(launch(4, at: 100).count == 4)
    story.wait(until: 1_055)
    story.at(1_055)
    #expect(story.offered == [1: .cores(4)] && story.availability == [1: .onTrial])
  }

  @Test mutating func `a failed trial doubles the next pause`() {
    _ = swallow(5, on: 1, from: 10)
    #expect(launch(6, at: 100).count == 4)
    story.wait(until: 1_055)
    story.at(1_055)
    #expect(story.launched[1]?.count == 1)
    end(story.launched[1]?.first ?? 0, on: 1, .exitCode, at: 1_070)
    #expect(story.launched.isEmpty)
    beat(from: 2_000, to: 3_000)
    #expect(story.launched.isEmpty)
    story.at(3_069, .nodeBeat(1, 1), .nodeBeat(2, 2))
    #expect(story.launched.isEmpty)
    story.at(3_070)
    #expect(story.launched[1]?.count == 1)
  }

  @Test
  mutating func `a trial that runs for 5 s counts as a success, and no other task starts before`() {
    _ = swallow(5, on: 1, from: 10)
    #expect(launch(6, at: 100).count == 4)
    story.wait(until: 1_055)
    story.at(1_055)
    #expect(story.launched[1]?.count == 1)
    beat(from: 2_000, to: 5_000)
    #expect(launch(1, at: 5_500).isEmpty && story.core.distrustedNodes == 1)
    story.at(6_055, .nodeBeat(1, 1), .nodeBeat(2, 2))
    #expect(story.core.distrustedNodes == 0 && story.launched[1]?.count == 1)
  }

  @Test mutating func `a trial that was returned unstarted is repeated at once`() {
    _ = swallow(5, on: 1, from: 10)
    #expect(launch(6, at: 100).count == 4)
    story.wait(until: 1_055)
    story.at(1_055)
    let trial = story.launched[1]?.first ?? 0
    story.at(1_060, .masterOrdered(1, .kill(trial)))
    story.at(1_065, .nodeReported(1, 1, NodeReport(refused: [trial.named])))
    #expect(story.launched[1]?.count == 1 && story.core.distrustedNodes == 1)
  }

  private mutating func beat(from start: Int64, to end: Int64) {
    for time in stride(from: start, through: end, by: 1_000) {
      story.at(time, .nodeBeat(1, 1), .nodeBeat(2, 2))
    }
  }

  @Test mutating func `tasks that also fail elsewhere don't count against a node`() {
    _ = swallow(5, on: 1, from: 10)
    #expect(story.core.distrustedNodes == 1)
    // This is the first failure on the other node.
    let (attempt, node) = launch(1, at: 100).first ?? (0, 0)
    #expect(node == 2)
    end(attempt, on: 2, .exitCode, at: 110)
    #expect(story.core.distrustedNodes == 0)
    for i in 0..<20 {
      let time = Int64(200 + 20 * i)
      for (attempt, node) in launch(1, at: time) { end(attempt, on: node, .exitCode, at: time + 10) }
    }
    #expect(story.core.distrustedNodes == 0)
  }

  @Test mutating func `repeated failures of one task count once`() {
    _ = launch(1, at: 1)
    for i in 0..<10 as Range<UInt64> {
      var failed = AttemptID(100 + i).end(on: 1, .exitCode)
      failed.task = 7
      story.at(Int64(10 + 2 * i), .nodeReported(1, 1, NodeReport(ends: [failed])))
      _ = launch(1, at: Int64(11 + 2 * i))
    }
    #expect(story.core.distrustedNodes == 0)
  }

  @Test mutating func `time limits, memory limits and preemption don't count as failures`() {
    for (i, reason) in [FailureReason.timedOut, .outOfMemory, .preempted, .timedOut, .outOfMemory, .timedOut]
      .enumerated()
    {
      for (attempt, node) in launch(1, at: Int64(10 * i + 1)) {
        end(attempt, on: node, reason, at: Int64(10 * i + 5))
      }
    }
    #expect(story.core.distrustedNodes == 0)
  }

  @Test mutating func `a success ends a series of failures`() {
    _ = swallow(4, on: 1, from: 10)
    let good = launch(1, at: 60)
    end(good.keys.first ?? 0, on: 1, .none, at: 70)
    _ = swallow(4, on: 1, from: 80)
    #expect(story.core.distrustedNodes == 0)
    _ = swallow(1, on: 1, from: 200)
    #expect(story.core.distrustedNodes == 1)
  }

  @Test mutating func `the only node of a rack is never excluded`() {
    story = RackStory.rack([1], .cores(4), .quickTrials)
    #expect(swallow(20, on: 1, from: 10).count == 20)
    #expect(story.core.distrustedNodes == 0)
  }

  @Test mutating func `tasks that can run on only one node don't count against it`() {
    var template = oneCore
    template.template.constraints = ["node=n-1"]
    for i in 0..<20 {
      let time = Int64(10 + 10 * i)
      for attempt in launch(1, template, at: time).keys {
        story.at(time + 2, .nodeReported(1, 1, NodeReport(starts: [attempt.start(on: 1)])))
        end(attempt, on: 1, .exitCode, at: time + 5)
      }
    }
    #expect(story.core.distrustedNodes == 0 && next == 120)
  }

  @Test mutating func `an excluded node is used again if the other node is drained`() {
    _ = swallow(5, on: 1, from: 10)
    #expect(story.core.distrustedNodes == 1)
    var commands = RackCommands()
    commands.services = [ServiceChange(node: 2, isDrained: true)]
    story.at(100, .masterOrdered(1, commands))
    #expect(story.core.distrustedNodes == 0)
    #expect(Array(launch(1, at: 101).values) == [1])
  }
}

extension RackSettings {
  fileprivate static let quickTrials = RackSettings(
    batchInterval: .zero,
    acknowledgeWithin: .zero,
    trialAfter: .seconds(1),
    trialAfterMax: .seconds(4),
    trialPasses: .seconds(5)
  )
}

@Suite("Failure tracker") struct FailureTrackerTests {
  private func time(_ seconds: Int64) -> Instant { Instant(microseconds: seconds * 1_000_000) }

  @Test func `only failures within a short time form a long streak`() {
    var ledger = FailureTracker()
    for i in 0..<10 as Range<Int64> { ledger.failed(TaskNumber(UInt64(i)), 1, on: 3, at: time(i * 20)) }
    #expect(ledger.blamedFailureCount(against: 3) == 4)
    for i in 0..<10 as Range<Int64> { ledger.failed(TaskNumber(UInt64(i)), 1, on: 3, at: time(300 + i)) }
    #expect(ledger.blamedFailureCount(against: 3) == FailureTracker.streakMax)
    #expect(ledger.blamedFailureCount(against: 0) == 0 && ledger.blamedFailureCount(against: 99) == 0)
  }

  @Test func `failures count only if similar tasks rarely fail elsewhere`() {
    for (good, bad, telling) in [(0, 0, 5), (0, 1, 0), (3, 1, 0), (4, 1, 5), (100, 5, 5)] {
      var ledger = FailureTracker()
      // Tasks of a kind are counted after its first failure.
      for i in 0..<bad { ledger.failed(TaskNumber(UInt64(100 + i)), 1, on: 1, at: time(1)) }
      ledger.failed(1, 1, on: 0, at: time(2))
      for _ in 0..<good { _ = ledger.succeeded(1, on: 1, sent: time(2)) }
      for task in 2...5 as ClosedRange<UInt64> { ledger.failed(TaskNumber(task), 1, on: 0, at: time(3)) }
      #expect(ledger.blamedFailureCount(against: 0) == telling, "\(good) good and \(bad) bad elsewhere")
    }
  }

  @Test func `failures don't count if several kinds of tasks then fail on other nodes`() {
    var ledger = FailureTracker()
    for kind in 1...5 as ClosedRange<UInt32> {
      ledger.failed(TaskNumber(UInt64(kind)), kind, on: 0, at: time(1))
    }
    #expect(ledger.blamedFailureCount(against: 0) == 5)
    for kind in 6...8 as ClosedRange<UInt32> {
      ledger.failed(TaskNumber(UInt64(kind)), kind, on: 1, at: time(2))
    }
    #expect(ledger.blamedFailureCount(against: 0) == 0)
  }

  @Test func `a success of a task that was sent before the failures doesn't end the streak`() {
    var ledger = FailureTracker()
    for task in 1...5 as ClosedRange<UInt64> { ledger.failed(TaskNumber(task), 1, on: 0, at: time(10)) }
    let isOfBefore = ledger.succeeded(1, on: 0, sent: time(9))
    #expect(!isOfBefore && ledger.streak(on: 0) == 5)
    let isOfSince = ledger.succeeded(1, on: 0, sent: time(10))
    #expect(isOfSince)
    #expect(ledger.streak(on: 0) == 0)
  }

  @Test func `failures of an unknown kind don't count, those of many kinds do`() {
    var ledger = FailureTracker()
    for task in 1...5 as ClosedRange<UInt64> { ledger.failed(TaskNumber(task), 0, on: 0, at: time(1)) }
    #expect(ledger.blamedFailureCount(against: 0) == 0)
    for kind in 1...1_000 as ClosedRange<UInt32> {
      ledger.failed(TaskNumber(UInt64(kind)), kind, on: 1, at: time(Int64(kind) * 10))
    }
    #expect(ledger.blamedFailureCount(against: 1) == FailureTracker.streakMax)
  }
}
