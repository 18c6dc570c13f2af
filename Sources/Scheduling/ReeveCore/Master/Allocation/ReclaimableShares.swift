import ReeveModel

/// Resources that roles use above their fair share, by rack.
struct ReclaimableShares: Sendable {
  /// The resources that may still be taken from each role, on all racks together.
  private var remainingByRole: [String: Resources] = [:]
  /// The use of each role above its guarantee.
  private var spareByRole: [String: Resources] = [:]
  private var usageByRackAndRole: [RackNumber: [String: Resources]] = [:]
  private var grantedLimits: [RackNumber: [ReservationRequest.ReclaimLimit]] = [:]

  /// Computes the surplus of all roles except `roles`, which reclaim resources.
  ///
  /// Without `keepsFairShares`, all use above a role's guarantee is surplus.
  init(in cluster: Cluster, besides roles: Set<String>, keepsFairShares: Bool) {
    let state = cluster.state
    let total = cluster.total
    var usageByRole: [String: ResourceSet] = [:]
    // Surcharges don't count, because racks subtract only the requests of their victims.
    state.jobs.users.forEachJobUse {
      if !roles.contains($1.role) { usageByRole[$1.role, default: .zero] += $1.used }
    }
    for number in state.frameworks.live where number != .batch {
      let row = state.frameworks[number]
      if !roles.contains(row.info.role) { usageByRole[row.info.role, default: .zero] += row.used }
    }
    let names = usageByRole.keys.sorted()
    let guaranteed = roles.reduce(ResourceSet.zero) {
      $0 + (state.frameworks.role(named: $1).guarantee?.finite ?? .zero)
    }
    let demands = names.map {
      FairDivision.WeightedDemand(
        weight: state.frameworks.role(named: $0).weight,
        demanded: usageByRole[$0] ?? .zero
      )
    }
    let shares = FairDivision.shares(of: total, available: total - guaranteed, among: demands)
    for ((name, demand), share) in zip(zip(names, demands), shares) {
      let demandedShare = demand.demanded.dominantShare(of: total)
      let guarantee = state.frameworks.role(named: name).guarantee?.finite ?? .zero
      // Racks take standard resources. A guarantee of a custom resource protects the same part of these.
      let guaranteedFraction = demand.demanded.custom.reduce(0.0) {
        max($0, min(1, Double(guarantee[$1.name]) / Double($1.millis)))
      }
      let demanded = demand.demanded.standard
      let spare = (demanded - demanded.scaled(by: guaranteedFraction).maximum(guarantee.standard)).orZero
      let fairPart = demanded.scaled(by: keepsFairShares && demandedShare > 0 ? share / demandedShare : 0)
      spareByRole[name] = spare
      remainingByRole[name] = (demanded - fairPart).orZero.minimum(spare)
    }
    guard remainingByRole.values.contains(where: { $0 != .zero }) else { return }
    addAttempts(of: state)
  }

  /// Counts the attempts of roles with a surplus. A gang counts with all its members on each of its racks.
  private mutating func addAttempts(of state: ClusterState) {
    var sizesByRole: [String: Set<Resources>] = [:]
    var otherMembersByRole: [String: Resources] = [:]
    var racksByGang: [TaskNumber: Set<RackNumber>] = [:]
    for (task, attempt) in state.attemptsOnNodes {
      let role = state.role(ofJob: attempt.job)
      let template = state.templates[attempt.template.index]
      guard remainingByRole[role] ?? .zero != .zero,
        template.nodes == 1 || racksByGang[task, default: []].insert(attempt.rack).inserted
      else { continue }
      let size = template.resources * template.nodes
      usageByRackAndRole[attempt.rack, default: [:]][role, default: .zero] += size
      sizesByRole[role, default: []].insert(size)
      if template.nodes > 1, size.fits(in: spareByRole[role] ?? .zero) {
        otherMembersByRole[role] = otherMembersByRole[role, default: .zero].maximum(size - template.resources)
      }
    }
    // If the surplus holds one member, the others may go with it. Otherwise a wide gang could never be reclaimed.
    for (role, others) in otherMembersByRole {
      remainingByRole[role] = (remainingByRole[role, default: .zero] + others)
        .minimum(spareByRole[role] ?? .zero)
    }
    roundUp(to: sizesByRole, in: state.frameworks)
  }

  /// If no surplus holds a whole attempt, raises each to the role's smallest one. Roles keep their guarantees.
  private mutating func roundUp(to sizesByRole: [String: Set<Resources>], in frameworks: FrameworkTable) {
    for (role, sizes) in sizesByRole
    where sizes.contains(where: { $0.fits(in: remainingByRole[role] ?? .zero) }) { return }
    for (role, sizes) in sizesByRole {
      let guarantee = frameworks.role(named: role).guarantee?.finite ?? .zero
      let smallest = sizes.filter { $0.fits(in: spareByRole[role] ?? .zero) }.min {
        ($0.cpuMillis, $0.memory, $0.disk) < ($1.cpuMillis, $1.memory, $1.disk)
      }
      if let smallest, guarantee.custom.isEmpty { remainingByRole[role] = smallest }
    }
  }

  /// Racks with a surplus, the largest in CPU first.
  var racks: [RackNumber] {
    func reclaimableAmount(_ rack: RackNumber) -> Int64 {
      (usageByRackAndRole[rack] ?? [:]).reduce(0) {
        $0 + $1.value.minimum(remainingByRole[$1.key] ?? .zero).cpuMillis
      }
    }
    return usageByRackAndRole.keys.filter { reclaimableAmount($0) > 0 }.sorted {
      (reclaimableAmount($1), $0) < (reclaimableAmount($0), $1)
    }
  }

  /// The resources to take from each role in the whole cluster.
  func limitsOfAllRacks(_ roles: inout RoleNumbers) -> VictimSelection.Limits {
    let surpluses = remainingByRole.filter { $0.value != .zero }.sorted { $0.key < $1.key }
    return Dictionary(uniqueKeysWithValues: surpluses.map { (roles.number(of: $0.key), $0.value) })
  }

  /// The resources to take from each role on a rack.
  ///
  /// All reservations on the rack share this amount. It isn't taken again on another rack.
  mutating func reclaimLimits(from rack: RackNumber, _ roles: inout RoleNumbers) -> [ReservationRequest
    .ReclaimLimit]
  {
    if let grantedLimits = grantedLimits[rack] { return grantedLimits }
    var preemptionLimits: [ReservationRequest.ReclaimLimit] = []
    for (role, amount) in (usageByRackAndRole[rack] ?? [:]).sorted(by: { $0.key < $1.key }) {
      let preemptible = amount.minimum(remainingByRole[role] ?? .zero)
      guard preemptible.cpuMillis > 0 || preemptible.memory > 0 else { continue }
      preemptionLimits.append(
        ReservationRequest.ReclaimLimit(role: roles.number(of: role), limit: preemptible)
      )
      remainingByRole[role, default: .zero] -= preemptible
    }
    if !preemptionLimits.isEmpty { grantedLimits[rack] = preemptionLimits }
    return preemptionLimits
  }
}
