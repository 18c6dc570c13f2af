import OrderedCollections
import ReeveModel

/// The state of one round of the allocator.
struct AllocationRound: Sendable {
  var shares: DRFSorter
  /// Shapes of the queue that may still fit.
  var queueShapes: [ShapeNumber]
  /// The number of slices to offer.
  var slices: [Slices: Int] = [:]
  /// Requests that fitted on no rack, in fair order.
  private(set) var blocked: OrderedSet<StarvationTable.Name> = []
  /// The first shape of the queue that fitted on no rack.
  private(set) var queueHead: ShapeNumber?
  /// Frameworks that received resources in this round.
  var served: Set<FrameworkNumber> = []

  struct Slices: Hashable, Sendable {
    var framework: FrameworkNumber
    var key: UInt32
    var shape: ShapeNumber
    var rack: RackNumber
  }

  init(shares: DRFSorter, queueShapes: [ShapeNumber]) {
    self.shares = shares
    self.queueShapes = queueShapes
  }

  /// The shapes with demand. If there are too many, the first shape of each framework comes before the second
  /// of any.
  func wantedShapes(of sessions: FrameworkSessions, atMost most: Int, at now: Instant) -> [ShapeNumber] {
    let wanted = shares.inOrder.map { $0 == .batch ? queueShapes : sessions[$0].wantedShapes(at: now) }
    var shapes: [ShapeNumber] = []
    var seen: Set<ShapeNumber> = []
    for place in 0..<(wanted.map(\.count).max() ?? 0) {
      for list in wanted where place < list.count {
        if shapes.count == most { return shapes }
        if seen.insert(list[place]).inserted { shapes.append(list[place]) }
      }
    }
    return shapes
  }

  /// Frameworks with a request that fitted on no rack.
  var contenders: Set<FrameworkNumber> { Set(blocked.lazy.map(\.framework)) }

  /// Notes that a request was next and fitted on no rack.
  mutating func block(_ name: StarvationTable.Name) {
    blocked.append(name)
    if name.framework == .batch { keepHead(name.shape) }
  }

  /// Notes the head of the queue, unless there is one. Call only this if its reservation uses up the
  /// allowance.
  mutating func keepHead(_ shape: ShapeNumber) { queueHead = queueHead ?? shape }
}
