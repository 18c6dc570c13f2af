/// Weighted Dominant Resource Fairness with divisible tasks (Ghodsi et al., NSDI 2011).
///
/// It judges the cores, so it imports nothing.
package enum IdealShares {
  /// Fractions of the cluster's CPUs (`x`), memory (`y`) and GPUs (`z`).
  package typealias Fractions = SIMD3<Double>

  /// Divides the nodes with GPUs among the users of GPUs, and then all that is left among the others.
  ///
  /// No task may need a larger part of a node's CPUs or memory than of its GPUs, because idle GPUs keep no more free.
  /// - Parameters:
  ///   - needs: one task of each user.
  ///   - weights: the weight of each user.
  ///   - gpuNodes: the nodes with GPUs together.
  /// - Returns: the resources of each user.
  package static func divide(needs: [Fractions], weights: [Double], gpuNodes: Fractions) -> [Fractions] {
    let rates = zip(needs, weights).map { $0 / $0.max() * $1 }
    let first = fill(gpuNodes, at: rates.map { $0.z > 0 ? $0 : .zero })
    let second = fill(first.reduce(.one, -), at: rates.map { $0.z > 0 ? .zero : $0 })
    return zip(first, second).map { $0 + $1 }
  }

  /// Progressive filling: each user grows at a constant rate until a resource that it needs runs out.
  private static func fill(_ capacity: Fractions, at rates: [Fractions]) -> [Fractions] {
    var free = capacity
    var rates = rates
    var held = rates.map { _ in Fractions.zero }
    while true {
      let sum = rates.reduce(Fractions.zero, +)
      let times = free / sum
      guard let scarce = sum.indices.filter({ sum[$0] > 0 }).min(by: { times[$0] < times[$1] }) else {
        return held
      }
      free -= sum * times[scarce]
      for user in rates.indices {
        held[user] += rates[user] * times[scarce]
        if rates[user][scarce] > 0 { rates[user] = .zero }
      }
    }
  }
}
