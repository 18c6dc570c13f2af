import ReeveCore
package import ReeveModel

/// Users and frameworks that always have tasks waiting, on nodes with 8 CPUs, 32 GiB and 4 GPUs.
///
/// Their mean dominant shares are compared with Dominant Resource Fairness (Ghodsi et al., NSDI 2011).
package struct ShareWorkload: MeasuredWorkload {
  package var nodes = 50
  /// The length of the run. The first quarter doesn't count, because the first to arrive takes everything.
  package var duration = TimeSpan.seconds(600)
  package var seed: UInt64 = 1
  private let competitors: [Competitor]

  private struct Competitor {
    var name: String
    var cpus = 1
    var memoryGiB: Int64 = 1
    var gpus: Int64 = 0
    var isFramework = false

    var template: TaskTemplate {
      TaskTemplate(
        command: [name],
        resources: Resources(cpuMillis: Int64(cpus) * 1_000, memory: memoryGiB << 30),
        placement: PlacementRequest(units: .gpus(millis: gpus * 1_000))
      )
    }
  }

  /// Each framework has its own role. Users share one role, so a mix with frameworks has at most one user.
  private static let competitorsByMix: [String: [Competitor]] = [
    "sizes": [.init(name: "small"), .init(name: "whole", cpus: 8)],
    "memory": [.init(name: "cpu", cpus: 2), .init(name: "memory", memoryGiB: 8)],
    "gpus": [.init(name: "light", gpus: 1), .init(name: "heavy", cpus: 3, gpus: 2), .init(name: "cpu")],
    "frameworks": [
      .init(name: "small", isFramework: true), .init(name: "whole", cpus: 8, isFramework: true),
    ],
    "mixed": [
      .init(name: "gpu", gpus: 1), .init(name: "small", isFramework: true),
      .init(name: "whole", cpus: 8, isFramework: true),
    ],
  ]
  package static let mixes: [String] = competitorsByMix.keys.sorted()
  private static let runTimes = TimeSpan.seconds(10)...TimeSpan.seconds(30)

  package init(mix: String) throws(Refusal) {
    guard let competitors = Self.competitorsByMix[mix] else {
      throw Refusal(
        .invalid,
        field: "shares",
        "unknown mix \(mix.quoted)",
        hint: "use one of: \(Self.mixes.joined(separator: ", "))"
      )
    }
    self.competitors = competitors
  }

  package func run(racks: Int, policy: PolicySetting) throws(Refusal) -> WorkloadResult {
    let machines = try (NodeBlueprint(cpus: 8, gpus: 4) * nodes).inRacks(racks)
    let cluster = VirtualCluster(machines, policy: policy, linkDelay: .milliseconds(1))
    cluster.drawRunTimes(from: .uniform(Self.runTimes), seed: seed)
    let total = machines.total
    let rounds = Int(duration.seconds / Self.runTimes.lowerBound.seconds) + 2
    for competitor in competitors {
      let (name, template) = (competitor.name, competitor.template)
      let count = rounds * template.resources.count(in: total.standard)
      if competitor.isFramework {
        cluster.subscribe(FrameworkInfo(id: JobID(name), role: name), count: count, of: template)
      } else {
        cluster.submit(JobSpec(name, user: name, count: count, of: template))
      }
      cluster.run(for: .seconds(1))
    }
    cluster.run(until: duration)
    // An accept may cross the withdrawal of its offer.
    if let refusal = cluster.refusals.first(where: { $0.code != .conflict }) { throw refusal }
    let period = TimeSpan.microseconds(duration.microseconds / 4)..<duration
    let needs = competitors.map {
      zip(Self.vector($0.template.shape.amounts), Self.vector(total)).map { $0 / $1 }
    }
    let fair = Self.fairShares(of: needs)
    var figures: [(name: String, value: Double)] = []
    var gap = 0.0
    for (i, competitor) in competitors.enumerated() {
      let tasks = cluster.attempts.mean(during: period) { $0.spawn.job.text == competitor.name ? 1 : 0 }
      let share = tasks * (needs[i].max() ?? 0)
      figures += [("share_\(competitor.name)", share), ("drf_\(competitor.name)", fair[i])]
      gap = max(gap, abs(share - fair[i]))
    }
    figures += [("largest_gap", gap), ("utilization", cluster.cpuUse(during: period))]
    return WorkloadResult(cluster, waits: cluster.attempts.map(\.start.seconds), figures: figures)
  }

  private static func vector(_ set: ResourceSet) -> [Double] {
    [set.standard.cpuMillis, set.standard.memory, set[CustomResourceAmount.gpuName]].map { Double($0) }
  }

  /// The dominant shares by progressive filling, with divisible tasks and without code of the scheduler.
  /// - Parameter needs: for each competitor, the fraction of each resource that one task takes.
  /// - Returns: the share of each competitor.
  package static func fairShares(of needs: [[Double]]) -> [Double] {
    let rates = needs.map { need in need.map { $0 / (need.max() ?? 1) } }
    var shares = needs.map { _ in 0.0 }
    var free = (needs.first ?? []).map { _ in 1.0 }
    var growing = Array(needs.indices)
    while !growing.isEmpty {
      let sums = free.indices.map { resource in growing.reduce(0.0) { $0 + rates[$1][resource] } }
      guard let step = free.indices.filter({ sums[$0] > 0 }).map({ free[$0] / sums[$0] }).min() else { break }
      for i in growing { shares[i] += step }
      for resource in free.indices { free[resource] -= step * sums[resource] }
      growing.removeAll { i in free.indices.contains { rates[i][$0] > 0 && free[$0] < 1e-9 } }
    }
    return shares
  }
}
