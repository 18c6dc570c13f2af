import ReeveModel

/// The attempts of a node in the order of their expected ends. It tells when a blocked task can start there.
struct ReleaseTimeline: Sendable {
  var room: NodeCapacity
  private(set) var occupants: [NodeOccupant]
  var now: Instant

  init(of room: NodeCapacity, with occupants: [NodeOccupant], at now: Instant) {
    (self.room, self.now) = (room, now)
    self.occupants = occupants.indices.sorted { occupants[$0].expectedEnd < occupants[$1].expectedEnd }.map {
      occupants[$0]
    }
  }

  /// Lets an occupant end now at the latest, because it is being stopped.
  mutating func endOccupant(_ index: Int) {
    (occupants[index].latestEnd, occupants[index].endlessFrom) = (now, nil)
  }

  /// The expected wait of a task for this node, and the time at which an attempt in its way counts as endless.
  ///
  /// `nil`: an attempt in its way already does. A reservation would then keep the node idle for ever.
  func forecast(for needs: TaskNeeds) -> (wait: TimeSpan, validUntil: Instant?)? {
    var (futureRoom, start, hasEndless) = (room, now, false)
    var validUntil: Instant?
    for index in occupants.indices where futureRoom.lacks(partOf: occupants[index].needs, for: needs) {
      if let endless = occupants[index].endlessFrom {
        hasEndless = hasEndless || endless <= now
        guard endless > now else { continue }
        validUntil = min(validUntil ?? endless, endless)
      }
      futureRoom.remove(occupants[index].needs)
      start = max(start, occupants[index].expectedEnd)
    }
    if futureRoom.fits(needs) { return (start - now, validUntil) }
    // Otherwise open offers, or launches that the rack has placed from its backlog, are in the way.
    return hasEndless ? nil : (start - now + Self.unknownWait, validUntil)
  }

  /// When the node has room for a member of a gang.
  ///
  /// The gang waits for an attempt without a limit for at least as long as it had waited when that started.
  /// Its patience therefore doubles until it outlasts the attempts, but never for the same one.
  func forecast(forMember needs: TaskNeeds, on node: Int, waitingSince: Instant) -> MemberForecast {
    var (futureRoom, forecast) = (room, MemberForecast(node: node, ready: now))
    for (end, index) in latestEnds where !futureRoom.fits(needs) {
      futureRoom.remove(occupants[index].needs)
      (forecast.ready, forecast.blocker) = (end, occupants[index].name.task)
    }
    guard !futureRoom.fits(needs) else { return forecast }
    forecast = MemberForecast(node: node, shortage: futureRoom.shortage(of: needs))
    var unlimited: [(end: Instant, index: Int)] = []
    for index in occupants.indices {
      let since = occupants[index].since
      if let endless = occupants[index].endlessFrom {
        unlimited.append((max(endless, since + (since - waitingSince)), index))
      }
    }
    for (end, index) in unlimited.sorted(by: { $0.end > $1.end })
    where futureRoom.lacks(partOf: occupants[index].needs, for: needs) {
      futureRoom.remove(occupants[index].needs)
      (forecast.endlessFrom, forecast.blocker) = (end, occupants[index].name.task)
    }
    return forecast
  }

  /// The attempts with a time limit, in the order of these limits.
  private var latestEnds: [(end: Instant, index: Int)] {
    occupants.indices.compactMap { index in occupants[index].latestEnd.map { (end: $0, index: index) } }
      .sorted { $0.end < $1.end }
  }

  /// Whether the end of a single attempt of some jobs frees enough for a task.
  func hasSlot(for needs: TaskNeeds, groupsByNode isOwn: (JobNumber) -> Bool) -> Bool {
    occupants.indices.contains {
      needs.resources.fits(in: occupants[$0].needs.resources)
        && needs.gpuMillis <= occupants[$0].needs.gpuMillis
        && (!needs.hasOtherClaims || needs == occupants[$0].needs) && isOwn(occupants[$0].job)
    }
  }

  private static let unknownWait = TimeSpan.seconds(1)

  /// The limits for other tasks on the node, so that they don't delay a reserved one.
  ///
  /// `notBefore` is the time until which the reserved task waits for other nodes anyway.
  func backfillWindow(for needs: TaskNeeds, notBefore: Instant? = nil) -> BackfillWindow {
    let latestEnds = latestEnds
    var (futureRoom, start) = (room, max(now, notBefore ?? now))
    // Attempts that end at the same time count together.
    for (end, index) in latestEnds where !futureRoom.fits(needs) || end <= start {
      futureRoom.remove(occupants[index].needs)
      start = max(start, end)
    }
    let isStartKnown = futureRoom.fits(needs)
    // An attempt without a limit may end long before the others, and the master doesn't know the GPUs of fractions.
    if !isStartKnown || latestEnds.count < occupants.count || !room.claimed.sharedGPUs.isEmpty {
      futureRoom = leastRoom(fitting: needs)
    }
    if needs.gpuMillis > futureRoom.largestGPURequest, isFractionFreedByAnyEnd(needs) {
      futureRoom.add(needs)
      futureRoom.claimed.sharedGPUs = room.claimed.sharedGPUs
    } else if needs.gpuMillis > futureRoom.largestGPURequest {
      (futureRoom.claimed.wholeGPUs, futureRoom.claimed.sharedGPUs) = (futureRoom.gpuCount, [])
      futureRoom.add(needs)
      futureRoom.claimed.sharedGPUs = []
    } else {
      futureRoom.add(needs)
    }
    futureRoom.free = futureRoom.free.orZero
    return BackfillWindow(start: isStartKnown ? start : nil, spare: futureRoom)
  }

  /// Whether each attempt on a GPU frees enough for a task's fraction. The free fractions are then spare.
  private func isFractionFreedByAnyEnd(_ needs: TaskNeeds) -> Bool {
    needs.sharesGPU && occupants.count >= room.occupants
      && occupants.allSatisfy { $0.needs.gpuMillis == 0 || $0.needs.gpuMillis >= needs.gpuMillis }
  }

  /// The resources that are certain to be free when a task fits, in whichever order the attempts end.
  private func leastRoom(fitting needs: TaskNeeds) -> NodeCapacity {
    var futureRoom = room
    let shortfall = needs.resources - room.free
    let freed = Resources(
      cpuMillis: leastRelease(of: shortfall.cpuMillis) { $0.resources.cpuMillis },
      memory: leastRelease(of: shortfall.memory) { $0.resources.memory },
      disk: leastRelease(of: shortfall.disk) { $0.resources.disk }
    )
    // At least one of the attempts in the way ends, and frees its other resources, too.
    var smallestRelease: Resources?
    for index in occupants.indices where room.lacks(partOf: occupants[index].needs, for: needs) {
      smallestRelease = occupants[index].needs.resources.minimum(
        smallestRelease ?? occupants[index].needs.resources
      )
    }
    futureRoom.free += freed.maximum(smallestRelease ?? .zero)
    if room.claimed.sharedGPUs.isEmpty {
      futureRoom.claimed.wholeGPUs -= leastRelease(of: needs.gpuMillis / 1_000 - room.idleGPUs) {
        $0.gpuMillis / 1_000
      }
    }
    for unit in needs.units {
      let count = leastRelease(of: unit.count - room.idleUnits(of: unit.name)) {
        $0.units[unit.name]?.count ?? 0
      }
      futureRoom.addUse(-count, of: unit.name)
    }
    return futureRoom
  }

  /// The smallest sum of the attempts' amounts that covers a shortage, or a lower bound (subset sum).
  private func leastRelease(of shortage: Int64, _ amount: (TaskNeeds) -> Int64) -> Int64 {
    guard shortage > 0 else { return 0 }
    guard occupants.count >= room.occupants else { return shortage }
    var (sums, smallestSum): ([Int64], Int64?) = ([0], nil)
    for index in occupants.indices {
      let occupantAmount = amount(occupants[index].needs)
      for sumIndex in sums.indices where occupantAmount > 0 {
        let sum = sums[sumIndex].saturatingAdd(occupantAmount)
        if sum >= shortage {
          smallestSum = min(smallestSum ?? sum, sum)
        } else if !sums.contains(sum) {
          sums.append(sum)
        }
      }
      if smallestSum == shortage || sums.count > Self.sumsMax { return shortage }
    }
    return smallestSum ?? shortage
  }

  /// With more partial sums than this, one of them comes close to the shortage anyway.
  private static let sumsMax = 24
}

/// The limits for tasks on a reserved node.
///
/// Source: A. Mu'alem and D. Feitelson, "Utilization, Predictability, Workloads, and User Runtime Estimates
/// in Scheduling the IBM SP2 with Backfilling", IEEE TPDS 12(6), 2001. This version handles all resources, and
/// attempts without time limits.
struct BackfillWindow: Sendable {
  /// The latest start of the reserved task (shadow time). `nil`: unknown.
  let start: Instant?
  /// The node at that start, with the reserved task on it.
  let spare: NodeCapacity

  /// Number of tasks that don't delay the reserved one. `end` is their latest end. `nil`: they have no limit.
  func admittedCount(of needs: TaskNeeds, until end: Instant?) -> Int {
    if let start, let end, end <= start { .max } else { spare.count(of: needs) }
  }
}
