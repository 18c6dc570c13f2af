import ReeveModel

// Preempts attempts to free resources for reservations.
extension RackCore {
  /// Preempts the attempts with the lowest priority and the least work, so that a reservation can be granted.
  ///
  /// The first choice covers all suitable nodes. After that the reservation stays on its node, because the
  /// victims there would otherwise have ended for nothing. No other launch can use the freed resources.
  /// - Parameters:
  ///   - i: the index of the reservation.
  ///   - held: the indices of the attempts on each node, by node index.
  ///   - now: the time for which the lost work is computed.
  /// - Returns: whether there will be enough resources.
  mutating func preemptAttempts(for i: Int, among held: [[Int]], at now: Now) -> Bool {
    let row = reservations.rows[i]
    let left = limits(of: row, among: held)
    // Only the master knows whether a task comes before the one for which a node is reserved.
    let suitable =
      row.node.map { [$0] }
      ?? nodes.indices.filter {
        nodes.mayBeHeld($0, for: row.shape)
          && (!nodes[$0].isReserved || row.preemption == nil || nodes[$0].number == row.suggestedNode)
      }
    let sites = suitable.map { preemptionSite($0, with: held[$0], for: i, left, at: now) }
    guard let best = sites.cheapest(for: nodes.needs(of: row.shape), within: left) else { return false }
    if row.node == nil {
      nodes.addPreemptors(1, on: sites[best.site].node)
      reservations.gather(i, on: sites[best.site].node)
    }
    for index in best.victims.indices {
      end(index, for: .preempted)
      master.preempted(PreemptedAttempt(attempt: attempts[index].name.attempt, for: row.id))
    }
    return true
  }

  /// Amounts that can still be preempted from roles. Attempts being preempted are already subtracted.
  private func limits(of reservation: RackReservations.RackReservation, among held: [[Int]])
    -> VictimSelection.Limits
  {
    guard !reservation.takes.isEmpty else { return [:] }
    var left = Dictionary(reservation.takes.map { ($0.role, $0.most) }) { a, _ in a }
    for index in held.joined() where attempts[index].kill == .preempted {
      left[attempts[index].role]? -= attempts[index].resources
    }
    return left
  }

  /// A node without the attempts that are being stopped, and with the other preemptors that wait for it.
  private func preemptionSite(
    _ node: Int,
    with held: [Int],
    for i: Int,
    _ left: VictimSelection.Limits,
    at now: Now
  ) -> PreemptionSite {
    let reservation = reservations.rows[i]
    var room = nodes.rooms[node]
    var candidates: [VictimSelection.Preemptible] = []
    for index in held {
      let candidate = candidate(index, at: now)
      if attempts[index].kill != .none {
        room.remove(candidate.needs, device: candidate.device)
      } else if left[candidate.role] != nil
        || reservation.preemption?.allows(role: candidate.role, priority: candidate.priority) == true
      {
        candidates.append(candidate)
      }
    }
    for other in reservations.rows where other.node == node && !other.isHeld && other.id != reservation.id {
      room.add(nodes.needs(of: other.shape))
    }
    return PreemptionSite(node: node, room: room, candidates: candidates)
  }

  private func candidate(_ index: Int, at now: Now) -> VictimSelection.Preemptible {
    let row = attempts[index]
    let claim = nodes.claims[.attempt(row.name.attempt, node: row.node)]
    var needs = claim?.needs ?? TaskNeeds(row.resources)
    needs.resources = row.resources
    return VictimSelection.Preemptible(
      index: index,
      role: row.role,
      priority: row.priority,
      needs: needs,
      device: claim?.device,
      ranFor: row.phase == .running
        ? TimeSpan(microseconds: now.wall.microseconds - row.started.microseconds) : .zero,
      sequence: row.sequence
    )
  }
}
