import ReeveModel

/// The racks whose backlog a task may join if it doesn't fit now.
enum BacklogAccess {
  case anyRack
  case besides(RackNumber)
  case noRack

  func includes(_ rack: RackNumber) -> Bool {
    switch self {
    case .anyRack: true
    case .besides(let other): rack != other
    case .noRack: false
    }
  }
}

extension Allocator {
  /// The racks whose backlog tasks may join if the policy backfills.
  ///
  /// Tasks behind the head of the queue may do so only if the head has a pending reservation on another rack.
  /// Otherwise they could take the resources that it needs.
  func backlogAccess(for shape: ShapeNumber, behind head: ShapeNumber?, at now: Instant) -> BacklogAccess {
    guard !starvation.isStalled(shape, at: now), reservations.ofQueue(for: shape) == nil else {
      return .noRack
    }
    guard let head, head != shape else { return .anyRack }
    return reservations.ofQueue(for: head).map { .besides($0.rack) } ?? .noRack
  }
}
