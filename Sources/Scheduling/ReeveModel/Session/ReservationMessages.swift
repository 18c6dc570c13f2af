/// Asks a rack to reserve resources for one task of a shape.
///
/// The rack chooses the node. If none fits now and `mayGather` is set, the rack picks one and waits until
/// enough attempts end there. Meanwhile, the node only takes tasks that end in time or fit next to the
/// reservation. On the rack, a reservation ends by use, by release or with the session, never by a timer.
package struct ReservationRequest: Hashable, Sendable {
  package var id: ReservationID
  /// A shape that the master has asked the rack about.
  package var shape: ShapeNumber
  package var mayGather: Bool
  /// Limits on the resources that may be reclaimed from other roles.
  package var takes: [Take]
  /// Additional preemption by priority. `nil`: none.
  package var preemption: Preemption?

  /// The most that may be reclaimed from a role on this rack.
  ///
  /// This is a level to reach, so repeating the command is safe.
  package struct Take: Hashable, Sendable {
    package var role: RoleNumber
    package var most: Resources

    package init(role: RoleNumber, most: Resources) {
      self.role = role
      self.most = most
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
  }

  package init(
    id: ReservationID,
    shape: ShapeNumber,
    mayGather: Bool,
    takes: [Take] = [],
    preemption: Preemption? = nil
  ) {
    self.id = id
    self.shape = shape
    self.mayGather = mayGather
    self.takes = takes
    self.preemption = preemption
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

/// Resources in use by a role at one priority.
package struct PriorityUse: Hashable, Sendable {
  package var role: RoleNumber
  package var priority: Int32
  package var resources: Resources

  package init(role: RoleNumber, priority: Int32, resources: Resources) {
    self.role = role
    self.priority = priority
    self.resources = resources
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

/// A launch that uses a reservation.
package struct ReservationClaim: Hashable, Sendable {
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
  /// Counted from the start of the attempt. A duration, because the clocks of two machines differ.
  package var timeLimit: TimeSpan?
  package var priority: Int32

  package init(attempt: AttemptID, role: RoleNumber, timeLimit: TimeSpan? = nil, priority: Int32 = 0) {
    self.attempt = attempt
    self.role = role
    self.timeLimit = timeLimit
    self.priority = priority
  }
}
