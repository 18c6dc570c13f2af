import ReeveModel

// Preempts attempts to free resources for reservations.
extension RackCore {
  /// Preempts the attempts that lose the least work, so that a reservation can be granted.
  ///
  /// The choice covers all suitable nodes. The freed resources are gathered for this reservation, and no
  /// other launch can use them.
  /// - Parameters:
  ///   - i: the index of the reservation.
  ///   - held: the indices of the attempts on each node, by node index.
  ///   - now: the time for which the lost work is computed.
  /// - Returns: whether there will be enough resources.
  mutating func claim(_ i: Int, among held: [[Int]], at now: Now) -> Bool {
    let row = reservations.rows[i]
    let left = limits(of: row, among: held)
    if let node = row.node {
      let need = need(of: row, on: node)
      if victims(among: held[node], on: node, for: need, row, left, at: now)?.indices.isEmpty == true {
        return true
      }
    }
    var best: (victims: VictimSelection, node: Int)?
    for (bound, node) in nodesByLeastWork(among: held, for: row, left, at: now) {
      if let best, bound > best.victims.work { break }
      let need = need(of: row, on: node)
      guard need.fits(in: nodes.rooms[node].total),
        let victims = victims(among: held[node], on: node, for: need, row, left, at: now),
        best.map({ victims.isCheaper(than: $0.victims) }) ?? true
      else { continue }
      best = (victims, node)
    }
    guard let best else { return false }
    if best.node != row.node { gather(i, on: best.node) }
    for index in best.victims.indices {
      end(index, for: .preempted)
      master.preempted(PreemptedAttempt(attempt: attempts[index].name.attempt, for: row.id))
    }
    return true
  }

  /// Resources that must be free on a node to grant a reservation.
  ///
  /// Other reservations on the node are included if they can preempt. The others must wait longer.
  private func need(of reservation: RackReservations.RackReservation, on node: Int) -> Resources {
    let others = reservations.rows.reduce(Resources.zero) {
      $1.id != reservation.id && $1.node == node && !$1.isHeld && $1.mayTake ? $0 + $1.resources : $0
    }
    return others + nodes.whole(reservation.shape, on: node)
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

  /// Suitable nodes, sorted by a lower bound of the lost work.
  ///
  /// The bound is the work of the attempt that lost least. Most nodes are never examined further.
  private func nodesByLeastWork(
    among held: [[Int]],
    for reservation: RackReservations.RackReservation,
    _ left: VictimSelection.Limits,
    at now: Now
  ) -> [(bound: Double, node: Int)] {
    nodes.indices.filter { nodes.mayBeHeld($0, for: reservation.shape) }.map { node in
      let works = held[node].lazy.filter { mayEnd($0, for: reservation, left) }.map {
        candidate($0, at: now).work
      }
      // Attempts that are already being stopped may free enough, so the bound is 0.
      let isFreed = held[node].contains { attempts[$0].kill != .none }
      return (isFreed ? 0 : works.min() ?? 0, node)
    }.sorted { $0.bound < $1.bound }
  }

  /// Chooses the attempts to preempt so that `need` fits on a node. `nil`: they can't free enough.
  ///
  /// Attempts that are already being stopped count as ended.
  private func victims(
    among held: [Int],
    on node: Int,
    for need: Resources,
    _ reservation: RackReservations.RackReservation,
    _ left: VictimSelection.Limits,
    at now: Now
  ) -> VictimSelection? {
    var missing = need - nodes.rooms[node].free
    for index in held where attempts[index].kill != .none { missing -= attempts[index].resources }
    var candidates = held.filter { mayEnd($0, for: reservation, left) }.map { candidate($0, at: now) }
    let claim = nodes.constraints.placement(reservation.shape.constraints)
    guard claim.claims else { return VictimSelection(among: candidates, for: missing, within: left) }
    guard let owners = owners(of: claim, among: held, candidates, on: node) else { return nil }
    candidates.removeAll { candidate in owners.contains { $0.index == candidate.index } }
    return VictimSelection(among: candidates, for: missing, within: left, besides: owners)
  }

  /// Chooses attempts that must end because of their custom resources or anti-affinity.
  ///
  /// The lowest priority comes first, then the latest launch.
  /// - Returns: `nil` if the claims can't be freed by preemption.
  private func owners(
    of claim: PlacementRequest,
    among held: [Int],
    _ candidates: [VictimSelection.Preemptible],
    on node: Int
  ) -> [VictimSelection.Preemptible]? {
    func has(_ index: Int) -> PlacementRequest {
      nodes.claims.claim(of: .attempt(attempts[index].name.attempt, node: node))
    }
    let ending = held.filter { attempts[$0].kill != .none }.map(has)
    var lacking = nodes.claims.lack(of: claim, on: node, after: ending)
    var owners: [VictimSelection.Preemptible] = []
    let sorted = candidates.sorted {
      ($0.priority, -Int64($0.sequence)) < ($1.priority, -Int64($1.sequence))
    }
    for candidate in sorted where lacking.claims {
      let own = has(candidate.index)
      guard own.relieves(lacking) else { continue }
      owners.append(candidate)
      lacking = nodes.claims.lack(of: claim, on: node, after: ending + owners.map { has($0.index) })
    }
    return lacking.claims ? nil : owners
  }

  private func mayEnd(
    _ index: Int,
    for reservation: RackReservations.RackReservation,
    _ left: VictimSelection.Limits
  )
    -> Bool
  {
    let row = attempts[index]
    guard row.kill == .none else { return false }
    let isBelow = reservation.preemption.map { row.role == $0.role && row.priority < $0.below } ?? false
    return isBelow || left[row.role] != nil
  }

  private func candidate(_ index: Int, at now: Now) -> VictimSelection.Preemptible {
    let row = attempts[index]
    return VictimSelection.Preemptible(
      index: index,
      role: row.role,
      priority: row.priority,
      resources: row.resources,
      ranFor: row.phase == .running
        ? TimeSpan(microseconds: now.wall.microseconds - row.started.microseconds) : .zero,
      sequence: row.sequence
    )
  }
}
