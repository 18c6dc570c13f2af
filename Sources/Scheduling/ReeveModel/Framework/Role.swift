/// A group of frameworks with a common share of the cluster, proportional to its weight.
package struct Role: Hashable, Sendable {
  package var name: String
  /// Above zero. A role of weight 2 gets twice the share of a role of weight 1.
  package var weight: Double
  /// Resources that the role gets before others exceed their guarantees. `nil`: none.
  ///
  /// `Int64.max`: this resource has no guarantee of its own.
  package var guarantee: Resources?
  /// The most that the role may use. `Int64.max`: no limit on this resource.
  package var limit: Resources

  package init(
    name: String,
    weight: Double = 1,
    guarantee: Resources? = nil,
    limit: Resources = .unlimited
  ) {
    self.name = name
    self.weight = weight
    self.guarantee = guarantee
    self.limit = limit
  }

  /// The role of frameworks that don't name one.
  package static let defaultName = "default"
  /// The role of the built-in queue.
  package static let batchName = "batch"

  /// Whether the role uses less than its guarantee of every resource.
  package func isBelowGuarantee(_ use: Resources) -> Bool {
    guarantee.map { use.cpuMillis < $0.cpuMillis && use.memory < $0.memory && use.disk < $0.disk } ?? false
  }

  package func allows(_ use: Resources, and more: Resources) -> Bool { (use + more).fits(in: limit) }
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
