import ReeveCore
import ReeveModel

/// The figures of a `ShareCell`, from the starts and ends on its nodes. Shares are fractions of 1.
package struct ShareResult: Sendable {
  package let cell: ShareCell
  /// The mean dominant share of each user.
  package let shares: [Double]
  package let idealShares: [Double]
  /// The largest difference between a share and its ideal. In a log, the shares of equal users are added up.
  package let largestGap: Double
  /// The longest time between two starts of each user, in seconds.
  package let longestWaits: [Double]
  package let cpuUse: (actual: Double, ideal: Double)
  /// `nil`: the cluster has no GPUs.
  package let gpuUse: (actual: Double, ideal: Double)?
  /// The share of the gangs in one rack, and the mean number of racks. `nil`: one rack, or no gang has started.
  package let gangs: (inOneRack: Double, meanRacks: Double)?
  /// The mean dominant share of the attempts that were killed.
  package let lostWork: Double

  package init(of cell: ShareCell, on cluster: VirtualCluster) {
    let period = cell.period
    let total = cell.nodes.total
    let needs = cell.users.map { Self.fractions($0.request.perNode * $0.request.nodes, of: total) }
    let ideal = IdealShares.divide(
      needs: needs,
      weights: cell.users.map(\.weight),
      gpuNodes: Self.fractions(cell.nodes.filter { !$0.units.isEmpty }.total, of: total)
    )
    let attemptsByJob = Dictionary(grouping: cluster.attempts.filter(\.spawn.runsCommand), by: \.spawn.job)
    let attempts = cell.users.map {
      attemptsByJob[$0.jobID, default: []] + attemptsByJob[$0.frameworkID, default: []]
    }
    let held = zip(needs, attempts).map { $0 * $1.mean(during: period) { _ in 1 } }
    let use = held.reduce(.zero, +)
    let idealUse = ideal.reduce(.zero, +)
    self.cell = cell
    shares = held.map { $0.max() }
    idealShares = ideal.map { $0.max() }
    largestGap = Self.largestGap(of: zip(shares, idealShares).map { $0 - $1 }, in: cell)
    longestWaits = attempts.map { Self.longestWait(between: $0, during: period) }
    cpuUse = (use.x, idealUse.x)
    gpuUse = idealUse.z > 0 ? (use.z, idealUse.z) : nil
    gangs = cell.traits.contains(.racks) ? Self.racksOfGangs(on: cluster, during: period) : nil
    lostWork = zip(needs, attempts).map { $0.max() * $1.mean(during: period) { $0.reason == .none ? 0 : 1 } }
      .reduce(0, +)
  }

  /// The mean of each figure over several runs. Gaps in opposite directions don't cancel each other.
  package init(of cell: ShareCell, meanOf runs: [ShareResult]) {
    self.cell = cell
    shares = cell.users.indices.map { user in runs.mean { $0.shares[user] } }
    idealShares = cell.users.indices.map { user in runs.mean { $0.idealShares[user] } }
    largestGap = runs.mean(\.largestGap)
    longestWaits = cell.users.indices.map { user in runs.mean { $0.longestWaits[user] } }
    cpuUse = (runs.mean(\.cpuUse.actual), runs.mean(\.cpuUse.ideal))
    let gpuUses = runs.compactMap(\.gpuUse)
    gpuUse = gpuUses.isEmpty ? nil : (gpuUses.mean(\.actual), gpuUses.mean(\.ideal))
    let racks = runs.compactMap(\.gangs)
    gangs = racks.isEmpty ? nil : (racks.mean(\.inOneRack), racks.mean(\.meanRacks))
    lostWork = runs.mean(\.lostWork)
  }

  /// The names of the targets that the cell misses. Use is relative to the ideal, which may leave CPUs idle.
  package var misses: [String] {
    let targets: [(name: String, isMet: Bool)] = [
      ("shares", largestGap <= 0.05), ("cpus", cpuUse.actual >= 0.85 * cpuUse.ideal),
      ("gpus", gpuUse.map { $0.actual >= 0.9 * $0.ideal } ?? true), ("racks", gangs?.inOneRack ?? 1 >= 0.7),
    ]
    return targets.filter { !$0.isMet }.map(\.name)
  }

  /// One of 200 users has half a point, and can't miss the target. So a log compares sums: of the users with the
  /// same request, and of each quarter of the users in the order of their submissions.
  private static func largestGap(of differences: [Double], in cell: ShareCell) -> Double {
    guard cell.traits.contains(.log) else { return differences.map(abs).max() ?? 0 }
    let quarters = Dictionary(grouping: differences.indices) { 4 * $0 / differences.count }.values
    return (cell.groups + quarters).map { abs(differences.sum(at: $0)) }.max() ?? 0
  }

  private static func fractions(_ part: ResourceSet, of total: ResourceSet) -> IdealShares.Fractions {
    func fraction(_ amount: (ResourceSet) -> Int64) -> Double {
      Double(amount(part)) / Double(max(1, amount(total)))
    }
    return [
      fraction(\.standard.cpuMillis), fraction(\.standard.memory),
      fraction { $0[CustomResourceAmount.gpuName] },
    ]
  }

  private static func longestWait(between attempts: [ObservedAttempt], during period: Range<TimeSpan>)
    -> Double
  {
    let times =
      [period.lowerBound] + attempts.map(\.start).filter(period.contains).sorted() + [period.upperBound]
    return zip(times, times.dropFirst()).map { $1.seconds - $0.seconds }.max() ?? 0
  }

  private static func racksOfGangs(on cluster: VirtualCluster, during period: Range<TimeSpan>) -> (
    Double, Double
  )? {
    var racks: [AttemptID: Set<Int>] = [:]
    for attempt in cluster.attempts {
      guard let gang = attempt.spawn.member?.gang else { continue }
      racks[gang.first, default: []].insert(cluster.nodes[attempt.node].rack)
    }
    let counts = cluster.attempts.compactMap {
      period.contains($0.start) ? racks[$0.spawn.attempt]?.count : nil
    }
    guard !counts.isEmpty else { return nil }
    return (
      Double(counts.count { $0 == 1 }) / Double(counts.count),
      Double(counts.reduce(0, +)) / Double(counts.count)
    )
  }
}

extension [Double] {
  func sum(at indices: [Int]) -> Double { indices.reduce(0) { $0 + self[$1] } }
}

extension Array {
  fileprivate func mean(_ figure: (Element) -> Double) -> Double { map(figure).reduce(0, +) / Double(count) }
}
