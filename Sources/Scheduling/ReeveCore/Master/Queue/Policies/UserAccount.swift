package import ReeveModel

/// Resources that a user's tasks hold, and the user's weight (`due`).
package struct UserAccount: Sendable {
  package var used: ResourceSet
  package var due: Double

  package init(used: ResourceSet = .zero, due: Double = 1) { (self.used, self.due) = (used, due) }

  /// Dominant share of the cluster, divided by the user's weight.
  func share(of total: ResourceSet) -> Double { used.dominantShare(of: total) / due }
}
