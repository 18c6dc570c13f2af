package import ReeveModel

/// Identifies equal tasks that compete for nodes, from round to round.
package struct RequestKey: Hashable, Sendable {
  package enum Source: Hashable, Sendable {
    case lane(ReadyQueue.LaneIndex)
    case demand(FrameworkNumber, key: UInt32)
    /// Tasks of a framework that a rack has returned. They need no new offer.
    case returned(FrameworkNumber)
  }

  let source: Source
  let shape: ShapeNumber

  package init(_ source: Source, _ shape: ShapeNumber) {
    self.source = source
    self.shape = shape
  }

  var lane: ReadyQueue.LaneIndex? { if case .lane(let lane) = source { lane } else { nil } }
  var demandKey: UInt32? { if case .demand(_, let key) = source { key } else { nil } }

  var framework: FrameworkNumber {
    switch source {
    case .lane: .batch
    case .demand(let framework, _), .returned(let framework): framework
    }
  }

  var owner: ShareTree.Member.Source { lane.map { .queue($0.queue) } ?? .framework(framework) }
}

/// A request that is being served.
struct AllocationRequest: Sendable {
  var task: Applicant
  /// The first tasks of a lane. `nil`: the request belongs to a framework.
  let run: ReadyQueue.LaneRun?
  /// The job of the first task, or of the framework.
  let job: JobNumber
  let member: ShareTree.MemberIndex
  let account: Int
  /// The nodes in service for which it can wait. `findNodes` sets them.
  var nodes = NodeBitset()
  var scope = NodeScope()

  init(_ run: ReadyQueue.LaneRun, of member: ShareTree.MemberIndex, _ account: Int, _ shapes: ShapeTable) {
    let place = RequestRank.Place(
      queue: run.laneIndex.queue,
      position: run.front.position,
      rank: run.cappedRank,
      rankWithShare: run.globalPosition.rank
    )
    task = Applicant(
      key: RequestKey(.lane(run.laneIndex), run.shape),
      needs: shapes.needs(of: run.shape),
      rank: RequestRank(role: member.role, place: place),
      bound: run.limit
    )
    self.run = run
    self.job = run.front.job
    self.member = member
    self.account = account
  }

  /// A request of the framework with this job.
  init(
    _ key: RequestKey,
    in job: JobNumber,
    of member: ShareTree.MemberIndex,
    _ account: Int,
    _ shapes: ShapeTable
  ) {
    task = Applicant(
      key: key,
      needs: shapes.needs(of: key.shape),
      rank: RequestRank(role: member.role, place: nil)
    )
    self.run = nil
    self.job = job
    self.member = member
    self.account = account
  }

  var key: RequestKey { task.key }
  var shape: ShapeNumber { key.shape }
  /// Index in `ShareTree`.
  var role: Int { member.role }
}

/// The nodes that a request wants.
struct NodeScope: Sendable {
  /// The only racks that it may use. Empty: all.
  var racks: [RackNumber] = []
  /// The only nodes that it may use. `nil`: all.
  var nodes: Set<Int>?
  /// The nodes that its framework has declined for some time.
  var refusedNodes: Set<Int> = []
  /// The racks that a gang prefers.
  var nearRacks: Set<RackNumber> = []
  /// The nodes that a gang prefers, and until when it waits for them.
  var preferred: (nodes: Set<Int>, until: Instant)?

  mutating func prefer(_ nodes: [Int], until deadline: Instant, in offered: OfferedNodes) {
    let available = Set(nodes.filter(offered.isDependable))
    preferred = (available, deadline)
    nearRacks = Set(available.map { offered.rows[$0].rack })
  }

  var isRestricted: Bool { !racks.isEmpty || nodes != nil }
}

/// The reason why a round has passed over a request.
enum WaitReason: Error, Sendable {
  /// The task exceeds the rest of a limit.
  case limit(LimitOwner)
  /// The rest of a limit is held for an earlier request.
  case keptLimit(LimitOwner, for: RequestKey)
  /// The launches of the user take too much of the master's time, or a framework may get no further offer.
  case paused
  case locatingInputs
  /// Nodes are free, but not those with the inputs.
  case awaitingInputNodes
  /// Nodes are free, but not the preferred ones.
  case awaitingPreferredNodes
  /// The task would delay a claim on each node on which it fits.
  case claimed(node: Int, rule: RuleReference, owner: RequestKey?)
  /// A gang fits, but its plan has fewer racks.
  case awaitingRack
  case noRoom

  init(_ claim: Claim) { self = .claimed(node: claim.node, rule: claim.rule, owner: claim.owner) }

  var concernsNodes: Bool {
    switch self {
    case .claimed, .awaitingRack, .noRoom: true
    case .limit, .keptLimit, .paused, .locatingInputs, .awaitingInputNodes,
      .awaitingPreferredNodes:
      false
    }
  }
}
