/// Jobs and frameworks with a common share of the cluster, proportional to its weight.
package struct Role: Hashable, Sendable {
  package var name: String
  /// Above zero. A role of weight 2 gets twice the share of a role of weight 1.
  package var weight: Double
  /// Resources that the role gets before others exceed their guarantees. `nil`: none.
  package var guarantee: ResourceQuota?
  /// The most that the role may use.
  package var limit: ResourceQuota

  package init(
    name: String,
    weight: Double = 1,
    guarantee: ResourceQuota? = nil,
    limit: ResourceQuota = .unlimited
  ) {
    self.name = name
    self.weight = weight
    self.guarantee = guarantee
    self.limit = limit
  }

  /// The role of users for which no operator has chosen another. It always exists.
  package static let batchName = "batch"

  /// Whether the role uses less than its guarantee of every resource.
  package func isBelowGuarantee(_ usage: ResourceSet) -> Bool {
    guard let guarantee else { return false }
    let usedResources = usage.standard
    let guaranteed = guarantee.standard
    return usedResources.cpuMillis < guaranteed.cpuMillis && usedResources.memory < guaranteed.memory
      && usedResources.disk < guaranteed.disk
      && guarantee.custom.allSatisfy { usage[$0.key] < $0.value }
  }

  package func allows(_ usage: ResourceSet, and extra: ResourceSet) -> Bool {
    countWithinLimit(of: extra, usage: usage) > 0
  }

  /// The number of tasks with these amounts that the limit allows next to `usage`.
  package func countWithinLimit(of amounts: ResourceSet, usage: ResourceSet) -> Int {
    limit.count(of: amounts, usage: usage)
  }

  /// The number of tasks with these amounts that the guarantee covers next to `usage`.
  ///
  /// It covers no tasks that request none of its resources, because they would never reach it.
  package func countWithinGuarantee(of amounts: ResourceSet, usage: ResourceSet) -> Int {
    guard let guarantee, isBelowGuarantee(usage), amounts.dominantShare(of: guarantee.finite) > 0 else {
      return 0
    }
    return guarantee.count(of: amounts, usage: usage)
  }
}

extension Resources {
  /// No limit on any resource.
  package static let unlimited = Resources(cpuMillis: .max, memory: .max, disk: .max)

  /// The amounts, with 0 for unlimited ones.
  package var finite: Resources {
    Resources(
      cpuMillis: cpuMillis == .max ? 0 : cpuMillis,
      memory: memory == .max ? 0 : memory,
      disk: disk == .max ? 0 : disk
    )
  }

  /// The largest of `shares(of:)`, known as the dominant share.
  ///
  /// See Ghodsi et al., "Dominant Resource Fairness", NSDI 2011.
  package func dominantShare(of total: Resources) -> Double {
    let shares = shares(of: total)
    return max(shares.cpus, shares.memory, shares.disk)
  }

  /// The fraction of `total` for each amount. 0 if the total is 0.
  package func shares(of total: Resources) -> (cpus: Double, memory: Double, disk: Double) {
    func share(_ amount: Int64, _ total: Int64) -> Double {
      total > 0 ? Double(amount) / Double(total) : 0
    }
    return (
      share(cpuMillis, total.cpuMillis), share(memory, total.memory), share(disk, total.disk)
    )
  }
}
