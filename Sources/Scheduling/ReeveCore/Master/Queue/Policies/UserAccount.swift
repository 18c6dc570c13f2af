package import ReeveModel

/// Resources that a user's tasks hold, and the user's weight (`entitledShare`).
package struct UserAccount: Sendable {
  package var used: ResourceSet
  package var entitledShare: Double
  /// The mean usage of the past, if the policy has a half-life.
  var past = ResourceSet.zero

  package init(used: ResourceSet = .zero, entitledShare: Double = 1) {
    (self.used, self.entitledShare) = (used, entitledShare)
  }

  /// Dominant share of the cluster, divided by the user's weight.
  func share(of total: ResourceSet) -> Double { (used + past).dominantShare(of: total) / entitledShare }
}
