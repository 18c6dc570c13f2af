package import ReeveModel

/// An event for the scaler.
package enum ScalerEvent: Sendable {
  /// The master leads, with these journaled pools.
  case leading(Term, PoolTable)
  /// An operator's change that is already journaled.
  case changed(PoolChange)
  case replied(ProviderReply)
  /// The present demand and nodes. The scaler decides only in turns with this event.
  case observed(ScalerObservation)
}

/// An effect of the scaler. The master performs them in order.
package enum ScalerEffect: Equatable, Sendable {
  case record(PoolChange)
  /// Calls a provider, after the earlier changes are durable.
  case call(ProviderCall)
  case drain(node: String)
  case resume(node: String)
  /// Takes a node out of the cluster, and revokes its certificate.
  case remove(node: String)
}

/// The part of the master's knowledge that the scaler decides by.
package struct ScalerObservation: Sendable {
  /// Tasks that wait at racks, and then ready tasks within the limit of their role, in queue order.
  /// Demands of frameworks come last.
  package var demands: [MachineDemand] = []
  /// All nodes of the registry, by number.
  package var nodes: [ObservedNode] = []

  package init() {}
}

/// Ready tasks of one shape.
package struct MachineDemand: Sendable {
  package var shape: Shape
  package var count: Int
  /// The mean of their expected run times.
  package var time: TimeSpan

  package init(_ shape: Shape, count: Int, time: TimeSpan) {
    self.shape = shape
    self.count = count
    self.time = time
  }
}

/// A node, as the scaler sees it.
package struct ObservedNode: Sendable {
  package var status: NodeStatus
  package var rack: String
  /// The attempts that the journal has on the node.
  package var attempts: [RemainingWork] = []
  /// Whether an attempt has ended on the node since the last observation, or may be about to start there.
  package var wasUsed = false
  package var isDrained = false
  /// Whether a maintenance window keeps waiting tasks from the node.
  var awaitsMaintenance = false
  /// Whether the node is drained, and no launch from before the drain can start there any more.
  package var isFenced = false
  /// The files that only this node has and that are still needed, such as `has outputs of job "a"`. Empty:
  /// none. It is only set for idle nodes of running and draining machines.
  package var keptBecause = ""

  package init(_ status: NodeStatus, rack: String) {
    self.status = status
    self.rack = rack
  }
}

/// A running attempt, with the time that it is expected to need from now on.
package struct RemainingWork: Sendable {
  package var shape: Shape
  package var time: TimeSpan

  package init(_ shape: Shape, time: TimeSpan) {
    self.shape = shape
    self.time = time
  }
}
