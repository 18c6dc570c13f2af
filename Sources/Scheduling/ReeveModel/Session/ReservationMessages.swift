/// Asks a rack to reserve resources for one task of a shape.
///
/// The rack chooses the node. If none fits now, it preempts attempts as far as the request allows, or refuses.
/// On the rack, a reservation ends by use, by release or with the session, never by a timer.
package struct ReservationRequest: Hashable, Sendable {
  package var id: ReservationID
  /// A shape that the session has defined.
  package var shape: ShapeNumber
  /// A node that the task may use even if it is closed. `nil`: none.
  package var suggestedNode: NodeNumber?
  /// Limits on the resources that may be reclaimed from other roles.
  package var reclaimLimits: [ReclaimLimit]
  /// Additional preemption by priority. `nil`: none.
  package var preemption: Preemption?
  /// The members on the rack whose gangs are being stopped. Their kill commands follow the first member's end.
  package var stoppingMembers: [AttemptID]

  /// The most that may be reclaimed from a role on this rack.
  ///
  /// All pending reservations of the rack share this amount.
  package struct ReclaimLimit: Hashable, Sendable {
    package var role: RoleNumber
    package var limit: Resources

    package init(role: RoleNumber, limit: Resources) {
      self.role = role
      self.limit = limit
    }
  }

  /// Allows preempting attempts of a role with a priority lower than `below`.
  package struct Preemption: Hashable, Sendable {
    package var role: RoleNumber
    package var below: Int32

    package init(role: RoleNumber, below: Int32) {
      self.role = role
      self.below = below
    }

    /// Whether an attempt may be preempted.
    package func allows(role: RoleNumber, priority: Int32) -> Bool { role == self.role && priority < below }
  }

  package init(
    id: ReservationID,
    shape: ShapeNumber,
    suggestedNode: NodeNumber? = nil,
    reclaimLimits: [ReclaimLimit] = [],
    preemption: Preemption? = nil,
    stoppingMembers: [AttemptID] = []
  ) {
    self.id = id
    self.shape = shape
    self.suggestedNode = suggestedNode
    self.reclaimLimits = reclaimLimits
    self.preemption = preemption
    self.stoppingMembers = stoppingMembers
  }
}

/// An attempt that is being stopped to make room for a reservation.
package struct PreemptedAttempt: Hashable, Sendable {
  package var attempt: AttemptID
  package var reservation: ReservationID

  package init(attempt: AttemptID, for reservation: ReservationID) {
    self.attempt = attempt
    self.reservation = reservation
  }
}

/// The node for a launch whose place depends on other tasks of the queue, which the rack doesn't know.
///
/// The rack chooses another node if this one is full, or if another has more of the task's input.
/// The member of a gang starts on this node, or is returned.
package struct NodeSuggestion: Hashable, Sendable {
  package var attempt: AttemptID
  package var node: NodeNumber
  package var cause: PlacementReason.Cause

  package init(attempt: AttemptID, node: NodeNumber, cause: PlacementReason.Cause) {
    self.attempt = attempt
    self.node = node
    self.cause = cause
  }
}

package struct GrantedReservation: Hashable, Sendable {
  package var id: ReservationID
  package var node: NodeNumber

  package init(id: ReservationID, node: NodeNumber) {
    self.id = id
    self.node = node
  }
}

/// Memory of a node that a coming start counts on. Attempts can't grow into it.
package struct PromisedMemory: Hashable, Sendable {
  package var node: NodeNumber
  package var bytes: Int64
  /// Attempts that end before the start, so that their size doesn't matter.
  package var ending: Set<AttemptID>

  package init(node: NodeNumber, bytes: Int64, ending: Set<AttemptID>) {
    self.node = node
    self.bytes = bytes
    self.ending = ending
  }
}

/// A launch that uses a reservation.
package struct ReservationUse: Hashable, Sendable {
  package var attempt: AttemptID
  package var reservation: ReservationID

  package init(attempt: AttemptID, reservation: ReservationID) {
    self.attempt = attempt
    self.reservation = reservation
  }
}

/// The master's data on an attempt that a rack reported as running.
package struct AttemptFacts: Hashable, Sendable {
  package var attempt: AttemptID
  package var role: RoleNumber
  package var priority: Int32
  /// The number of nodes of the attempt's task.
  package var nodes: UInt16

  package init(attempt: AttemptID, role: RoleNumber, priority: Int32 = 0, nodes: UInt16 = 1) {
    self.nodes = nodes
    self.attempt = attempt
    self.role = role
    self.priority = priority
  }
}
