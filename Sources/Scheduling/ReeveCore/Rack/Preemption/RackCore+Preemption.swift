import ReeveModel

// Preempts attempts to free resources for reservations.
extension RackCore {
  /// Preempts the attempts with the lowest priority and the least work, so that a reservation can be granted.
  ///
  /// The first choice covers all suitable nodes. After that the reservation stays on its node, because the
  /// victims there would otherwise have ended for nothing. No other launch can use the freed resources.
  /// - Parameters:
  ///   - reservationIndex: the index of the reservation.
  ///   - attemptsByNode: the indices of the attempts on each node, by node index.
  ///   - now: the time for which the lost work is computed.
  /// - Returns: whether there will be enough resources.
  mutating func preemptAttempts(for reservationIndex: Int, among attemptsByNode: [[Int]], at now: Now) -> Bool
  {
    let row = reservations.rows[reservationIndex]
    let remainingLimits = limits(of: row, among: attemptsByNode, at: now)
    // Only the master knows whether a task comes before the one for which a node is reserved.
    let suitable =
      row.node.map { [$0] }
      ?? nodes.indices.filter {
        nodes.mayBeHeld($0, for: row.shape)
          && (!nodes[$0].isReserved || row.preemption == nil && nodes.windows(of: $0).isEmpty
            || nodes[$0].number == row.suggestedNode)
      }
    let sites = suitable.map {
      preemptionSite($0, with: attemptsByNode[$0], for: reservationIndex, remainingLimits, at: now)
    }
    guard let best = sites.cheapest(for: nodes.needs(of: row.shape), within: remainingLimits) else {
      return false
    }
    if row.node == nil {
      nodes.addPreemptors(1, on: sites[best.site].node)
      reservations.reserve(reservationIndex, on: sites[best.site].node)
    }
    for index in best.victims.indices {
      end(index, for: .preempted)
      master.preempted(PreemptedAttempt(attempt: attempts[index].name.attempt, for: row.id))
    }
    return true
  }

  /// Amounts that can still be preempted from roles. Attempts being preempted are already subtracted.
  private func limits(
    of reservation: RackReservations.Reservation,
    among attemptsByNode: [[Int]],
    at now: Now
  )
    -> VictimSelection.Limits
  {
    guard !reservation.reclaimLimits.isEmpty else { return [:] }
    var remainingLimits = Dictionary(reservation.reclaimLimits.map { ($0.role, $0.limit) }) { a, _ in a }
    for index in attemptsByNode.joined() where attempts[index].kill == .preempted {
      remainingLimits[attempts[index].role]? -= preemptible(index, at: now).taskResources
    }
    return remainingLimits
  }

  /// A node without the attempts that are being stopped, and with the other preemptors that wait for it.
  private func preemptionSite(
    _ node: Int,
    with nodeAttempts: [Int],
    for reservationIndex: Int,
    _ remainingLimits: VictimSelection.Limits,
    at now: Now
  ) -> PreemptionSite {
    let reservation = reservations.rows[reservationIndex]
    var room = nodes.rooms[node]
    var candidates: [VictimSelection.Preemptible] = []
    for index in nodeAttempts {
      let candidate = preemptible(index, at: now)
      if attempts[index].kill != .none {
        room.remove(candidate.needs, device: candidate.device)
      } else if remainingLimits[candidate.role] != nil
        || reservation.preemption?.allows(role: candidate.role, priority: candidate.priority) == true
      {
        candidates.append(candidate)
      }
    }
    for other in reservations.rows where other.node == node && !other.isGranted && other.id != reservation.id
    {
      room.add(nodes.needs(of: other.shape))
    }
    return PreemptionSite(node: node, room: room, candidates: candidates)
  }

  /// Describes an attempt on a node as a victim.
  func preemptible(_ index: Int, at now: Now) -> VictimSelection.Preemptible {
    let row = attempts[index]
    let claim = nodes.claims[.attempt(row.name.attempt, node: row.node)]
    var needs = claim?.needs ?? TaskNeeds(row.resources)
    needs.resources = row.resources
    return VictimSelection.Preemptible(
      index: index,
      role: row.role,
      priority: row.priority,
      needs: needs,
      on: nodes.rooms[row.node],
      device: claim?.device,
      nodes: Int(row.taskNodes),
      ranFor: row.phase == .running
        ? TimeSpan(microseconds: now.wall.microseconds - row.started.microseconds) : .zero,
      sequence: row.sequence
    )
  }
}
