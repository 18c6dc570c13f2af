import ReeveModel

/// The first task of a lane, as far as a short round needs it. It holds no references, so that a scan is cheap.
struct LaneHead: Sendable {
  /// The change after which a lane is worth another try.
  enum Trigger: Equatable, Sendable {
    case always
    /// A changed node admits the task.
    case room
    /// The rest of a limit suffices for the task.
    case limit(LimitOwner)

    init(_ reason: WaitReason) {
      switch reason {
      case .noRoom, .claimed: self = .room
      case .limit(let owner), .keptLimit(let owner, _): self = .limit(owner)
      case .paused, .locatingInputs, .awaitingInputNodes, .awaitingPreferredNodes, .awaitingRack:
        self = .always
      }
    }
  }

  let shape: ShapeNumber
  /// The time for which the task needs its room. `.never`: it has no limit that counts.
  let span: TimeSpan
  /// `.last`: the lane is empty.
  var position = QueuePosition.last
  var trigger = Trigger.always
  /// The number of the last round that has passed over the lane. 0: none has, since it was empty.
  var lastRound = 0

  init(of kind: UserQueue.LaneKey) {
    shape = kind.shape
    span = kind.timeNeed.flatMap { $0.isLimited ? $0.span : nil } ?? kind.limit ?? .never
  }

  var isAwake: Bool { trigger != .room && position != .last }
}
