import ReeveModel

/// The decayed usage of each user, for a policy with a half-life.
struct PastUsage: Sendable {
  private var means: [UserNumber: ResourceSet] = [:]
  private var nextUpdate: Instant?

  /// An update reads the whole ledger, and the means change over days.
  private static let interval = TimeSpan.seconds(1)

  subscript(user: UserNumber) -> ResourceSet { means[user] ?? .zero }

  mutating func update(from state: ClusterState, at now: Now) {
    guard let halfLife = state.policy.halfLife else { return self = PastUsage() }
    guard nextUpdate ?? now.boot <= now.boot else { return }
    nextUpdate = now.boot + Self.interval
    for user in state.jobs.users.all {
      means[user] = state.ledger.meanResources(
        of: state.jobs.users[user].name,
        halfLife: halfLife,
        at: now.wall
      )
    }
  }
}

extension Cluster {
  mutating func updatePastUsage(at now: Now) { pastUsage.update(from: state, at: now) }
}
