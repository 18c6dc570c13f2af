/// Why a rack scheduler chose a node for an attempt.
package struct PlacementReason: Hashable, Sendable {
  package enum Cause: UInt8, Sendable, CaseIterable {
    /// The rack scheduler that placed the attempt is gone. Its node reported the attempt.
    case unknown = 0
    /// The node with the fewest resources left over.
    case bestFit = 1
    /// A node with a pending reservation, which this attempt doesn't delay.
    case beside = 2
    /// A busy node. The launch was sent early and starts when another attempt ends there.
    case ahead = 3
    /// The node with the reservation for this task.
    case gathered = 4
    /// The node that its framework was offered.
    case pinned = 5
    /// The node with most of the input data.
    case nearData = 6
    /// The least loaded node.
    case leastLoaded = 7
    /// For a task with preferences: one of its nodes, another node of their racks, or any other node.
    case preferredNode = 8, preferredRack, notPreferred

    /// The value for scripts.
    package var code: String {
      switch self {
      case .unknown: ""
      case .bestFit: "best-fit"
      case .beside: "beside"
      case .ahead: "ahead"
      case .gathered: "gathered"
      case .pinned: "pinned"
      case .nearData: "near-data"
      case .leastLoaded: "least-loaded"
      case .preferredNode: "preferred-node"
      case .preferredRack: "preferred-rack"
      case .notPreferred: "not-preferred"
      }
    }
  }

  package var cause: Cause
  /// Number of nodes that fitted. `choicesMax`: that many or more. 0: not counted.
  package var choices: UInt16
  /// Milliseconds between sending and start, by the clocks of the rack and the node.
  package var lead: UInt16

  /// Nodes are counted up to this number.
  package static let choicesMax: UInt16 = 100
  package static let unknown = PlacementReason(.unknown)

  package init(_ cause: Cause, choices: Int = 0, lead: UInt16 = 0) {
    self.cause = cause
    self.choices = UInt16(clamping: choices)
    self.lead = lead
  }

  /// When the launch was sent. `.none`: unknown.
  package func sent(before started: WallTime) -> WallTime {
    guard cause != .unknown, started != .none else { return .none }
    return WallTime(microseconds: started.microseconds - Int64(lead) * 1_000)
  }
}

/// An earlier attempt of a task.
package struct PastAttempt: Hashable, Sendable {
  package var attempt: AttemptID
  /// Number 0: the attempt isn't known to have started.
  package var node: NodeNumber
  package var rack: RackNumber
  package var placement: PlacementReason
  package var started: WallTime
  /// `.none`: unknown, for example after the loss of the node.
  package var ended: WallTime
  package var reason: FailureReason
  /// The exit code, or the negated signal number.
  package var status: Int32
  /// `nil`: the attempt had no driver, or was lost with its node.
  package var image: ImageUse?

  package init(
    attempt: AttemptID,
    node: NodeNumber,
    rack: RackNumber,
    placement: PlacementReason = .unknown,
    started: WallTime = .none,
    ended: WallTime = .none,
    reason: FailureReason,
    status: Int32 = 0
  ) {
    self.attempt = attempt
    self.node = node
    self.rack = rack
    self.placement = placement
    self.started = started
    self.ended = ended
    self.reason = reason
    self.status = status
  }

  package init(_ end: TaskEnd, on rack: RackNumber) {
    self.init(
      attempt: end.attempt,
      node: end.node,
      rack: rack,
      placement: end.placement,
      started: end.started,
      ended: end.ended,
      reason: end.reason,
      status: end.status
    )
    image = end.detail?.image
  }

  /// Creates the record of an attempt that was lost with its node.
  package init(lost active: ActiveTask) {
    self.init(
      attempt: active.attempt,
      node: active.node,
      rack: active.rack,
      placement: active.placement,
      started: active.started,
      reason: .nodeLost
    )
  }

  /// Number of attempts kept per task. Older ones are dropped.
  package static let rememberedMax = 32
}
