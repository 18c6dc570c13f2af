package import ReeveModel

/// Plans the start of a blocked gang: equal claims on its nodes, with one start.
package struct GangRule: ClaimRule {
  /// A node for which a member can wait.
  package struct Option: Sendable {
    let node: Int
    let rack: RackNumber
    let start: StartBound
    /// The share of the node that a member lacks now.
    package var shortage = 0.0
    /// The time after which the gang can't start there any more.
    package var deadline = Instant.distantFuture
    /// Whether the present plan has the node.
    package var isClaimed = false

    package init(node: Int, rack: RackNumber, start: StartBound) {
      self.node = node
      self.rack = rack
      self.start = start
    }
  }

  /// How long a gang waits for the fewest racks.
  package enum RackPatience: Sendable {
    case never
    /// Only as long as for any nodes.
    case ifAsEarly
    /// In proportion to the wait since this time.
    case since(Instant)
  }

  let task: Applicant
  let size: Int
  let needsOneRack: Bool
  /// The start of the present plan. No preference may delay it.
  package var promisedStart: Instant?
  package var rackPatience = RackPatience.never
  /// The racks with the gang's inputs.
  package var nearRacks: Set<RackNumber> = []
  /// Whether the plan keeps its nodes while they are ready in time.
  var keepsNodes = false

  /// For the fewest racks, a gang accepts this multiple of its wait, or of the work that its victims lose.
  static let rackTolerance = 3.0

  package init(for task: Applicant, size: Int, needsOneRack: Bool = false) {
    self.task = task
    self.size = size
    self.needsOneRack = needsOneRack
  }

  /// `nil`: too few nodes are worth waiting for.
  package func plan(among options: [Option]) -> GangPlan? {
    let domains = needsOneRack ? options.groupedByRack(\.rack) : [options]
    guard let best = earliestChoice(among: domains) else { return nil }
    let promise = promisedStart.map { max($0, best.start ?? $0) }
    let compact = compactChoice(ratherThan: best, promise: promise)
    return plan(from: compact ?? best, isCompact: compact != nil)
  }

  package func claims(for plan: GangPlan) -> [Claim] {
    plan.nodes.map { node in
      var claim = Claim(by: Self.self, on: node, for: task)
      claim.start = plan.backfillEnd
      claim.isIndispensable = true
      return claim
    }
  }

  package static func explain(_ conflict: ClaimConflict) -> (code: Explanation.ReasonCode, sentence: String)?
  {
    PassedTaskRule.explain(conflict)
  }

  /// The latest start in the fewest racks that is better than another start. No gang gains more than its time limit.
  static func latestCompactStart(ratherThan start: Instant, waitingSince: Instant, limit: TimeSpan?)
    -> Instant
  {
    let extra = TimeSpan.microseconds(
      Int64((rackTolerance - 1) * Double((start - waitingSince).microseconds))
    )
    return start + min(extra, limit ?? extra)
  }

  private func earliestChoice(among sets: [[Option]]) -> Choice? {
    sets.compactMap { Choice(size, among: $0) }.min { $0.order < $1.order }
  }

  private func compactChoice(ratherThan best: Choice, promise: Instant?) -> Choice? {
    var latest = best.start
    switch rackPatience {
    case .never: return nil
    case .ifAsEarly: break
    case .since(let since):
      latest =
        promise
        ?? latest.map { Self.latestCompactStart(ratherThan: $0, waitingSince: since, limit: task.bound) }
    }
    let sets = best.all.compactSets(of: size, rack: \.rack)
    let nearSets = sets.filter { $0.contains { nearRacks.contains($0.rack) } }
    return [nearSets, sets].compactMap(earliestChoice).first { $0.starts(by: latest) }
  }

  /// Takes the busiest of all nodes that are ready in time. The free ones that are left over are in few racks.
  private func plan(from choice: Choice, isCompact: Bool) -> GangPlan {
    let timely = choice.start.map { start in choice.all.filter { $0.isReady(at: start) } } ?? choice.earliest
    var freeCounts: [RackNumber: Int] = [:]
    for option in timely where option.shortage == 0 { freeCounts[option.rack, default: 0] += 1 }
    let keys = timely.map {
      (keepsNodes && $0.isClaimed ? 0 : 1, -$0.shortage, freeCounts[$0.rack] ?? 0, $0.rack)
    }
    let last = choice.earliest.last { $0.start.endlessFrom != nil } ?? choice.earliest[size - 1]
    let endlessFrom = choice.earliest.compactMap(\.start.endlessFrom).min()
    let lastKnown = choice.earliest.compactMap(\.start.time).max() ?? .distantPast
    return GangPlan(
      nodes: keys.indices.sorted { keys[$0] < keys[$1] }.prefix(size).map { timely[$0].node },
      start: choice.start,
      last: (last.node, last.start.blocker),
      endlessFrom: endlessFrom,
      hasAlternatives: timely.count > size,
      isCompact: isCompact,
      backfillEnd: endlessFrom == nil ? lastKnown : .distantFuture
    )
  }

  /// The nodes of a set that are ready first. Without a known time, those with the smallest shortage.
  private struct Choice {
    let all: [Option]
    let earliest: [Option]
    /// The better choice is the smaller one.
    let order: (start: Instant, shortage: Double, newCount: Int)

    /// `nil`: the set has too few nodes.
    init?(_ size: Int, among options: [Option]) {
      guard options.count >= size else { return nil }
      let keys = options.map { ($0.start.time ?? .distantFuture, $0.start.shortage, $0.isClaimed ? 0 : 1) }
      let indices = options.indices.sorted { keys[$0] < keys[$1] }.prefix(size)
      // A node that is free now must still be usable when the last one is ready.
      if let start = options[indices[size - 1]].start.time, options.contains(where: { $0.deadline < start }) {
        self.init(size, among: options.filter { $0.deadline >= start })
      } else {
        let order = indices.reduce((Instant.distantPast, 0.0, 0)) {
          (keys[$1].0, $0.1 + keys[$1].1, $0.2 + keys[$1].2)
        }
        self.init(all: options, earliest: indices.map { options[$0] }, order: order)
      }
    }

    private init(all: [Option], earliest: [Option], order: (Instant, Double, Int)) {
      self.all = all
      self.earliest = earliest
      self.order = order
    }

    /// `nil`: unknown.
    var start: Instant? { earliest.last?.start.time }

    /// Without a deadline, each start will do.
    func starts(by deadline: Instant?) -> Bool { order.start <= deadline ?? .distantFuture }
  }
}

extension GangRule.Option {
  fileprivate func isReady(at time: Instant) -> Bool { start.time.map { $0 <= time } ?? false }
}

/// The nodes for which a gang waits.
package struct GangPlan: Sendable {
  package let nodes: [Int]
  /// The latest start (shadow time). `nil`: unknown.
  package let start: Instant?
  /// The node that is ready last, and the task in the way there.
  let last: (node: Int, blocker: TaskNumber?)
  /// The time at which an attempt in the way counts as endless. `nil`: never.
  let endlessFrom: Instant?
  /// Whether the start of another task can change the choice of nodes.
  let hasAlternatives: Bool
  /// Whether the gang waits for these nodes because they are in the fewest racks.
  let isCompact: Bool
  /// The time by which other tasks must have left. While attempts without a limit are in the way, any limit suffices.
  let backfillEnd: Instant
}
