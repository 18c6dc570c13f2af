package import ReeveModel

/// The values of a node that placement reads.
package struct NodeCapacity: Sendable {
  package let number: NodeNumber
  /// Negative if the attempts on the node exceed its resources.
  package private(set) var free: Resources
  package private(set) var total: Resources
  /// Whether ordinary launches can be placed here. Backfilled ones don't need this.
  package var isOpen = false
  /// Factors of 1 / `total`, which convert amounts into shares of the node.
  package private(set) var scale: Shares

  package init(number: NodeNumber, total: Resources) {
    self.number = number
    self.total = total
    free = total
    scale = Shares(inverseOf: total)
  }

  package mutating func hold(_ amount: Resources) { free -= amount }
  package mutating func release(_ amount: Resources) { free += amount }

  /// Changes the total resources. The used ones stay the same.
  package mutating func resize(to newTotal: Resources) {
    free += newTotal - total
    total = newTotal
    scale = Shares(inverseOf: newTotal)
  }
}

/// Shares of a node's resources, or factors that convert amounts into shares.
package struct Shares: Sendable {
  package var cpu: Double
  package var memory: Double
  package var disk: Double

  /// Factors for a node's total, because multiplying is ten times cheaper than dividing.
  ///
  /// Without a resource, its factor is 0.
  package init(inverseOf total: Resources) {
    func inverse(_ amount: Int64) -> Double { amount > 0 ? 1 / Double(amount) : 0 }
    (cpu, memory, disk) = (inverse(total.cpuMillis), inverse(total.memory), inverse(total.disk))
  }

  mutating func formMinimum(_ other: Shares) {
    (cpu, memory, disk) = (min(cpu, other.cpu), min(memory, other.memory), min(disk, other.disk))
  }

  // Both functions below also compute bounds. They are monotonic for amounts and shares from zero up, despite
  // rounding.

  /// Squared length of the vector of shares.
  package func squaredLength(of amounts: Resources) -> Double {
    let (cpu, memory, disk) = counted(amounts)
    return cpu * cpu + memory * memory + disk * disk
  }

  /// Product of the shares. Each is slightly increased, so that a share of zero doesn't hide the others.
  func volume(of amounts: Resources) -> Double {
    let (cpu, memory, disk) = counted(amounts)
    return (cpu + Self.sliver) * (memory + Self.sliver) * (disk + Self.sliver)
  }

  private static let sliver = 1.0 / 1_024

  private func counted(_ amounts: Resources) -> (Double, Double, Double) {
    (Double(amounts.cpuMillis) * cpu, Double(amounts.memory) * memory, Double(amounts.disk) * disk)
  }
}
