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
  ///   - stopping: members that will end, although they have no kill command yet.
  ///   - now: the time for which the lost work is computed.
  /// - Returns: whether there will be enough resources.
  mutating func preemptAttempts(
    for reservationIndex: Int,
    among attemptsByNode: [[Int]],
    besides stopping: Set<AttemptID>,
    at now: Now
  ) -> Bool {
    let row = reservations.rows[reservationIndex]
    let remainingLimits = limits(of: row, among: attemptsByNode, at: now)
    let suitable = row.node.map { [$0] } ?? suitableNodes(for: row)
    let sites = suitable.map {
      preemptionSite(
        $0,
        with: attemptsByNode[$0],
        besides: stopping,
        for: reservationIndex,
        remainingLimits,
        at: now
      )
    }
    // Later requests may have no other node with victims of such a low priority.
    let avoided = reservations.suggestedNodes(after: reservationIndex).compactMap { nodes.index(of: $0) }
    guard
      let best = sites.cheapest(for: nodes.needs(of: row.shape), within: remainingLimits, avoiding: avoided)
    else { return false }
    if row.node == nil {
      nodes.addPreemptors(1, on: best.node)
      reservations.reserve(reservationIndex, on: best.node)
    }
    for index in best.victims.indices {
      end(index, for: .preempted)
      master.preempted(PreemptedAttempt(attempt: attempts[index].name.attempt, for: row.id))
    }
    return true
  }

  /// The nodes on which attempts may be preempted for a reservation.
  ///
  /// Only the master knows whether a task comes before the one for which a node is reserved, and whether it ends
  /// before a window.
  private func suitableNodes(for row: RackReservations.Reservation) -> [Int] {
    let suggested = reservations.suggestedNodes(forEqualsOf: row)
    return nodes.indices.filter { node in
      guard nodes.mayBeHeld(node, for: row.shape) else { return false }
      guard nodes[node].isClosed, nodes[node].number != row.suggestedNode else { return true }
      return nodes.windows(of: node).isEmpty
        && (row.preemption == nil || suggested.contains(nodes[node].number))
    }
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
    besides stopping: Set<AttemptID>,
    for reservationIndex: Int,
    _ remainingLimits: VictimSelection.Limits,
    at now: Now
  ) -> PreemptionSite {
    let reservation = reservations.rows[reservationIndex]
    var room = nodes.rooms[node]
    var candidates: [VictimSelection.Preemptible] = []
    for index in nodeAttempts {
      let candidate = preemptible(index, at: now)
      if attempts[index].kill != .none || stopping.contains(attempts[index].name.attempt) {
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
    let extras = nodes.extras[.attempt(row.name.attempt, node: row.node)]
    var needs = extras?.needs ?? TaskNeeds(row.resources)
    needs.resources = row.resources
    return VictimSelection.Preemptible(
      index: index,
      role: row.role,
      priority: row.priority,
      needs: needs,
      on: nodes.rooms[row.node],
      device: extras?.device,
      nodes: Int(row.taskNodes),
      ranFor: row.phase == .running ? now.boot - row.runningSince : .zero,
      sequence: row.sequence
    )
  }
}
