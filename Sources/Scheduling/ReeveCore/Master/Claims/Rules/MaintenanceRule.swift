package import ReeveModel

/// Keeps a whole node from the start of its next maintenance window.
package enum MaintenanceRule: StandingRule {
  package static func claims(in cluster: ClaimInputs) -> [Claim] {
    guard !cluster.windows.isEmpty else { return [] }
    return (cluster.nodes ?? Array(cluster.rooms.indices)).compactMap { node in
      guard let window = cluster.windows[cluster.rooms[node].number]?.first else { return nil }
      var claim = Claim(by: Self.self, on: node, for: .wholeNode)
      // Agents demand that a task ends before the window, and not at its start.
      claim.start = cluster.now.instant(showing: window.period.lowerBound) - .microseconds(1)
      claim.end = .never
      claim.stopsTasks = true
      return claim
    }
  }

  package static func explain(_ conflict: ClaimConflict) -> (code: Explanation.ReasonCode, sentence: String)?
  {
    let advice =
      conflict.timeNeed.isLimited
      ? "By its time limit, the task needs \(Quantity.text(conflict.timeNeed.span)) before that."
      : "With a time limit that ends before it, the task could start there."
    return conflict.window.map { (.reserved, "\($0) \(advice)") }
  }
}
