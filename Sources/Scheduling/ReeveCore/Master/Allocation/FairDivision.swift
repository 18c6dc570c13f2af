package import ReeveModel

/// Divides a cluster by weighted Dominant Resource Fairness (Ghodsi et al., NSDI 2011, §4.1).
///
/// All shares grow together, each by its weight, until a demand is met or a resource that it needs is used up
/// (progressive filling). The result is fair, but may not fit, because nodes and whole tasks aren't
/// considered.
package struct FairDivision: Sendable {
  package struct WeightedDemand: Sendable {
    package var weight: Double
    /// The resources that would meet the whole demand.
    package var demanded: ResourceSet
    /// An upper limit for the dominant share.
    package var shareMax: Double
    /// The dominant share that is guaranteed, as far as it is demanded.
    package var shareMin = 0.0

    package init(weight: Double, demanded: ResourceSet, shareMax: Double = .infinity) {
      self.weight = weight
      self.demanded = demanded
      self.shareMax = shareMax
    }
  }

  /// Computes the dominant share of each demand.
  /// - Parameters:
  ///   - total: the resources that correspond to a share of 1.
  ///   - available: the resources to divide. `nil`: all of `total`.
  ///   - demands: the weights and demands.
  /// - Returns: the dominant shares, in the order of `demands`.
  /// - Complexity: O(*n*²) for *n* demands, because each step finishes at least one of them.
  package static func shares(
    of total: ResourceSet,
    available: ResourceSet? = nil,
    among demands: [WeightedDemand]
  ) -> [Double] {
    func amounts(_ set: ResourceSet) -> [Double] {
      let standard = [set.standard.cpuMillis, set.standard.memory, set.standard.disk]
      return (standard + total.custom.map { set[$0.name] }).map { Double(max(0, $0)) }
    }
    let totals = amounts(total)
    // The part of each resource that a demand uses at a dominant share of 1.
    let rates = demands.map { demand in
      let parts = zip(amounts(demand.demanded), totals).map { $1 > 0 ? $0 / $1 : 0 }
      let dominant = parts.max() ?? 0
      return dominant > 0 ? parts.map { $0 / dominant } : parts
    }
    let limits = demands.map { min($0.demanded.dominantShare(of: total), $0.shareMax) }
    var shares = zip(demands, limits).map { min($0.shareMin, $1) }
    var freeShares = zip(amounts(available ?? total), totals).map { $1 > 0 ? $0 / $1 : 0 }
    for i in demands.indices {
      for resourceIndex in freeShares.indices {
        freeShares[resourceIndex] -= shares[i] * rates[i][resourceIndex]
      }
    }
    var unfinished = demands.indices.filter { limits[$0] > shares[$0] }
    // The share for the weight 1. A guaranteed demand grows only when the others have caught up.
    var level = 0.0
    func lead(_ i: Int) -> Double { shares[i] / demands[i].weight - level }
    // Each step finishes a demand, or lets one grow. Rounding can hide both.
    for _ in 0..<2 * demands.count where !unfinished.isEmpty {
      let growing = unfinished.filter { lead($0) < precision }
      let ends = growing.map { (limits[$0] - shares[$0]) / demands[$0].weight }
      var step = (ends + unfinished.map(lead).filter { $0 >= precision }).min() ?? 0
      let growth = freeShares.indices.map { resourceIndex in
        growing.reduce(0) { $0 + demands[$1].weight * rates[$1][resourceIndex] }
      }
      for resourceIndex in freeShares.indices where growth[resourceIndex] > 0 {
        step = min(step, max(0, freeShares[resourceIndex]) / growth[resourceIndex])
      }
      level += step
      for i in growing { shares[i] = level * demands[i].weight }
      for resourceIndex in freeShares.indices { freeShares[resourceIndex] -= step * growth[resourceIndex] }
      unfinished.removeAll { i in
        limits[i] - shares[i] < precision
          || freeShares.indices.contains { rates[i][$0] > 0 && freeShares[$0] < precision }
      }
    }
    return shares
  }

  private static let precision = 1e-9
}
