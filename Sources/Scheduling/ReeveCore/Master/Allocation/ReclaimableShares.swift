import ReeveModel

/// Resources that roles use above their fair share, by rack.
struct ReclaimableShares: Sendable {
  /// The resources that may still be taken from each role, on all racks together.
  private var left: [String: Resources] = [:]
  private var used: [RackNumber: [String: Resources]] = [:]
  private var granted: [RackNumber: [ReservationRequest.Take]] = [:]

  /// Computes the surplus of all roles except `roles`, which reclaim resources.
  init(in cluster: Cluster, besides roles: Set<String>) {
    let (state, total) = (cluster.state, cluster.total)
    var usageByRole: [String: ResourceSet] = [:]
    for number in state.frameworks.live {
      let row = state.frameworks[number]
      if !roles.contains(row.info.role) { usageByRole[row.info.role, default: .zero] += row.used }
    }
    let names = usageByRole.keys.sorted()
    let guaranteed = roles.reduce(ResourceSet.zero) {
      $0 + (state.frameworks.role(named: $1).guarantee?.finite ?? .zero)
    }
    let claims = names.map {
      FairDivision.WeightedDemand(weight: state.frameworks.role(named: $0).weight, wanted: usageByRole[$0] ?? .zero)
    }
    let shares = FairDivision.shares(of: total, available: total - guaranteed, among: claims)
    for ((name, claim), share) in zip(zip(names, claims), shares) {
      let demandedShare = claim.wanted.dominantShare(of: total)
      let guarantee = state.frameworks.role(named: name).guarantee?.finite ?? .zero
      // Racks take standard resources. A guarantee of a custom resource protects the same part of these.
      let part = claim.wanted.custom.reduce(demandedShare > 0 ? share / demandedShare : 0) {
        max($0, min(1, Double(guarantee[$1.name]) / Double($1.millis)))
      }
      let demanded = claim.wanted.standard
      left[name] = demanded - demanded.scaled(by: part).maximum(guarantee.standard).minimum(demanded)
    }
    guard left.values.contains(where: { $0 != .zero }) else { return }
    for attempt in state.active.values {
      let role = state.role(ofJob: attempt.job)
      guard left[role] ?? .zero != .zero else { continue }
      used[attempt.rack, default: [:]][role, default: .zero] +=
        state.templates[attempt.template.index].resources
    }
  }

  /// Racks with a surplus, the largest in CPU first.
  var racks: [RackNumber] {
    func most(_ rack: RackNumber) -> Int64 {
      (used[rack] ?? [:]).reduce(0) { $0 + $1.value.minimum(left[$1.key] ?? .zero).cpuMillis }
    }
    return used.keys.filter { most($0) > 0 }.sorted { (most($1), $0) < (most($0), $1) }
  }

  /// The resources to take from each role on a rack.
  ///
  /// All reservations on the rack share this amount. It isn't taken again on another rack.
  mutating func takes(from rack: RackNumber, _ roles: inout RoleNumbers) -> [ReservationRequest.Take] {
    if let granted = granted[rack] { return granted }
    var preemptionLimits: [ReservationRequest.Take] = []
    for (role, amount) in (used[rack] ?? [:]).sorted(by: { $0.key < $1.key }) {
      let preemptible = amount.minimum(left[role] ?? .zero)
      guard preemptible.cpuMillis > 0 || preemptible.memory > 0 else { continue }
      preemptionLimits.append(ReservationRequest.Take(role: roles.number(of: role), most: preemptible))
      left[role, default: .zero] -= preemptible
    }
    if !preemptionLimits.isEmpty { granted[rack] = preemptionLimits }
    return preemptionLimits
  }
}
