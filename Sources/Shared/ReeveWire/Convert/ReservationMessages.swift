package import ReeveModel

extension Reeve_V1_ReservationRequest {
  package init(_ request: ReservationRequest) {
    self.init()
    id = request.id.rawValue
    shape = request.shape.rawValue
    suggestedNode = request.suggestedNode?.rawValue ?? 0
    reclaimLimits = request.reclaimLimits.map { take in
      var wire = Reeve_V1_ReclaimLimit()
      wire.role = take.role.rawValue
      wire.most = Reeve_V1_Resources(take.limit)
      return wire
    }
    stoppingMembers = request.stoppingMembers.map(\.rawValue)
    guard let requestedPreemption = request.preemption else { return }
    preemption.role = requestedPreemption.role.rawValue
    preemption.below = requestedPreemption.below
  }
}

extension ReservationRequest {
  package init(wire: Reeve_V1_ReservationRequest) throws(WireError) {
    self.init(
      id: ReservationID(try check("id", number: wire.id)),
      shape: ShapeNumber(wire.shape),
      suggestedNode: wire.suggestedNode == 0 ? nil : NodeNumber(wire.suggestedNode),
      reclaimLimits: try parts("reclaim_limits", wire.reclaimLimits) { take throws(WireError) in
        ReclaimLimit(
          role: RoleNumber(take.role),
          limit: try Resources("most", wire: take.most, in: Limits.amounts)
        )
      },
      preemption: wire.hasPreemption
        ? Preemption(role: RoleNumber(wire.preemption.role), below: wire.preemption.below) : nil,
      stoppingMembers: wire.stoppingMembers.map { AttemptID($0) }
    )
  }
}

extension Reeve_V1_ReservationUses {
  init(_ uses: [ReservationUse]) {
    self.init()
    attempts = uses.map(\.attempt.rawValue)
    reservations = uses.map(\.reservation.rawValue)
  }
}

extension [ReservationUse] {
  init(_ field: String, wire: Reeve_V1_ReservationUses) throws(WireError) {
    self = try part(field) { () throws(WireError) in
      let attempts = wire.attempts
      let reservationIDs = wire.reservations
      try check("reservations", length: reservationIDs.count, is: attempts.count)
      try check("reservations", reservationIDs, bits: Limits.numberBits)
      return attempts.indices.map {
        ReservationUse(attempt: AttemptID(attempts[$0]), reservation: ReservationID(reservationIDs[$0]))
      }
    }
  }
}

extension Reeve_V1_KnownAttempts {
  init(_ facts: [AttemptFacts]) {
    self.init()
    attempts = facts.map(\.attempt.rawValue)
    roles = facts.map(\.role.rawValue)
    priorities = sparse(facts) { $0.priority }
    otherNodes = sparse(facts) { UInt32(max(1, $0.nodes) - 1) }
  }
}

extension [AttemptFacts] {
  init(_ field: String, wire: Reeve_V1_KnownAttempts) throws(WireError) {
    self = try part(field) { () throws(WireError) in
      let attempts = wire.attempts
      let roles = wire.roles
      try check("roles", length: roles.count, is: attempts.count)
      let priorities = wire.priorities
      try check("priorities", sparse: priorities.count, is: attempts.count)
      try check("other_nodes", sparse: wire.otherNodes.count, is: attempts.count)
      var facts: [AttemptFacts] = []
      facts.reserveCapacity(attempts.count)
      for i in attempts.indices {
        facts.append(
          AttemptFacts(
            attempt: AttemptID(attempts[i]),
            role: RoleNumber(roles[i]),
            priority: entry(i, of: priorities),
            nodes: UInt16(clamping: Int(entry(i, of: wire.otherNodes)) + 1)
          )
        )
      }
      return facts
    }
  }
}

extension Reeve_V1_GrantedColumns {
  init(_ grantedReservations: [GrantedReservation]) {
    self.init()
    reservations = grantedReservations.map(\.id.rawValue)
    nodes = grantedReservations.map(\.node.rawValue)
  }
}

extension [GrantedReservation] {
  init(_ field: String, wire: Reeve_V1_GrantedColumns) throws(WireError) {
    self = try part(field) { () throws(WireError) in
      let reservationIDs = wire.reservations
      let nodes = wire.nodes
      try check("nodes", length: nodes.count, is: reservationIDs.count)
      try check("reservations", reservationIDs, bits: Limits.numberBits)
      return reservationIDs.indices.map {
        GrantedReservation(id: ReservationID(reservationIDs[$0]), node: NodeNumber(nodes[$0]))
      }
    }
  }
}

extension Reeve_V1_PreemptionColumns {
  init(_ preempted: [PreemptedAttempt]) {
    self.init()
    attempts = preempted.map(\.attempt.rawValue)
    reservations = preempted.map(\.reservation.rawValue)
  }
}

extension [PreemptedAttempt] {
  init(_ field: String, wire: Reeve_V1_PreemptionColumns) throws(WireError) {
    self = try part(field) { () throws(WireError) in
      let attempts = wire.attempts
      let reservationIDs = wire.reservations
      try check("reservations", length: reservationIDs.count, is: attempts.count)
      try check("reservations", reservationIDs, bits: Limits.numberBits)
      return attempts.indices.map {
        PreemptedAttempt(attempt: AttemptID(attempts[$0]), for: ReservationID(reservationIDs[$0]))
      }
    }
  }
}

extension Reeve_V1_SuggestionColumns {
  init(_ suggestions: [NodeSuggestion]) {
    self.init()
    attempts = suggestions.map(\.attempt.rawValue)
    nodes = suggestions.map(\.node.rawValue)
    causes = suggestions.map { UInt32($0.cause.rawValue) }
  }
}

extension [NodeSuggestion] {
  init(_ field: String, wire: Reeve_V1_SuggestionColumns) throws(WireError) {
    self = try part(field) { () throws(WireError) in
      try check("nodes", length: wire.nodes.count, is: wire.attempts.count)
      try check("causes", length: wire.causes.count, is: wire.attempts.count)
      return try wire.attempts.indices.map { i throws(WireError) in
        guard let cause = PlacementReason.Cause(rawValue: UInt8(clamping: wire.causes[i])) else {
          throw WireError("causes", "unknown cause \(wire.causes[i])")
        }
        return NodeSuggestion(
          attempt: AttemptID(wire.attempts[i]),
          node: NodeNumber(wire.nodes[i]),
          cause: cause
        )
      }
    }
  }
}
